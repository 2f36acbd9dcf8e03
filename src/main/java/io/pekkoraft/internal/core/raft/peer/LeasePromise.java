package io.pekkoraft.internal.core.raft.peer;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * A follower's promise that, for a limited time, it neither helps to elect another leader nor
 * becomes a candidate. Such promises from a quorum give the leader a lease, during which it can
 * answer reads without contacting the followers (thesis §6.4.1). A leadership transfer overrides
 * the promise, so the leader does not use its lease during a transfer.
 *
 * <p>The leader sends the lease duration in its {@code AppendEntries} requests, because this peer's
 * settings may differ from the leader's. The promise lasts at least that duration from the arrival
 * of each such request. A request never shortens the promise.
 *
 * <p>A restarted peer does not know when its last promise expires, because the monotonic clock does
 * not survive a restart. The peer therefore persists the duration of the longest promise that may
 * still be valid. After a restart, the peer is bound for that whole duration again.
 *
 * <p>The promise is measured in real time, like the leader's lease. The election timeout, in
 * contrast, uses a {@code MailboxClock}, which can stop while the peer's actor is stalled, for
 * example by a garbage collection.
 */
public final class LeasePromise {
  private final PeerState state;
  private final LongSupplier nanoTime;
  private long untilNanos;

  LeasePromise(PeerState state, LongSupplier nanoTime) {
    this.state = state;
    this.nanoTime = nanoTime;
    this.untilNanos = nanoTime.getAsLong() + state.promisedLease();
  }

  public boolean isValid() {
    return !remaining().isZero();
  }

  public Duration remaining() {
    return Duration.ofNanos(Math.max(0, untilNanos - nanoTime.getAsLong()));
  }

  /**
   * Extends the promise so that it lasts at least {@code nanos} nanoseconds from now. The duration
   * is persisted if it is longer than the stored duration. A shorter duration is persisted only if
   * no earlier promise lasts beyond this one.
   */
  public void give(long nanos) {
    var now = nanoTime.getAsLong();
    if (now + nanos - untilNanos > 0) {
      untilNanos = now + nanos;
    }
    var longest = state.promisedLease();
    var haveLongerPromisesEnded = nanos < longest && untilNanos - now <= nanos;
    if (nanos > longest || haveLongerPromisesEnded) {
      state.promiseLease(nanos);
    }
  }
}
