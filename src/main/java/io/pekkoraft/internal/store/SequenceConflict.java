package io.pekkoraft.internal.store;

/**
 * A request was based on an outdated sequence number or revision, because another writer has
 * changed or deleted the entity. The request had no effect.
 */
public final class SequenceConflict extends RuntimeException {
  public SequenceConflict(String message) {
    super(message, null, false, false);
  }

  /** Refuses a write that relies on events which the store no longer has. */
  public static void requireReached(String persistenceId, long highest, long required) {
    if (highest < required) {
      throw new SequenceConflict(
          persistenceId
              + " is at sequence number "
              + highest
              + ", not "
              + required
              + ": its later events were removed, or lost with a quorum. Restart the actor, so that"
              + " it recovers.");
    }
  }
}
