package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Tracks the peers that should be running in this actor system, and the last failure of each.
 * Diagnostics use this information to report a peer that has failed and therefore cannot report on
 * itself. This class is thread-safe.
 */
final class ExpectedPeers implements Extension {
  private static final ExtensionKey<ExpectedPeers> ID = new ExtensionKey<>(ExpectedPeers::new);

  private final SystemClock clock;
  private final ConcurrentMap<PeerKey, Optional<Failure>> peers = new ConcurrentHashMap<>();

  /**
   * The reason for a peer's failure.
   *
   * @param reportUntilNanos the {@link SystemClock#nanoTime} until which the failure is reported
   *     even if the peer is running again
   */
  private record Failure(String reason, long reportUntilNanos) {}

  private ExpectedPeers(ActorSystem<?> system) {
    this.clock = SystemClock.of(system);
  }

  static ExpectedPeers get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Records that the peer should be running in this actor system, until {@link #remove} is called.
   */
  void add(PeerKey peer) {
    peers.putIfAbsent(peer, Optional.empty());
  }

  void remove(PeerKey peer) {
    peers.remove(peer);
  }

  Set<PeerKey> all() {
    return Set.copyOf(peers.keySet());
  }

  /**
   * Records the failure of a peer.
   *
   * @param retention how long from now the failure is still reported even if the peer is running
   *     again
   */
  void recordFailure(PeerKey peer, String reason, Duration retention) {
    var failure = new Failure(reason, clock.nanoTime() + retention.toNanos());
    peers.replace(peer, Optional.of(failure));
  }

  /**
   * Returns the reason for the peer's last failure. Returns empty if the peer has not failed, or if
   * it is running again and the retention time of the failure has passed.
   */
  Optional<String> failureOf(PeerKey peer, boolean isRunning) {
    return peers
        .getOrDefault(peer, Optional.empty())
        .filter(failure -> !isRunning || clock.nanoTime() - failure.reportUntilNanos() < 0)
        .map(Failure::reason);
  }
}
