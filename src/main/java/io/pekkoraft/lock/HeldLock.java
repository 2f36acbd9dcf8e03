package io.pekkoraft.lock;

import io.pekkoraft.lock.Claimant.Signal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.Done;

/**
 * A distributed lock that {@link Locks} has acquired for the caller. The lock is renewed in the
 * background until it is {@linkplain #release released} or {@linkplain #lost lost}. Each
 * acquisition returns a new instance.
 *
 * <p>This class is thread-safe. The lock is not owned by a thread, so any thread may release it.
 */
public final class HeldLock {
  private final String name;
  private final long token;
  private final LongSupplier clock;
  private final Function<Signal, CompletionStage<Done>> end;
  private final CompletableFuture<LockException> lost = new CompletableFuture<>();

  // These fields are volatile so that isHeld can read them on the caller's thread. Asking the actor
  // that renews the lock would be unsafe, because the process could be paused while the answer is
  // on its way, and the lock could expire meanwhile.
  private volatile long validUntil;
  private volatile boolean hasEnded;

  HeldLock(
      String name,
      long token,
      long validUntil,
      LongSupplier clock,
      Function<Signal, CompletionStage<Done>> end) {
    this.name = name;
    this.token = token;
    this.validUntil = validUntil;
    this.clock = clock;
    this.end = end;
  }

  /** Returns the name of the lock. */
  public String name() {
    return name;
  }

  /**
   * Returns the fencing token, which is the Raft log index at which the lock was granted. The token
   * is higher than the token of every earlier grant. If the Raft group that stores the locks has
   * been restored, recovered from a lost quorum or created again, this guarantee may depend on a
   * correct wall clock.
   *
   * <p>Send the token with each write to the protected resource, and let the resource reject a
   * token that is lower than the highest token it has seen. Only this check stops a former holder
   * whose process was paused between {@link #isHeld} and its write.
   */
  public long token() {
    return token;
  }

  /**
   * Returns true if the lock is certain to be held at this instant. The method reads the local
   * monotonic clock and sends no message. Once it has returned false, it never returns true again.
   *
   * <p>The result assumes that the clocks stay within {@code pekko-raft.reads.max-clock-drift}, and
   * that the Raft group has not been replaced by an empty group.
   */
  public boolean isHeld() {
    if (clock.getAsLong() - validUntil >= 0) {
      hasEnded = true;
    }
    return !hasEnded;
  }

  /**
   * Returns a stage that completes with the reason when the lock is lost. The stage never completes
   * if the lock is released first. After a loss, the holder should stop its work. If the lock was
   * lost because no renewal was confirmed in time, and the holder's process was not paused, the
   * holder has a short time to do so before the lock is granted again: about a tenth of the lock's
   * time to live, or more.
   *
   * <p>The stage is completed on {@code pekko-raft.lock-holder-dispatcher}. A callback may block
   * there, which delays only the other callbacks of this lock.
   */
  public CompletionStage<LockException> lost() {
    return lost.minimalCompletionStage();
  }

  /**
   * Releases the lock, so that it is granted to the next waiter. {@link #isHeld} returns false from
   * now on.
   *
   * <p>A second call has no effect. A call after the lock was lost has no effect either, with one
   * exception. {@linkplain Locks#close Closing} the client (the {@link Locks} object) reports its
   * locks as lost. Until the client has stopped, this method normally still passes such a lock to
   * the next waiter.
   *
   * @return a stage that completes when the Raft group has confirmed the release, or immediately if
   *     the lock was lost and the call has no effect. It fails with a {@link
   *     io.pekkoraft.RaftException} if the group does not answer within the lock's time to live,
   *     and with a {@link LockException} if the client stops before the group has answered. In both
   *     cases, the lock expires unless the release has taken effect
   */
  public CompletionStage<Done> release() {
    end();
    return end.apply(Signal.RELEASE);
  }

  /**
   * Reports the lock as lost, and lets it expire instead of releasing it. This is used when the job
   * that the lock protects may still be running.
   */
  CompletionStage<Done> abandon() {
    end();
    return end.apply(Signal.ABANDON);
  }

  /**
   * Extends the validity of the lock to {@code time}, in nanoseconds of the monotonic clock.
   * Returns false without extending it if the lock is no longer held, because the application may
   * already have seen {@link #isHeld} return false.
   */
  boolean extendUntil(long time) {
    if (!isHeld()) {
      return false;
    }
    validUntil = time;
    return true;
  }

  void end() {
    hasEnded = true;
  }

  void reportLoss(LockException reason) {
    lost.complete(reason);
  }

  @Override
  public String toString() {
    return "HeldLock[name=" + name + ", token=" + token + "]";
  }
}
