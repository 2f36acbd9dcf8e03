package io.pekkoraft.tool.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EventHistoryTest {
  @Test
  @DisplayName(
      "a page that reconnects gets the events that it has missed, and is told how many of them are"
          + " no longer kept")
  void replaysMissedEvents() {
    var history = new EventHistory("run", 3);
    for (var i = 1; i <= 5; i++) {
      history.add("event " + i);
    }
    assertThat(data(history.since(Optional.of("run-4")))).containsExactly("event 5");
    assertThat(history.since(Optional.of("run-4")).missed()).isZero();
    assertThat(data(history.since(Optional.of("run-5")))).isEmpty();
    assertThat(data(history.since(Optional.of("run-1"))))
        .containsExactly("event 3", "event 4", "event 5");
    assertThat(history.since(Optional.of("run-1")).missed()).isEqualTo(1);
  }

  @ParameterizedTest
  @DisplayName("without a known event id, a page gets all kept events, and none counts as missed")
  @ValueSource(strings = {"other-4", "run-x", "", "run-", "run-99", "run--1"})
  void unknownId(String id) {
    var history = new EventHistory("run", 3);
    history.add("event");
    var replay = history.since(Optional.of(id));
    assertThat(replay.missed()).isZero();
    assertThat(data(replay)).containsExactly("event");
    assertThat(data(history.since(Optional.empty()))).containsExactly("event");
  }

  private static List<String> data(EventHistory.Replay replay) {
    return replay.events().stream().map(ServerSentEvent::getData).toList();
  }
}
