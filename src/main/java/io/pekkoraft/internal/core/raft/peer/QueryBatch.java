package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads that one job answers from the same state. Each read is taken once: by the job, or by the
 * peer if it stops first. Thread-safe.
 */
final class QueryBatch {
  private final List<ReadRequest<?>> reads;
  private final long waitingSinceNanos;
  private int taken;

  QueryBatch(List<ReadRequest<?>> reads, long waitingSinceNanos) {
    this.reads = reads;
    this.waitingSinceNanos = waitingSinceNanos;
  }

  long waitingSinceNanos() {
    return waitingSinceNanos;
  }

  int size() {
    return reads.size();
  }

  synchronized @Nullable ReadRequest<?> take() {
    return taken < reads.size() ? reads.get(taken++) : null;
  }
}
