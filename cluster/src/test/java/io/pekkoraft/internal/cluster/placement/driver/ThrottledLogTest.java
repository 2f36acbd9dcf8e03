package io.pekkoraft.internal.cluster.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.driver.ThrottledLog.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class ThrottledLogTest {
  private final List<String> logged = new ArrayList<>();
  private final ThrottledLog throttledLog =
      new ThrottledLog(
          Duration.ofSeconds(1), (level, message) -> logged.add(level + " " + message));

  private void repeatEachSecond(int count, Runnable action) {
    for (var i = 0; i < count; i++) {
      throttledLog.tick();
      action.run();
    }
  }

  @Test
  @DisplayName(
      "a new message is logged at once and repeated once a minute, independently of other topics")
  void repeats() {
    repeatEachSecond(
        125,
        () -> {
          throttledLog.log(Topic.DATA_DIR_STATE, Level.INFO, "waiting");
          throttledLog.log(Topic.NOT_JOINED, Level.ERROR, "not up");
        });
    assertThat(logged)
        .containsExactly(
            "INFO waiting",
            "ERROR not up",
            "INFO waiting",
            "ERROR not up",
            "INFO waiting",
            "ERROR not up");
  }

  @Test
  @DisplayName("a message that differs from the last message of its topic is logged at once")
  void changedMessage() {
    throttledLog.log(Topic.DATA_DIR_STATE, Level.INFO, "waiting");

    throttledLog.log(Topic.DATA_DIR_STATE, Level.ERROR, "refused");

    assertThat(logged).endsWith("ERROR refused");
  }

  @Test
  @DisplayName(
      "a warning is logged when its condition has lasted 30 s without a break, then once a minute")
  void delayed() {
    repeatEachSecond(29, () -> throttledLog.warnIfLasting(Topic.NOT_JOINED, Optional.of("not up")));
    repeatEachSecond(1, () -> throttledLog.warnIfLasting(Topic.NOT_JOINED, Optional.empty()));
    repeatEachSecond(29, () -> throttledLog.warnIfLasting(Topic.NOT_JOINED, Optional.of("not up")));
    assertThat(logged).isEmpty();
    repeatEachSecond(31, () -> throttledLog.warnIfLasting(Topic.NOT_JOINED, Optional.of("not up")));
    assertThat(logged).containsExactly("WARN not up");
    repeatEachSecond(50, () -> throttledLog.warnIfLasting(Topic.NOT_JOINED, Optional.of("not up")));
    assertThat(logged).containsExactly("WARN not up", "WARN not up");
  }
}
