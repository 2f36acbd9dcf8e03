package io.pekkoraft.internal.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BusyPollingTest {
  private static final Duration MAX_POLL = Duration.ofNanos(500_000);

  private final BusyPolling polling = new BusyPolling(MAX_POLL);

  private void workAndWait(int times, long workMicros, long waitMicros) {
    for (var i = 0; i < times; i++) {
      polling.worked(TimeUnit.MICROSECONDS.toNanos(workMicros));
      polling.waited(TimeUnit.MICROSECONDS.toNanos(waitMicros));
    }
  }

  private static Duration setting(String value) {
    return TcpSettings.busyPoll(
        ConfigFactory.parseString("pekko-raft.node.tcp.busy-poll = " + value));
  }

  @Test
  @DisplayName("a loop that works more than a third of the time polls, up to the configured time")
  void busyLoopPolls() {
    workAndWait(1000, 110, 200);
    assertThat(polling.allowedNanos()).isEqualTo(MAX_POLL.toNanos());
  }

  @Test
  @DisplayName("a loop that works less than a third of the time does not poll")
  void lightlyLoadedLoopSleeps() {
    workAndWait(1000, 90, 200);
    assertThat(polling.allowedNanos()).isZero();
  }

  @Test
  @DisplayName(
      "a short burst of work after a pause, such as a round of heartbeats, starts no polling")
  void burstDoesNotStartPolling() {
    workAndWait(1, 0, 50_000);
    workAndWait(20, 100, 0);
    assertThat(polling.allowedNanos()).isZero();
  }

  @Test
  @DisplayName("only the recent past counts, however long the loop was busy or idle before")
  void forgetsThePast() {
    workAndWait(1, 60_000_000, 10_000);
    assertThat(polling.allowedNanos()).isZero();
    workAndWait(1, 0, 60_000_000);
    workAndWait(1, 6000, 0);
    assertThat(polling.allowedNanos()).isPositive();
  }

  @Test
  @DisplayName("polling pauses for 250 ms after another thread has used the core for a time slice")
  void pausesAfterLongYield() {
    workAndWait(100, 900, 100);
    polling.yielded(TimeUnit.MICROSECONDS.toNanos(900));
    assertThat(polling.allowedNanos()).isPositive();
    polling.yielded(TimeUnit.MILLISECONDS.toNanos(3));
    workAndWait(249, 900, 100);
    assertThat(polling.allowedNanos()).isZero();
    workAndWait(1, 900, 100);
    assertThat(polling.allowedNanos()).isPositive();
  }

  @Test
  @DisplayName("the setting is a duration or off")
  void readsSetting() {
    assertThat(setting("500us")).isEqualTo(MAX_POLL);
    assertThat(setting("off")).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"-1ms", "11ms"})
  @DisplayName("the error for a setting that is out of range names the setting and the range")
  void refusesSettingOutOfRange(String value) {
    assertThatThrownBy(() -> setting(value))
        .hasMessage(
            "pekko-raft.node.tcp.busy-poll = " + value + ": it must be from 0 to 10 ms, or off.");
  }
}
