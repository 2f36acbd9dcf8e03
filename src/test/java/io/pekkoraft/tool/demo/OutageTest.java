package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.tool.demo.Outage.State;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OutageTest {
  private static final Outage THREE_SHOWS_WAITING = Outage.of(Set.of("a", "b", "c"));

  private static Duration millis(long millis) {
    return Duration.ofMillis(millis);
  }

  @Test
  @DisplayName(
      "an outage lasts until the last show has accepted a write, even if the writes are reported"
          + " out of order")
  void lastsUntilLastShowAcceptsWrite() {
    var oneShowWaiting =
        THREE_SHOWS_WAITING.writeAccepted("b", millis(3)).writeAccepted("c", millis(420));
    assertThat(oneShowWaiting.state()).isEqualTo(State.ONGOING);
    assertThat(oneShowWaiting.duration(millis(900))).isEqualTo(millis(900));
    var ended = oneShowWaiting.writeAccepted("a", millis(410));
    assertThat(ended.state()).isEqualTo(State.ENDED);
    assertThat(ended.duration(millis(5000))).isEqualTo(millis(420));
  }

  @Test
  @DisplayName(
      "only the first accepted write of each show, and the failed writes before it, are counted")
  void countsUntilFirstAcceptedWrite() {
    var outage =
        THREE_SHOWS_WAITING
            .writeFailed("a")
            .writeFailed("a")
            .writeAccepted("a", millis(100))
            .writeFailed("a")
            .writeAccepted("a", millis(700))
            .writeAccepted("b", millis(1))
            .writeAccepted("c", millis(2));
    assertThat(outage.failedWrites()).isEqualTo(2);
    assertThat(outage.duration(millis(1000))).isEqualTo(millis(100));
    assertThat(outage.writeFailed("c").failedWrites()).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "an outage whose measurement was stopped is unfinished, and lasted at least until then")
  void stoppedProbe() {
    var outage = THREE_SHOWS_WAITING.writeAccepted("a", millis(10)).probeStopped(millis(2000));
    assertThat(outage.state()).isEqualTo(State.UNFINISHED);
    assertThat(outage.duration(millis(9000))).isEqualTo(millis(2000));
    assertThat(outage.writeAccepted("b", millis(9000))).isEqualTo(outage);
  }

  @Test
  @DisplayName("stopping the measurement does not change an outage that has ended")
  void stopAfterEndChangesNothing() {
    var ended = Outage.of(Set.of("a")).writeAccepted("a", millis(5));
    assertThat(ended.probeStopped(millis(9))).isEqualTo(ended);
  }
}
