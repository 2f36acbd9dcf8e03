package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits how often a move from or to each store begins, so that moves take only a small part of a
 * node's processor and disk time. Times are in nanoseconds of one clock.
 */
final class MoveRateLimiter {
  static final int UNLIMITED = Integer.MAX_VALUE;

  private final long interval;

  /** The earliest time of the next move of each store, by the store's number. */
  private final Map<Integer, Long> nextMoveAt = new HashMap<>();

  /**
   * @param interval the average time between two moves of a store; zero for no limit
   */
  MoveRateLimiter(Duration interval) {
    this.interval = interval.toNanos();
  }

  /** The number of moves of a store that may begin now: 0, 1 or {@link #UNLIMITED}. */
  int allowedMoves(int store, long now) {
    if (now - nextMoveAt.getOrDefault(store, now) < 0) {
      return 0;
    }
    return interval == 0 ? UNLIMITED : 1;
  }

  /** Allows no move of a store before the given time. */
  void delayUntil(int store, long time) {
    nextMoveAt.merge(store, time, (known, given) -> known - given > 0 ? known : given);
  }

  /** Starts the next interval of the move's two stores. */
  void moveBegan(Move move, long now) {
    startInterval(move.from(), now);
    startInterval(move.to(), now);
  }

  /**
   * The driver begins moves only at its ticks, so most moves begin a little late. The next interval
   * then starts when the move was due. Otherwise these delays would add up and lower the rate.
   */
  private void startInterval(int store, long now) {
    var dueAt = nextMoveAt.getOrDefault(store, now);
    var delay = now - dueAt;
    var start = delay >= 0 && delay < interval ? dueAt : now;
    delayUntil(store, start + interval);
  }
}
