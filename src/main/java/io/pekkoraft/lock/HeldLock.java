package io.pekkoraft.lock;

import io.pekkoraft.lock.Claimant.Signal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.Done;

/**
 * One grant of a lock. It is renewed in the background until it is {@linkplain #release released}
 * or {@linkplain #lost lost}. It belongs to no thread. Thread-safe.
 */
public final class HeldLock {
  private final String name;
  private final long token;
  private final LongSupplier clock;
  private final Function<Signal, CompletionStage<Done>> end;
  private final CompletableFuture<LockException> lost = new CompletableFuture<>();

  // isHeld reads these on the caller's thread: after a pause, an actor's answer would be too old.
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

  /** The name of the lock. */
  public String name() {
    return name;
  }

  /**
   * The fencing token: the log index of the grant, which is higher than that of each earlier grant.
   * Send it with each write, and let the resource refuse a token below the highest that it has
   * seen. Only that stops a holder that is paused between {@link #isHeld} and its write.
   */
  public long token() {
    return token;
  }

  /**
   * Whether the lock is certainly held at this instant. The method reads the monotonic clock and
   * sends no message. Once it has returned false, it always does.
   */
  public boolean isHeld() {
    if (clock.getAsLong() - validUntil >= 0) {
      hasEnded = true;
    }
    return !hasEnded;
  }

  /**
   * Completes with the reason when the lock is lost, and never if it is released first. The holder
   * should then stop its work. Unless its process was paused, it has about a tenth of the time to
   * live before the lock is granted again.
   *
   * <p>Callbacks run on {@code pekko-raft.lock-holder-dispatcher}. They may block: that delays only
   * the other callbacks of this lock.
   */
  public CompletionStage<LockException> lost() {
    return lost.minimalCompletionStage();
  }

  /**
   * Gives the lock to the next waiter. {@link #isHeld} is false from now on. A second call, or a
   * call after the loss, changes nothing. The exception is a loss because the client is {@linkplain
   * Locks#close closing}: a release then still hands the lock over.
   *
   * @return completes when the group has confirmed the release, or at once if the lock is lost.
   *     Fails with a {@link io.pekkoraft.RaftException} if the group has not answered for the time
   *     to live; the lock then expires
   */
  public CompletionStage<Done> release() {
    end();
    return end.apply(Signal.RELEASE);
  }

  /** Reports the lock as lost and lets it expire, because its job may still be running. */
  CompletionStage<Done> abandon() {
    end();
    return end.apply(Signal.ABANDON);
  }

  /** Returns false if it is too late: the application may have seen that the lock has ended. */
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
