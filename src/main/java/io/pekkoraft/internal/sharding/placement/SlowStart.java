package io.pekkoraft.internal.sharding.placement;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Paces the beginning of a rebalancing ({@code pekko-raft.sharding.slow-start}). The first moves
 * cost the most, because the JVMs have not loaded and JIT-compiled the code for moves yet. So the
 * driver takes one step at a time, where a step is the start of a move or of a leadership transfer.
 * Transfers that balance the leaders only together are one step. The pause between two steps
 * shrinks linearly to zero over the configured duration.
 *
 * <p>A rebalancing begins with a move. Leadership transfers outside a rebalancing, such as those
 * after a node's restart, are not paced. Times are in nanoseconds of one clock.
 */
final class SlowStart {
  static final int UNLIMITED = Integer.MAX_VALUE;

  /** The first pause is the duration divided by this number. */
  private static final int FIRST_PAUSE_DIVISOR = 15;

  /** A rebalancing has ended when no replica has moved for this time. */
  private static final long END_AFTER = Duration.ofSeconds(10).toNanos();

  private final long duration;
  private long beganAt;
  private long lastStepAt;

  /** The last time at which a replica was moving; empty before the first move. */
  private OptionalLong movingAt = OptionalLong.empty();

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
    var isPausing = isRebalancing(now) && now - lastStepAt < left / FIRST_PAUSE_DIVISOR;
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
    lastStepAt = now;
    movingAt = OptionalLong.of(now);
  }

  /** Records that a move is in progress, so that the rebalancing does not end during long moves. */
  void moveContinues(long now) {
    if (isRebalancing(now)) {
      movingAt = OptionalLong.of(now);
    }
  }

  void transferBegan(long now) {
    lastStepAt = now;
  }

  private boolean isRebalancing(long now) {
    return movingAt.isPresent() && now - movingAt.getAsLong() < END_AFTER;
  }
}
