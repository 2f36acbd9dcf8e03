package io.pekkoraft.internal.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftMetrics;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Measures how long a leader's batches take until they are applied. It measures batches, because
 * reading the clock for each command would cost too much.
 */
final class CommandLatency {
  private final Peer peer;
  private final Deque<Batch> underWay = new ArrayDeque<>();

  private record Batch(LogIndex last, int size, long sentAt) {}

  CommandLatency(Peer peer) {
    this.peer = peer;
  }

  /**
   * Records that a batch of {@code size} entries, the last one at {@code last}, is being written
   * and sent.
   */
  void sent(LogIndex last, int size) {
    if (peer.metrics() != RaftMetrics.NONE) {
      underWay.addLast(new Batch(last, size, peer.nanoTime()));
    }
  }

  /** Records that the entries through {@code index} are applied. */
  void applied(LogIndex index) {
    while (!underWay.isEmpty() && index.isAtLeast(underWay.peekFirst().last())) {
      var batch = underWay.removeFirst();
      peer.metrics().applied(batch.size(), peer.nanoTime() - batch.sentAt());
    }
  }
}
