package io.pekkoraft.internal.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftMetrics;
import io.pekkoraft.internal.peer.Peer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Measures the time from when a leader sends a batch of entries until it has applied them. The time
 * is measured for each batch, because reading the clock for each command would cost too much.
 */
public final class CommandLatency {
  private final Peer peer;
  private final Deque<Batch> unapplied = new ArrayDeque<>();

  private record Batch(LogIndex last, int size, long sentAtNanos) {}

  CommandLatency(Peer peer) {
    this.peer = peer;
  }

  /**
   * Records that a batch of {@code size} entries, the last one at {@code last}, is being written
   * and sent.
   */
  void sent(LogIndex last, int size) {
    if (peer.metrics() != RaftMetrics.NONE) {
      unapplied.addLast(new Batch(last, size, peer.nanoTime()));
    }
  }

  /** Records that the entries through {@code index} are applied. */
  public void applied(LogIndex index) {
    while (!unapplied.isEmpty() && index.isAtLeast(unapplied.peekFirst().last())) {
      var batch = unapplied.removeFirst();
      peer.metrics().applied(batch.size(), peer.nanoTime() - batch.sentAtNanos());
    }
  }
}
