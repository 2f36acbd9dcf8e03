package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.common.util.LogicalClock;
import io.pekkoraft.internal.eventstore.Offsets;
import java.util.function.LongSupplier;

/**
 * The clock from which writers take offsets: the later of the wall clock and of all that the node
 * has seen (Kulkarni et al., "Logical Physical Clocks", 2014).
 *
 * @param wallMicros returns microseconds since 1970, and may jump in both directions
 */
public record HybridClock(LogicalClock logical, LongSupplier wallMicros) {
  long now() {
    return Math.max(logical.latest(), Offsets.at(wallMicros.getAsLong()));
  }

  void observe(long offset) {
    logical.observe(offset);
  }

  /** Negative if the wall clock has passed the offset. */
  long microsUntil(long offset) {
    return Offsets.microsOf(offset) - wallMicros.getAsLong();
  }
}
