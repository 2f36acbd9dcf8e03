package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.DeletionHolds;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The settings and timing rules that all {@link Sweeper}s of a node share. A sweeper removes
 * deleted events from the database, but retains them for a limited time if a projection has not
 * processed the events yet.
 *
 * @param maxHold the normal limit on the time for which deleted events are retained for projections
 * @param startNanos the time at which this node started, by the monotonic clock
 */
public record SweepSetup(Duration maxHold, long startNanos, Survey survey) {
  private static final Duration MIN_PAUSE = Duration.ofSeconds(1);
  private static final Duration PAUSE_PER_KEPT_ID = Duration.ofMillis(2);
  private static final Duration GRACE = Duration.ofMinutes(5);

  /**
   * Reads the progress of the projections from all Raft groups of the event store. That progress
   * determines which deleted events are still needed.
   */
  public interface Survey {
    void read(
        boolean mayBeStale, BiConsumer<@Nullable DeletionHolds, @Nullable Throwable> callback);
  }

  /**
   * Returns the pause before a sweeper's next round, in which the sweeper examines each persistence
   * id that has retained events. The pause grows with the number of persistence ids that the last
   * round examined but could not sweep (up to a limit), so that retaining many events for a long
   * time costs little.
   */
  Duration pauseAfter(long keptIds) {
    return Collections.min(
        List.of(MIN_PAUSE.plus(PAUSE_PER_KEPT_ID.multipliedBy(keptIds)), maxPause()));
  }

  private Duration maxPause() {
    return maxHold.dividedBy(16);
  }

  /**
   * Returns the age at which a deletion expires. A sweeper's round normally removes the events of
   * an expired deletion even if a projection still needs them. This age is {@link #maxHold} minus
   * the longest pause between rounds, because the next round could otherwise be too late to meet
   * that limit.
   */
  Duration expiry() {
    return maxHold.minus(maxPause());
  }

  /**
   * Returns true if, at the monotonic time {@code nanos}, the node is still in the grace period
   * after its start. During that period, deleted events are normally retained for projections even
   * if their deletion is older than {@link #expiry}. After a long downtime or a restore, all
   * deletions may be that old, although the projections have not had a chance to run yet.
   */
  boolean isStarting(long nanos) {
    return nanos - startNanos < Collections.min(List.of(GRACE, maxHold.dividedBy(4))).toNanos();
  }
}
