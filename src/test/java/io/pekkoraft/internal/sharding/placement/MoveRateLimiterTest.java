package io.pekkoraft.internal.sharding.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MoveRateLimiterTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final Move FROM_1_TO_2 = new Move("Show-0", 1, 2);

  private final MoveRateLimiter limiter = new MoveRateLimiter(Duration.ofSeconds(2));

  @Test
  @DisplayName("after a move, its two stores wait for the interval, and other stores do not")
  void limitsEachStore() {
    limiter.moveBegan(FROM_1_TO_2, 0);

    assertThat(limiter.allowedMoves(1, 2 * SECOND - 1)).isZero();
    assertThat(limiter.allowedMoves(2, 2 * SECOND - 1)).isZero();
    assertThat(limiter.allowedMoves(3, 0)).isOne();
    assertThat(limiter.allowedMoves(1, 2 * SECOND)).isOne();
  }

  @Test
  @DisplayName("a move that begins less than an interval late does not delay the next move")
  void keepsTheRate() {
    limiter.moveBegan(FROM_1_TO_2, 0);
    limiter.moveBegan(FROM_1_TO_2, 3 * SECOND);

    assertThat(limiter.allowedMoves(1, 4 * SECOND - 1)).isZero();
    assertThat(limiter.allowedMoves(1, 4 * SECOND)).isOne();
  }

  @Test
  @DisplayName("a long time without moves does not allow a burst of moves")
  void allowsNoBurst() {
    limiter.moveBegan(FROM_1_TO_2, 0);
    limiter.moveBegan(FROM_1_TO_2, 100 * SECOND);

    assertThat(limiter.allowedMoves(1, 102 * SECOND - 1)).isZero();
  }

  @Test
  @DisplayName(
      "a move that ignores the rate limit, such as a move off a lost store, does not shorten the"
          + " target's delay")
  void keepsDelay() {
    limiter.delayUntil(2, 10 * SECOND);
    limiter.moveBegan(FROM_1_TO_2, 0);

    assertThat(limiter.allowedMoves(2, 10 * SECOND - 1)).isZero();
    assertThat(limiter.allowedMoves(2, 10 * SECOND)).isOne();
  }

  @Test
  @DisplayName("an interval of zero does not limit moves")
  void zeroIsUnlimited() {
    var unlimited = new MoveRateLimiter(Duration.ZERO);
    unlimited.moveBegan(FROM_1_TO_2, 0);

    assertThat(unlimited.allowedMoves(1, 0)).isEqualTo(MoveRateLimiter.UNLIMITED);
  }
}
