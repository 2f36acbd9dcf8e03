package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.DeletionHolds;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What the {@link Sweeper}s of a node share.
 *
 * @param maxHold how long a deletion waits for projections
 * @param startNanos when this node has started, by the monotonic clock
 */
public record SweepSetup(Duration maxHold, long startNanos, Survey survey) {
  private static final Duration MIN_PAUSE = Duration.ofSeconds(1);
  private static final Duration PAUSE_PER_KEPT_ID = Duration.ofMillis(2);
  private static final Duration GRACE = Duration.ofMinutes(5);

  /** Reads which events the projections of all groups still need. */
  public interface Survey {
    void read(
        boolean mayBeStale, BiConsumer<@Nullable DeletionHolds, @Nullable Throwable> callback);
  }

  /** It grows with what a round has read in vain, so that a long wait costs little. */
  Duration pauseAfter(long keptIds) {
    return Collections.min(
        List.of(MIN_PAUSE.plus(PAUSE_PER_KEPT_ID.multipliedBy(keptIds)), maxPause()));
  }

  private Duration maxPause() {
    return maxHold.dividedBy(16);
  }

  /** A round expires the deletions of this age, since the next one could be too late for them. */
  Duration expiry() {
    return maxHold.minus(maxPause());
  }

  /** After a long stop or a restore, all deletions are old, and the projections yet to start. */
  boolean isStarting(long nanos) {
    return nanos - startNanos < Collections.min(List.of(GRACE, maxHold.dividedBy(4))).toNanos();
  }
}
