package io.pekkoraft.internal.store.schema;

import io.pekkoraft.RaftException.CommandRefused;

/**
 * Creates the exceptions that report missing data: data that was stored in the event store and
 * never deleted, but that is no longer in the replica that is being read. A read fails with such an
 * exception instead of returning incomplete data, and the message tells an operator what to do.
 */
public final class MissingData {
  private MissingData() {}

  static CommandRefused event(String id, long sequenceNr) {
    return of("Event " + sequenceNr + " of " + id);
  }

  static CommandRefused state(String id, long revision) {
    return of("Revision " + revision + " of the durable state of " + id);
  }

  public static CommandRefused of(String subject) {
    return new CommandRefused(
        CommandRefused.Reason.RECOVERY_FAILED,
        subject
            + " was stored and not deleted, but is missing from the replica of the group's leader."
            + " Another replica may have it, so keep all data directories, and see \"Data is"
            + " missing\" in docs/operations/failures.md.");
  }
}
