package io.pekkoraft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.demo.Outage.State;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OutageTest {
  private static final Outage BEGUN = Outage.of(Set.of("a", "b", "c"));

  private static Duration millis(long millis) {
    return Duration.ofMillis(millis);
  }

  @Test
  @DisplayName("an outage lasts until the last show has accepted a write, in any order")
  void lastsUntilTheLast() {
    var most = BEGUN.answered("b", millis(3)).answered("c", millis(420));
    assertThat(most.state()).isEqualTo(State.OUT);
    assertThat(most.duration(millis(900))).isEqualTo(millis(900));
    var over = most.answered("a", millis(410));
    assertThat(over.state()).isEqualTo(State.OVER);
    assertThat(over.duration(millis(5000))).isEqualTo(millis(420));
  }

  @Test
  @DisplayName("only the first answer of each show and the failures before that answer count")
  void firstAnswers() {
    var outage =
        BEGUN
            .failed("a")
            .failed("a")
            .answered("a", millis(100))
            .failed("a")
            .answered("a", millis(700))
            .answered("b", millis(1))
            .answered("c", millis(2));
    assertThat(outage.failed()).isEqualTo(2);
    assertThat(outage.duration(millis(1000))).isEqualTo(millis(100));
    assertThat(outage.failed("c").failed()).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "an outage whose measurement was stopped is unfinished, and lasted at least until then")
  void givenUp() {
    var outage = BEGUN.answered("a", millis(10)).givenUp(millis(2000));
    assertThat(outage.state()).isEqualTo(State.UNFINISHED);
    assertThat(outage.duration(millis(9000))).isEqualTo(millis(2000));
    assertThat(outage.answered("b", millis(9000))).isEqualTo(outage);
    var over = Outage.of(Set.of("a")).answered("a", millis(5));
    assertThat(over.givenUp(millis(9))).isEqualTo(over);
  }
}
