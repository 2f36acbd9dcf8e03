package io.pekkoraft.internal.store;

/**
 * Signals that the event store has rejected a request, normally because it conflicts with the
 * current state of the store. Typically, the request was based on an outdated sequence number or
 * revision, because another actor or a tool has changed or deleted the entity in the meantime.
 */
public final class SequenceConflict extends RuntimeException {
  public SequenceConflict(String message) {
    super(message, null, false, false);
  }

  /**
   * Checks that the stored events of an entity reach the sequence number on which a write relies.
   *
   * @throws SequenceConflict if {@code highest} is below {@code required}, which typically means
   *     that the store no longer has the later events
   */
  public static void requireReached(String persistenceId, long highest, long required) {
    if (highest < required) {
      throw new SequenceConflict(
          persistenceId
              + " is at sequence number "
              + highest
              + ", not "
              + required
              + ": its later events were removed, or were lost in a loss-of-quorum recovery."
              + " Restart the actor, so that it recovers.");
    }
  }
}
