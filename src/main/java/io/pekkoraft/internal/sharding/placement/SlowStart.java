package io.pekkoraft.internal.sharding.placement;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Paces the beginning of a rebalancing ({@code pekko-raft.sharding.slow-start}). The first moves
 * cost the most, because the JVMs have not loaded and JIT-compiled the code for moves yet. So the driver takes
 * one step at a time, where a step is the start of a move or of a leadership transfer. The pause between two steps shrinks linearly to zero over the configured duration.
 *
 * <p>A rebalancing begins with a move. Leadership transfers outside a rebalancing, such as those after a node's restart, are
 * not paced. Times are in nanoseconds of one clock.
 */
final class SlowStart {
  static final int UNLIMITED = Integer.MAX_VALUE;

  /** The first pause is the duration divided by this number. */
  private static final int FIRST_PAUSE_DIVISOR = 15;

  /** A rebalancing has ended when it has had no step for the duration divided by this number. */
  private static final int END_DIVISOR = 3;

  private final long duration;
  private long beganAt;
  private OptionalLong lastStepAt = OptionalLong.empty();

  /**
   * @param duration for how long a rebalancing is paced; zero for not at all
   */
  SlowStart(Duration duration) {
    this.duration = duration.toNanos();
  }

  /** The number of moves that may begin now: 0, 1 or {@link #UNLIMITED}. */
  int allowedMoves(long now) {
    var left = isRebalancing(now) ? duration - (now - beganAt) : duration;
    if (left <= 0) {
      return UNLIMITED;
    }
    var isPausing = isRebalancing(now) && now - lastStepAt.getAsLong() < left / FIRST_PAUSE_DIVISOR;
    return isPausing ? 0 : 1;
  }

  /** The number of leadership transfers that may begin now: 0, 1 or {@link #UNLIMITED}. */
  int allowedTransfers(long now) {
    return isRebalancing(now) ? allowedMoves(now) : UNLIMITED;
  }

  void moveBegan(long now) {
    if (!isRebalancing(now)) {
      beganAt = now;
    }
    lastStepAt = OptionalLong.of(now);
  }

  void transferBegan(long now) {
    if (isRebalancing(now)) {
      lastStepAt = OptionalLong.of(now);
    }
  }

  private boolean isRebalancing(long now) {
    return lastStepAt.isPresent() && now - lastStepAt.getAsLong() < duration / END_DIVISOR;
  }
}
