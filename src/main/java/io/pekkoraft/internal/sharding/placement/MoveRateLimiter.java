package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits the rate at which moves from or to each store begin, so that moves take only a small part
 * of a node's processor and disk time. All times are in nanoseconds and must come from the same
 * clock.
 */
final class MoveRateLimiter {
  static final int UNLIMITED = Integer.MAX_VALUE;

  private final long intervalNanos;

  /** The earliest time of the next move of each store, by the store's number. */
  private final Map<Integer, Long> nextMoveAt = new HashMap<>();

  /**
   * @param interval the average time between two moves of a store; zero for no limit
   */
  MoveRateLimiter(Duration interval) {
    this.intervalNanos = interval.toNanos();
  }

  /** The number of moves of a store that may begin now: 0, 1 or {@link #UNLIMITED}. */
  int allowedMoves(int store, long now) {
    if (now - nextMoveAt.getOrDefault(store, now) < 0) {
      return 0;
    }
    return intervalNanos == 0 ? UNLIMITED : 1;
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
   * Starts the next interval of a store. The placement driver begins moves only at its ticks, so
   * most moves begin a little late. If a move is less than one interval late, the next interval
   * starts when the move was due. Otherwise these delays would add up and lower the rate.
   */
  private void startInterval(int store, long now) {
    var dueAt = nextMoveAt.getOrDefault(store, now);
    var delay = now - dueAt;
    var start = delay >= 0 && delay < intervalNanos ? dueAt : now;
    delayUntil(store, start + intervalNanos);
  }
}
