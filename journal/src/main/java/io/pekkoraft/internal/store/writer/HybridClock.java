package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.store.Offsets;

/**
 * The hybrid logical clock from which writers take offsets. A writer is the actor that proposes the
 * writes of one of the event store's Raft groups. An offset is the position of a write in the order
 * of all writes to the event store, and contains a time in microseconds.
 *
 * <p>An effect must get a higher offset than its cause, even on another node. Wall clocks alone
 * differ too much to guarantee that. A logical clock alone misses causes that travel outside the
 * store, such as a message between two entities. This clock therefore shows the later of two
 * values: the baseline time of the {@link ClusterClock} (the time that the nodes agree on), and the
 * highest offset that the node has seen (Kulkarni et al., "Logical Physical Clocks", 2014).
 *
 * <p>Taking the later value is not enough after a cluster has run with clocks that were ahead.
 * Offsets never decrease, so the clock would be a purely logical clock until the real time had
 * caught up, perhaps for years. To prevent this, a <em>bias</em> is added to the time. The bias is
 * normally 0. It is a multiple of 20 s, so that all nodes derive the same bias from slightly
 * different offsets. For example, if the highest offset is 3607 s ahead of the time, the bias is
 * 3600 s. After 7 s, the offsets advance with the time again, and stay an hour ahead of it.
 */
public record HybridClock(LogicalClock logical, ClusterClock time) {
  /**
   * The tolerance in the computation of the bias. The bias is normally computed as the lead of the
   * highest known offset over the time, plus this tolerance, rounded down to a multiple of the step
   * of 20 s. The lead shrinks while the node sees no new offset. Without the tolerance, the
   * shortest pause could therefore lower the bias by a whole step. With it, a bias of 3600 s is
   * kept until the lead falls below 3596 s.
   *
   * <p>The tolerance must be a small fraction of a step. A node whose time is slightly behind sees
   * a slightly larger lead in the offsets of the other nodes. With a large tolerance, that lead
   * plus the tolerance could reach the next step, and the nodes would keep raising each other's
   * bias.
   */
  private static final long MAX_AGE_MICROS = 4_000_000;

  long now() {
    return at(time.baselineMicros());
  }

  /** Returns the offset that this clock shows at the given baseline time. */
  long at(long baselineMicros) {
    return Math.max(logical.latest(), Offsets.at(baselineMicros + bias(baselineMicros)));
  }

  private long bias(long baselineMicros) {
    var latest = logical.latest();
    var ahead = Offsets.microsOf(latest) - baselineMicros + MAX_AGE_MICROS;
    return ahead < 0 || Offsets.isImported(latest) ? 0 : ahead - ahead % Offsets.BIAS_STEP_MICROS;
  }

  /**
   * Advances the logical clock (the highest offset that the node has seen) even if the node is
   * idle, but only while the bias is above 0. The bias is derived from the distance between that
   * offset and the time. On idle nodes, the distance and the bias would otherwise shrink, and would
   * do so at different moments on different nodes. Call this method about once a second.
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
   * Returns the number of microseconds until the baseline time plus the bias reaches {@code
   * offset}. The result is negative if that time has already passed the offset.
   */
  long microsUntil(long offset) {
    var baseline = time.baselineMicros();
    return Offsets.microsOf(offset) - baseline - bias(baseline);
  }
}
