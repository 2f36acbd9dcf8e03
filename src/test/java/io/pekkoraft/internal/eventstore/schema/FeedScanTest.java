package io.pekkoraft.internal.eventstore.schema;

import static io.pekkoraft.internal.eventstore.TestEvents.append;
import static io.pekkoraft.internal.eventstore.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.Feed.Kind;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.FeedPosition;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class FeedScanTest {
  private final InMemoryEventGroup store = new InMemoryEventGroup(1 << 20, () -> 1);

  private List<List<Long>> pagesOf(Feed feed) {
    var first = new Fetch(0, feed, FeedPosition.START, 1, Long.MAX_VALUE, false);
    return Stream.iterate(
            store.execute(first),
            Objects::nonNull,
            page -> page.isAtEnd() ? null : store.execute(first.after(page)))
        .map(page -> page.entries().stream().map(FeedPage.Entry::number).toList())
        .toList();
  }

  @Test
  @DisplayName(
      "deleted events are hidden before their keys are swept, and the reader gets past them")
  void unswept() {

    store.execute(append("A|1", 1, 2000));
    var change = new MutationBuilder(2000, 1, 1 << 20);
    RequestRules.decide(new DeleteEvents("A|1", 1999), store).decision().applyTo(change);
    change.finish().forEach(store::write);

    assertThat(pagesOf(new Feed(Kind.EVENTS_BY_TAG, "a"))).containsOnly(List.of(), List.of(2000L));
  }

  @Test
  @DisplayName("a large entry has a page of its own")
  void large() {

    store.execute(new SaveState("A|1", state(1, 1, 10)));
    store.execute(new SaveState("A|2", state(2, 1, 1 << 20)));
    store.execute(new SaveState("A|3", state(3, 1, 10)));

    assertThat(pagesOf(new Feed(Kind.STATES_BY_TAG, "t")))
        .containsExactly(List.of(1L), List.of(2L), List.of(3L));
  }

  @Test
  @DisplayName("a position beyond the end, or of another history, is refused")
  void foreignPosition() {
    store.execute(append("A|1", 1, 3));
    store.write(Timelines.begin(2, 7));
    Function<FeedPosition, FeedPage> after =
        seen ->
            store.execute(
                new Fetch(
                    0,
                    new Feed(Kind.EVENTS_BY_TAG, "a"),
                    seen,
                    seen.offset() + 1,
                    Long.MAX_VALUE,
                    false));

    assertThat(after.apply(new FeedPosition(2, 7)).entries()).hasSize(1);
    assertThatThrownBy(() -> after.apply(new FeedPosition(2, 8)))
        .hasMessageContaining("another history");
    assertThatThrownBy(() -> after.apply(new FeedPosition(4, 7))).hasMessageContaining("ends at 3");
  }
}
