package io.pekkoraft.internal.store.schema;

import io.pekkoraft.RaftException.CommandRefused;

/** The refusals for data that was stored and not deleted, and that a replica no longer has. */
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
            + " was stored and not deleted, but the replica of the group's leader lacks it. Another"
            + " replica may have it, so keep all data directories, and see \"Data is missing\" in"
            + " docs/operations/disks.md.");
  }
}
