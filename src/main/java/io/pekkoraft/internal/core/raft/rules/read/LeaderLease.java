package io.pekkoraft.internal.core.raft.rules.read;

import java.time.Duration;

/**
 * Computes for how long a leader may assume that no other peer has become leader (thesis §6.4.1).
 * This lease allows the leader to answer reads that request {@code ReadConsistency.Lease} without
 * contacting its followers.
 *
 * <p>The leader acquires the lease when a quorum has responded to a heartbeat round. The lease is
 * measured from the time at which the leader sent that round, and is shortened to allow for clock
 * drift.
 */
public final class LeaderLease {
  private final long durationNanos;

  /**
   * Derives the duration of the lease from the promise that followers make to their leader.
   *
   * @param promised the time after a message from the leader during which a follower normally
   *     neither votes for another peer nor becomes a candidate, measured by the follower's clock
   * @param maxDrift the maximum clock drift, which is the fraction by which a clock may run faster
   *     or slower than real time. For example, 0.1 means 10 %
   */
  public LeaderLease(Duration promised, double maxDrift) {
    // Assume the worst case, in which the follower's clock runs fast and the leader's clock runs
    // slow.
    this.durationNanos = (long) (promised.toNanos() * (1 - maxDrift) / (1 + maxDrift));
  }

  /** Whether a lease is still valid {@code elapsedNanos} nanoseconds after it began. */
  public boolean isValidAfter(long elapsedNanos) {
    return elapsedNanos < durationNanos;
  }
}
