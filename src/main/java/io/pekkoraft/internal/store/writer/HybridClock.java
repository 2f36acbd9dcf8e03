package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.store.Offsets;

/**
 * The clock from which writers take the offsets of events.
 *
 * <p>An effect must get a higher offset than its cause, even on another node. Wall clocks alone
 * differ too much for that. A logical clock alone misses causes that travel outside the store, such
 * as a message between two entities. So this clock shows the later of the two: the baseline time of
 * the {@link ClusterClock}, and the highest offset that the node has seen (Kulkarni et al.,
 * "Logical Physical Clocks", 2014).
 *
 * <p>That fails after a cluster has run with clocks that were ahead. Offsets never go back, so the
 * clock would be only a logical one until the time has caught up, perhaps for years. Therefore a
 * <em>bias</em> is added to the time. It is a multiple of 20 s, so that all nodes derive the same
 * one from slightly different offsets, and it is normally 0. For example, if the highest offset is
 * 3607 s ahead, the bias is 3600 s. After 7 s, the offsets advance with the time again, and stay an
 * hour ahead of it.
 */
public record HybridClock(LogicalClock logical, ClusterClock time) {
  /**
   * How old the highest known offset may be without lowering the bias by a step. It must be a small
   * part of a step, or nodes that disagree about the time would raise each other's bias without
   * end.
   */
  private static final long MAX_AGE_MICROS = 4_000_000;

  long now() {
    return at(time.baselineMicros());
  }

  /** The offset that this clock shows at a baseline time. */
  long at(long baselineMicros) {
    return Math.max(logical.latest(), Offsets.at(baselineMicros + bias(baselineMicros)));
  }

  private long bias(long baselineMicros) {
    var latest = logical.latest();
    var ahead = Offsets.microsOf(latest) - baselineMicros + MAX_AGE_MICROS;
    return ahead < 0 || Offsets.isImported(latest) ? 0 : ahead - ahead % Offsets.BIAS_STEP_MICROS;
  }

  /**
   * Advances the logical clock of an idle node. The bias is derived from that clock, and would
   * otherwise shrink at different moments on different nodes. Call it about once a second.
   */
  public void keepBias() {
    var baseline = time.baselineMicros();
    if (time.isInitialized() && bias(baseline) > 0) {
      observe(at(baseline));
    }
  }

  void observe(long offset) {
    logical.observe(offset);
  }

  /**
   * How long the baseline time plus the bias takes to reach an offset; negative if it has passed
   * it.
   */
  long microsUntil(long offset) {
    var baseline = time.baselineMicros();
    return Offsets.microsOf(offset) - baseline - bias(baseline);
  }
}
