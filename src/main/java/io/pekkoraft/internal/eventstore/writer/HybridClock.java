package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.common.util.LogicalClock;
import io.pekkoraft.internal.eventstore.Offsets;

/**
 * The clock from which writers take offsets: the later of the steady time and of all that the node
 * has seen (Kulkarni et al., "Logical Physical Clocks", 2014).
 */
public record HybridClock(LogicalClock logical, ClusterClock time) {
  long now() {
    return Math.max(logical.latest(), Offsets.at(time.steadyMicros()));
  }

  void observe(long offset) {
    logical.observe(offset);
  }

  /** Negative if the steady time has passed the offset. */
  long microsUntil(long offset) {
    return Offsets.microsOf(offset) - time.steadyMicros();
  }
}
