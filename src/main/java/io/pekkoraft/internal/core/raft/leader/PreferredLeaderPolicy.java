package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a leader transfers leadership to a peer with a higher leader priority ({@code
 * pekko-raft.leadership}). That preferred peer must keep up with the leader's log for a waiting
 * time first, so that an unstable peer does not cause repeated transfers. The waiting time doubles
 * after each failed transfer, because each attempt interrupts the clients: the leader accepts no
 * commands during a transfer.
 */
public final class PreferredLeaderPolicy {
  /**
   * The maximum number of times that the waiting time doubles. The longest waiting time is
   * therefore 64 times the first waiting time.
   */
  private static final int MAX_DOUBLINGS = 6;

  private Optional<PeerId> successor = Optional.empty();

  /** The time at which the current waiting time started, in nanoseconds. */
  private long waitingSince;

  private int attempts;

  /**
   * Returns the peer to which leadership should be transferred now, or empty if no transfer is due.
   * Called on each regular heartbeat if such transfers are enabled.
   *
   * @param upToDateSuccessor the preferred peer; empty if no peer is preferred, or if the preferred
   *     peer lags behind the leader or is otherwise unsuitable as the leader
   * @param firstWait the waiting time before the first transfer to a peer
   * @param now the current time in nanoseconds
   */
  public Optional<PeerId> onHeartbeat(
      Optional<PeerId> upToDateSuccessor, Duration firstWait, long now) {
    if (!upToDateSuccessor.equals(successor)) {
      successor = upToDateSuccessor;
      waitingSince = now;
      attempts = 0;
    }
    var wait = firstWait.multipliedBy(1L << Math.min(attempts, MAX_DOUBLINGS));
    if (successor.isEmpty() || now - waitingSince < wait.toNanos()) {
      return Optional.empty();
    }
    waitingSince = now;
    attempts++;
    return successor;
  }
}
