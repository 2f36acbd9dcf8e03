package io.pekkoraft.lock;

/**
 * Indicates that a lock of {@link Locks} could not be acquired or was lost, or that the client
 * stopped before the release of the lock was confirmed. {@link #reason()} returns the cause. Future
 * versions of the library may add reasons.
 */
public final class LockException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Reason reason;

  /** The reason why a lock was not acquired or was lost. */
  public enum Reason {
    /** The lock was not granted within the caller's timeout. */
    TIMED_OUT,
    /** The queue of the lock is full, because 1000 callers are already waiting. */
    QUEUE_FULL,
    /**
     * The Raft group that stores the locks did not confirm a renewal in time, so the holder has
     * given up the lock.
     */
    NOT_RENEWED,
    /**
     * The Raft group that stores the locks no longer has a record of this holder or waiter. For
     * example, the group was restored or created again, or a clock has drifted by more than {@code
     * pekko-raft.reads.max-clock-drift}.
     */
    REVOKED,
    /** The {@link Locks} client was closed, or its actor system is shutting down. */
    CLOSED,
    /**
     * A {@link Locks#withLock} job has failed because of a {@code TimeoutException} or a {@code
     * CancellationException}. Its work may still be running, so its lock expires instead of being
     * released.
     */
    ABANDONED
  }

  LockException(Reason reason, String lock) {
    super(message(reason, "The lock \"" + lock + "\" "), null, false, false);
    this.reason = reason;
  }

  private static String message(Reason reason, String subject) {
    return subject
        + switch (reason) {
          case TIMED_OUT ->
              "was not granted within the timeout. It has another holder, or its group has no"
                  + " quorum or was restored less than "
                  + TimeToLive.MAX.toSeconds()
                  + " s ago.";
          case QUEUE_FULL -> "has " + LockMachine.MAX_WAITERS + " waiters. Try again later.";
          case NOT_RENEWED ->
              "is lost, because no renewal was confirmed in time. This process was paused or cut"
                  + " off, or the group had no quorum. With a longer time to live, a lock survives"
                  + " longer interruptions.";
          case REVOKED ->
              "is lost, because its group no longer knows this client. The group was restored from"
                  + " a backup or created again, or a clock has drifted by more than"
                  + " pekko-raft.reads.max-clock-drift.";
          case CLOSED -> "is not available, because its client was closed or is shutting down.";
          case ABANDONED ->
              "is lost, because the future of its job timed out or was cancelled. The job must stop"
                  + " now: the next waiter gets the lock when the time to live has passed.";
        };
  }

  /** Returns the reason why the lock was not acquired or was lost. */
  public Reason reason() {
    return reason;
  }
}
