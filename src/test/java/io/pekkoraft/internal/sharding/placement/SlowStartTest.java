package io.pekkoraft.internal.sharding.placement;

import static io.pekkoraft.internal.sharding.placement.SlowStart.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SlowStartTest {
  private final SlowStart slowStart = new SlowStart(Duration.ofSeconds(30));

  /** The reading of a clock that overflows after 10 s, as {@code System.nanoTime} may. */
  private static long at(double seconds) {
    return Long.MAX_VALUE + (long) ((seconds - 10) * 1e9);
  }

  private void moveEveryThreeSecondsUntil(int end) {
    for (var second = 0; second <= end; second += 3) {
      slowStart.moveBegan(at(second));
    }
  }

  @Test
  @DisplayName("a rebalancing begins with one move, and a pause follows each move or transfer")
  void oneStepAtATime() {
    assertThat(slowStart.allowedMoves(at(0))).isEqualTo(1);
    slowStart.moveBegan(at(0));
    assertThat(slowStart.allowedMoves(at(1.5))).isZero();
    assertThat(slowStart.allowedTransfers(at(1.5))).isZero();

    assertThat(slowStart.allowedTransfers(at(2))).isEqualTo(1);
    slowStart.transferBegan(at(2));
    assertThat(slowStart.allowedMoves(at(3.5))).isZero();
    assertThat(slowStart.allowedMoves(at(4))).isEqualTo(1);
  }

  @Test
  @DisplayName("the pauses shrink, and moves are not limited after the slow start")
  void speedsUp() {
    moveEveryThreeSecondsUntil(27);
    assertThat(slowStart.allowedMoves(at(27.1))).isZero();
    assertThat(slowStart.allowedMoves(at(27.2))).isEqualTo(1);
    assertThat(slowStart.allowedMoves(at(30))).isEqualTo(UNLIMITED);
    assertThat(slowStart.allowedTransfers(at(30))).isEqualTo(UNLIMITED);
  }

  @Test
  @DisplayName("a later rebalancing starts slowly again")
  void startsAgain() {
    moveEveryThreeSecondsUntil(33);
    assertThat(slowStart.allowedMoves(at(42))).isEqualTo(UNLIMITED);
    assertThat(slowStart.allowedMoves(at(43))).isEqualTo(1);
    slowStart.moveBegan(at(43));
    assertThat(slowStart.allowedMoves(at(44.5))).isZero();
  }

  @Test
  @DisplayName("a long move keeps a rebalancing from ending, and leadership transfers do not")
  void endsWithTheMoves() {
    slowStart.moveBegan(at(0));
    for (var second = 1; second <= 40; second++) {
      slowStart.moveContinues(at(second));
    }
    assertThat(slowStart.allowedMoves(at(41))).isEqualTo(UNLIMITED);
    slowStart.transferBegan(at(49));
    assertThat(slowStart.allowedMoves(at(50))).isEqualTo(1);
  }

  @Test
  @DisplayName("leadership transfers are not paced while no replicas move")
  void transfersAlone() {
    slowStart.transferBegan(at(0));
    assertThat(slowStart.allowedTransfers(at(0))).isEqualTo(UNLIMITED);
  }

  @Test
  @DisplayName("a slow start with a duration of zero does not limit moves")
  void off() {
    var off = new SlowStart(Duration.ZERO);
    assertThat(off.allowedMoves(at(0))).isEqualTo(UNLIMITED);
    off.moveBegan(at(0));
    assertThat(off.allowedMoves(at(0))).isEqualTo(UNLIMITED);
    assertThat(off.allowedTransfers(at(0))).isEqualTo(UNLIMITED);
  }
}
