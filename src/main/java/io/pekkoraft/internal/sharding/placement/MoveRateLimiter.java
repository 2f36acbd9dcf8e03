package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits the rate at which moves begin, so that they take only a small part of the nodes' processor
 * and disk time. Each store takes part in one new move per move interval. The placement driver
 * begins moves in planning rounds, and the limiter spreads the moves of an interval evenly over
 * these rounds.
 *
 * <p>A new store gets no move during its warm-up. A slow start of the same length follows, in which
 * the store's interval shrinks to the move interval: the first moves cost the most, because the
 * node has not yet loaded and compiled the code of a peer.
 *
 * <p>All times are in nanoseconds and must come from the same clock.
 */
final class MoveRateLimiter {
  /** The length of a store's interval when its slow start begins, in move intervals. */
  private static final int SLOW_START_FACTOR = 5;

  /** The warm-up of a store is extended by one of this many offsets: 0 %, 10 %, 20 % or 30 %. */
  private static final int WARM_UP_OFFSETS = 4;

  private final Settings settings;
  private final long intervalNanos;

  /** The earliest time of the next move of each store, by the store's number. */
  private final Map<Integer, Long> nextMoveAt = new HashMap<>();

  /** The time at which the slow start of each new store ends, by the store's number. */
  private final Map<Integer, Long> slowStartEndsAt = new HashMap<>();

  /**
   * @param moveInterval the average time between two moves of a store; zero for no limit
   * @param warmUp the length of a new store's warm-up, and of its slow start
   * @param roundInterval the time between two planning rounds while replicas move
   */
  record Settings(Duration moveInterval, Duration warmUp, Duration roundInterval) {}

  MoveRateLimiter(Settings settings) {
    this.settings = settings;
    this.intervalNanos = settings.moveInterval().toNanos();
  }

  /**
   * The limits for a planning round that starts from the given table. A store that the round adds
   * to the table gets no move, because its warm-up has not begun.
   */
  MoveLimits limits(PlacementTable table, long now) {
    var perStore = intervalNanos == 0 ? Integer.MAX_VALUE : 1;
    return new MoveLimits(
        movesPerRound(table.stores().size()),
        store -> table.stores().containsKey(store) && isDue(store, now) ? perStore : 0);
  }

  private int movesPerRound(int stores) {
    if (intervalNanos == 0) {
      return Integer.MAX_VALUE;
    }
    var movesPerInterval = stores / 2.0; // Each move involves two stores.
    return (int) Math.ceil(movesPerInterval * settings.roundInterval().toNanos() / intervalNanos);
  }

  private boolean isDue(int store, long now) {
    return now - nextMoveAt.getOrDefault(store, now) >= 0;
  }

  /**
   * Starts the warm-up of a store that was added to the table. An offset keeps stores that are
   * added together from getting their first moves at the same time.
   */
  void storeAdded(int store, long now) {
    var warmUpNanos = settings.warmUp().toNanos();
    var offsetNanos = store % WARM_UP_OFFSETS * warmUpNanos / 10;
    delayUntil(store, now + warmUpNanos + offsetNanos);
    slowStartEndsAt.put(store, now + 2 * warmUpNanos);
  }

  /** Whether a store is in its warm-up or its slow start. */
  boolean isNew(int store, long now) {
    return slowStartEndsAt.getOrDefault(store, now) - now > 0;
  }

  /** Starts the next interval of the move's two stores. */
  void moveBegan(Move move, long now) {
    startInterval(move.from(), now);
    startInterval(move.to(), now);
  }

  /**
   * Starts the next interval of a store. Moves begin only in planning rounds, so most of them begin
   * a little late. If a move is less than one interval late, the next interval starts when the move
   * was due. Without this rule, the delays would add up and lower the rate.
   */
  private void startInterval(int store, long now) {
    var dueAt = nextMoveAt.getOrDefault(store, now);
    var delay = now - dueAt;
    var start = delay >= 0 && delay < intervalNanos ? dueAt : now;
    delayUntil(store, start + intervalNanosOf(store, now));
  }

  private long intervalNanosOf(int store, long now) {
    if (!isNew(store, now)) {
      return intervalNanos;
    }
    var remainingPart =
        Math.min(1, (double) (slowStartEndsAt.get(store) - now) / settings.warmUp().toNanos());
    return Math.round(intervalNanos * (1 + (SLOW_START_FACTOR - 1) * remainingPart));
  }

  private void delayUntil(int store, long time) {
    nextMoveAt.merge(store, time, (known, given) -> known - given > 0 ? known : given);
  }
}
