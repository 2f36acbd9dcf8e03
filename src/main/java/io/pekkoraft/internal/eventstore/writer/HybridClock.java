package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.clock.LogicalClock;
import io.pekkoraft.internal.eventstore.Offsets;

/**
 * The clock from which writers take offsets: the later of the steady time and of all that the node
 * has seen (Kulkarni et al., "Logical Physical Clocks", 2014).
 *
 * <p>Offsets that are far ahead would stand still until the time has caught up, and so would not
 * order the writes of different nodes. A <em>lead</em> is added to the time instead. It is a
 * multiple of {@link Offsets#BIAS_STEP_MICROS}, so all nodes derive the same one.
 */
public record HybridClock(LogicalClock logical, ClusterClock time) {
  /**
   * How old the latest offset may be without lowering the lead. It is a small part of a step, or
   * nodes that disagree about the time would raise each other's leads without end.
   */
  private static final long MAX_AGE_MICROS = 4_000_000;

  long now() {
    return at(time.baselineMicros());
  }

  long at(long baselineMicros) {
    return Math.max(logical.latest(), Offsets.at(baselineMicros + lead(baselineMicros)));
  }

  private long lead(long baselineMicros) {
    var latest = logical.latest();
    var ahead = Offsets.microsOf(latest) - baselineMicros + MAX_AGE_MICROS;
    return ahead < 0 || Offsets.isImported(latest) ? 0 : ahead - ahead % Offsets.BIAS_STEP_MICROS;
  }

  /** Keeps the lead while nothing is written. Call it about once a second. */
  public void keepBias() {
    var steady = time.baselineMicros();
    if (time.isInitialized() && lead(steady) > 0) {
      observe(at(steady));
    }
  }

  void observe(long offset) {
    logical.observe(offset);
  }

  /** Negative if the steady time, with its lead, has passed the offset. */
  long microsUntil(long offset) {
    var steady = time.baselineMicros();
    return Offsets.microsOf(offset) - steady - lead(steady);
  }
}
