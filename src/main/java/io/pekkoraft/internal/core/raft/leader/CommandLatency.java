package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Measures the time from when a leader sends a batch of entries until it has applied the batch, and
 * reports that time to {@link RaftMetrics}. The time is measured per batch, because reading the
 * clock for each command would be too expensive.
 */
public final class CommandLatency {
  private final PeerContext context;
  private final Deque<Batch> unapplied = new ArrayDeque<>();

  private record Batch(LogIndex last, int size, long sentAtNanos) {}

  CommandLatency(PeerContext context) {
    this.context = context;
  }

  /**
   * Records that a batch of {@code size} entries, which ends at the index {@code last}, is being
   * written and sent.
   */
  void sent(LogIndex last, int size) {
    if (context.metrics() != RaftMetrics.NONE) {
      unapplied.addLast(new Batch(last, size, context.nanoTime()));
    }
  }

  /**
   * Reports the latency of each batch that is completely applied now that the entries through
   * {@code index} are applied.
   */
  public void applied(LogIndex index) {
    while (!unapplied.isEmpty() && index.isAtLeast(unapplied.peekFirst().last())) {
      var batch = unapplied.removeFirst();
      context.metrics().applied(batch.size(), context.nanoTime() - batch.sentAtNanos());
    }
  }
}
