package io.pekkoraft.internal.role;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a leader transfers leadership to a preferred peer ({@code pekko-raft.leadership}).
 * The preferred peer must have kept up for the whole waiting time, so that an unstable peer does
 * not cause repeated transfers. If a transfer fails, the waiting time doubles, because the leader
 * accepts no commands during a transfer.
 */
final class PreferredLeaderPolicy {
  /** The longest waiting time is 64 times the first one. */
  private static final int MAX_DOUBLINGS = 6;

  private Optional<PeerId> successor = Optional.empty();

  /** When the waiting time began, in nanoseconds. */
  private long waitingSince;

  private int transfers;

  /**
   * Returns the peer to transfer leadership to, if it is time to do so.
   *
   * @param upToDateSuccessor the preferred peer; empty if there is none or it lags behind the
   *     leader
   * @param firstWait the waiting time before the first transfer to a peer
   * @param now the current time in nanoseconds
   */
  Optional<PeerId> onHeartbeat(Optional<PeerId> upToDateSuccessor, Duration firstWait, long now) {
    if (!upToDateSuccessor.equals(successor)) {
      successor = upToDateSuccessor;
      waitingSince = now;
      transfers = 0;
    }
    var wait = firstWait.multipliedBy(1L << Math.min(transfers, MAX_DOUBLINGS));
    if (successor.isEmpty() || now - waitingSince < wait.toNanos()) {
      return Optional.empty();
    }
    waitingSince = now;
    transfers++;
    return successor;
  }
}
