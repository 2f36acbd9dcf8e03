package io.pekkoraft.lock;

/** Tells why a lock was not acquired, or was lost. New versions may add reasons. */
public final class LockException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Reason reason;

  /** What has happened. */
  public enum Reason {
    /** The lock was not granted within the caller's timeout. */
    TIMED_OUT,
    /** 1000 callers wait for the lock already. */
    QUEUE_FULL,
    /** The group has not confirmed a renewal in time, so the holder has given the lock up. */
    NOT_RENEWED,
    /** The group no longer knows the claim, because it was restored or created again. */
    REVOKED,
    /** The {@link Locks} were closed, or their actor system is shutting down. */
    CLOSED,
    /**
     * The future of a {@link Locks#withLock} job timed out or was cancelled. The job may still be
     * running, so its lock expires instead of being released.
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
                  + " off, or the group had no quorum. A longer time to live outlasts more.";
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

  /** What has happened. */
  public Reason reason() {
    return reason;
  }
}
