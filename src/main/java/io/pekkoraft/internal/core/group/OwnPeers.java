package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the peer in this actor system that {@link LeaderRouter} asks first for a read. The choice
 * may be outdated, which costs only another attempt. Thread-safe and lock-free.
 */
@NullMarked
final class OwnPeers {
  /** For how long a list of peers is reused, and for how long {@link #avoid} lasts. */
  static final Duration VALIDITY = Duration.ofMillis(500);

  private final Supplier<List<PeerId>> search;
  private final AtomicInteger turn = new AtomicInteger();
  private volatile @Nullable Found found;

  private record Found(List<PeerId> peers, long atNanos) {}

  OwnPeers(Supplier<List<PeerId>> search) {
    this.search = search;
  }

  /** Returns the next peer in turn, or null if there is no peer to ask. */
  @Nullable PeerId next(long nowNanos) {
    Found current = found;
    if (current == null || nowNanos - current.atNanos() >= VALIDITY.toNanos()) {
      current = new Found(search.get(), nowNanos);
      found = current;
    }
    List<PeerId> peers = current.peers();
    return switch (peers.size()) {
      case 0 -> null;
      case 1 -> peers.getFirst();
      default -> peers.get(Math.floorMod(turn.incrementAndGet(), peers.size()));
    };
  }

  /** Offers no peer for a while, so that a peer that rejects reads does not delay each of them. */
  void avoid(long nowNanos) {
    found = new Found(List.of(), nowNanos);
  }
}
