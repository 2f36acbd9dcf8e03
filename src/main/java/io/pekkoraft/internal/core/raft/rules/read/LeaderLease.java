package io.pekkoraft.internal.core.raft.rules.read;

import java.time.Duration;

/**
 * The time for which a leader may assume that no other peer leads (thesis §6.4.1). The leader holds
 * the lease once a quorum has answered a heartbeat round. The lease is measured from the time at
 * which the leader sent that round.
 */
public final class LeaderLease {
  private final long durationNanos;

  /**
   * @param promised the time for which a follower neither votes for another peer nor becomes a
   *     candidate after a message from its leader, measured by the follower's clock
   * @param maxDrift the maximum clock drift: how much faster or slower than real time a clock may
   *     run, as a fraction; 0.1 is 10 %
   */
  public LeaderLease(Duration promised, double maxDrift) {
    // In the worst case, the follower's clock runs fast and the leader's clock runs slow.
    this.durationNanos = (long) (promised.toNanos() * (1 - maxDrift) / (1 + maxDrift));
  }

  /** Whether a lease is still valid {@code elapsedNanos} nanoseconds after it began. */
  public boolean isValidAfter(long elapsedNanos) {
    return elapsedNanos < durationNanos;
  }
}
