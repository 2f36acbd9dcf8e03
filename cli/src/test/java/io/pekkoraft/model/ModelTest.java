package io.pekkoraft.model;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.model.Entity.Event;
import io.pekkoraft.model.Entity.Reply;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the {@link Model} itself, without a cluster. The model must accept every legal outcome,
 * even an outcome that is rare in a real run, and must reject all other outcomes.
 */
class ModelTest {
  private final Model model = Model.empty();
  private final History history = model.histories().get(0);

  private static Reply begin(History history, long serial) {
    return history.begin(List.of(new Event(serial, "secret", List.of(), "", "")));
  }

  private Map<Entity, Reply> current() {
    var replies = new HashMap<Entity, Reply>();
    model.histories().forEach(each -> replies.put(each.entity(), each.current()));
    return replies;
  }

  private static Instant laterInstant() throws Exception {
    return awaitValue(Interval::now, Interval.now()::isBefore);
  }

  @Test
  @DisplayName("a failed write may appear late, but then neither vanishes nor is replaced")
  void unknownOutcome() {
    var before = history.current();
    var first = begin(history, 1);
    history.observe(before);
    var second = begin(history, 2);
    history.observe(first);

    assertThatThrownBy(() -> history.observe(before)).isInstanceOf(AssertionError.class);
    assertThatThrownBy(() -> history.observe(second)).isInstanceOf(AssertionError.class);
  }

  @Test
  @DisplayName("a restore has the writes before one instant of its interval, and no others")
  void restore() throws Exception {
    var before = Interval.since(Interval.now());
    var none = current();
    for (var each : model.histories().subList(0, 2)) {
      laterInstant();
      each.observe(begin(each, 1));
    }
    var after = Interval.since(laterInstant());
    var during = Interval.since(before.begin());
    var onlySecond = current();
    onlySecond.put(history.entity(), none.get(history.entity()));

    assertThat(model.restored(during, none).ledgerEvents(event -> true)).isEmpty();
    assertThat(model.restored(during, current()).ledgerEvents(event -> true)).hasSize(2);
    assertThatThrownBy(() -> model.restored(before, current())).hasMessageContaining("begun after");
    assertThatThrownBy(() -> model.restored(after, none)).hasMessageContaining("lost");
    assertThatThrownBy(() -> model.restored(during, onlySecond))
        .hasMessageContaining("before the restored");
  }
}
