package io.pekkoraft.internal.plugin.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.FeedPage.Entry;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.writer.ScriptedStore;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RecentWritesTest {
  private static final Duration HOUR = Duration.ofHours(1);

  private final ScriptedStore store = new ScriptedStore(3);

  private Optional<String> writtenWithin(Duration time) {
    return new RecentWrites(store, store.clock(), Duration.ZERO)
        .anyOf("A", time)
        .toCompletableFuture()
        .join()
        .map(Entry::persistenceId);
  }

  @Test
  @DisplayName("an event in any group counts until the time has passed, and only for its type")
  void events() {
    var id = TestEvents.idInGroup("A", 2, 3);
    store.write(TestEvents.append(id, 1, 1));
    store.pass(Duration.ofMinutes(59));
    store.write(TestEvents.append("AB|1", 1, 1));
    assertThat(writtenWithin(HOUR)).contains(id);

    store.pass(Duration.ofMinutes(2));
    assertThat(writtenWithin(HOUR)).isEmpty();
    assertThat(writtenWithin(Duration.ofSeconds(Long.MAX_VALUE))).contains(id);
  }

  @Test
  @DisplayName("a durable state counts, also one that exceeds a page, but its deletion does not")
  void states() {
    store.write(new SaveState("A|1", TestEvents.state(1, 1, 300_000)));
    assertThat(writtenWithin(HOUR)).contains("A|1");

    store.write(new DeleteEntity("A|1", 0));
    assertThat(writtenWithin(HOUR)).isEmpty();
  }
}
