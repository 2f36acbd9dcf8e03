package io.pekkoraft.internal.sharding.placement;

import static io.pekkoraft.internal.sharding.placement.SamplePlacement.tableWithStores;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MoveRateLimiterTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final Duration WARM_UP = Duration.ofSeconds(10);
  private static final Duration ROUND_INTERVAL = Duration.ofMillis(500);
  private static final PlacementTable SIX_STORES = tableWithStores(6);
  private static final Move FROM_1_TO_4 = new Move("Show-0", 1, 4);

  private final MoveRateLimiter limiter = limiterWithInterval(Duration.ofSeconds(2));

  private static MoveRateLimiter limiterWithInterval(Duration moveInterval) {
    return new MoveRateLimiter(new MoveRateLimiter.Settings(moveInterval, WARM_UP, ROUND_INTERVAL));
  }

  private int allowedMoves(int store, long nowNanos) {
    return limiter.limits(SIX_STORES, nowNanos).perStore().applyAsInt(store);
  }

  @Test
  @DisplayName("after a move, its two stores wait for the interval, and other stores do not")
  void limitsEachStore() {
    limiter.moveBegan(FROM_1_TO_4, 0);

    assertThat(allowedMoves(1, 2 * SECOND - 1)).isZero();
    assertThat(allowedMoves(4, 2 * SECOND - 1)).isZero();
    assertThat(allowedMoves(3, 0)).isOne();
    assertThat(allowedMoves(1, 2 * SECOND)).isOne();
  }

  @Test
  @DisplayName("a move that begins less than an interval late does not delay the next move")
  void keepsTheRate() {
    limiter.moveBegan(FROM_1_TO_4, 0);
    limiter.moveBegan(FROM_1_TO_4, 3 * SECOND);

    assertThat(allowedMoves(1, 4 * SECOND - 1)).isZero();
    assertThat(allowedMoves(1, 4 * SECOND)).isOne();
  }

  @Test
  @DisplayName("a long time without moves does not allow a burst of moves")
  void allowsNoBurst() {
    limiter.moveBegan(FROM_1_TO_4, 0);
    limiter.moveBegan(FROM_1_TO_4, 100 * SECOND);

    assertThat(allowedMoves(1, 102 * SECOND - 1)).isZero();
  }

  @Test
  @DisplayName("the moves of an interval are spread evenly over its planning rounds")
  void spreadsOverRounds() {
    assertThat(limiter.limits(SIX_STORES, 0).total()).isOne();
    assertThat(limiter.limits(tableWithStores(80), 0).total())
        .as("80 stores allow 40 moves in an interval of 4 planning rounds")
        .isEqualTo(10);
  }

  @Test
  @DisplayName("new stores get their first moves after the warm-up, at different times")
  void delaysNewStores() {
    limiter.storeAdded(4, 0);
    limiter.storeAdded(5, 0);

    assertThat(allowedMoves(4, 10 * SECOND - 1)).isZero();
    assertThat(allowedMoves(4, 10 * SECOND)).isOne();
    assertThat(allowedMoves(5, 11 * SECOND - 1)).as("store 5 has an offset of 1 s").isZero();
    assertThat(allowedMoves(5, 11 * SECOND)).isOne();
  }

  @Test
  @DisplayName("a store that is not in the table gets no move")
  void unknownStore() {
    assertThat(allowedMoves(7, 12 * SECOND)).isZero();
  }

  @Test
  @DisplayName("in its slow start, a new store's interval shrinks to the move interval")
  void startsSlowly() {
    var toNewStore = new Move("Show-0", 1, 5);
    limiter.storeAdded(5, 0);

    limiter.moveBegan(toNewStore, 15 * SECOND);
    assertThat(allowedMoves(5, 21 * SECOND - 1))
        .as("in the middle of the slow start, the store waits for three move intervals")
        .isZero();
    assertThat(allowedMoves(5, 21 * SECOND)).isOne();
    assertThat(limiter.isNew(5, 20 * SECOND - 1)).isTrue();
    assertThat(limiter.isNew(5, 20 * SECOND)).isFalse();

    limiter.moveBegan(toNewStore, 21 * SECOND);
    assertThat(allowedMoves(5, 23 * SECOND)).isOne();
  }

  @Test
  @DisplayName("a move from a lost store to a new store does not end the new store's warm-up")
  void keepsWarmUp() {
    limiter.storeAdded(6, 0);
    limiter.moveBegan(new Move("Show-0", 1, 6), 0);

    assertThat(allowedMoves(6, 12 * SECOND - 1)).as("store 6 has an offset of 2 s").isZero();
  }

  @Test
  @DisplayName("an interval of zero does not limit moves")
  void zeroIsUnlimited() {
    var unlimited = limiterWithInterval(Duration.ZERO);
    unlimited.moveBegan(FROM_1_TO_4, 0);

    var limits = unlimited.limits(SIX_STORES, 0);

    assertThat(limits.total()).isEqualTo(Integer.MAX_VALUE);
    assertThat(limits.perStore().applyAsInt(1)).isEqualTo(Integer.MAX_VALUE);
  }
}
