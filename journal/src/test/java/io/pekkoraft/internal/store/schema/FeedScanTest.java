package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class FeedScanTest {
  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1);

  private List<List<Long>> pagesOf(Feed feed) {
    return TestEvents.pages(store, feed).stream()
        .map(page -> page.entries().stream().map(FeedPage.Entry::number).toList())
        .toList();
  }

  @Test
  @DisplayName(
      "deleted events are hidden before their keys are swept, and the reader gets past them in few"
          + " pages")
  void unswept() {

    store.execute(append("A|1", 1, 40_000));
    var change = new MutationBuilder(0, 0, 1, 1 << 20);
    TestEvents.decide(new DeleteEvents("A|1", 39_999), store).decision().applyTo(change);
    change.finish().forEach(store::write);

    assertThat(pagesOf(new Feed(Kind.EVENTS_BY_TAG, "a")))
        .containsExactly(List.of(), List.of(), List.of(40_000L));
  }

  @Test
  @DisplayName("the events of a large write are hidden until its last step")
  void unfinished() {
    store.execute(append("A|1", 1, 1));
    var change =
        new MutationBuilder(WriterHandover.lastOffset(store), 0, 1, TestEvents.MAX_BATCH_BYTES);
    TestEvents.decide(append("A|1", 2, 3000), store).decision().applyTo(change);
    var batch = Mutations.builder().addAll(change.finish().get(0));
    WriterHandover.putLastOffset(batch, change.lastOffset());
    store.write(batch.build());

    assertThat(pagesOf(new Feed(Kind.EVENTS_BY_TAG, "a"))).containsExactly(List.of(1L));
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
    var feed = new Feed(Kind.EVENTS_BY_TAG, "a");
    var offsets = TestEvents.entries(store, feed).stream().map(FeedPage.Entry::offset).toList();
    store.write(OffsetGaps.step(offsets.get(0), offsets.get(1)));
    Function<Long, FeedPage> after =
        seen ->
            store.execute(new Fetch(0, feed, SequenceRange.ALL, seen, seen, Long.MAX_VALUE, 9999));

    assertThat(after.apply(7L).entries()).as("after an imported offset").hasSize(3);
    assertThat(after.apply(offsets.get(0)).entries()).hasSize(2);
    assertThat(after.apply(offsets.get(2)).entries()).isEmpty();
    assertThatThrownBy(() -> after.apply(offsets.get(1))).hasMessageContaining("another history");
    assertThatThrownBy(() -> after.apply(offsets.get(2) + 1))
        .hasMessageContaining("another history");
  }

  @Test
  @DisplayName("the feed of all events merges the types of its namespace, over several pages")
  void allEvents() {
    var expected = new ArrayList<String>();
    for (var number = 1; number <= 300; number++) {
      for (var id : List.of("Long|1", "untyped", "B|1", "A|1")) {
        store.execute(append(id, number, number));
        expected.add(id + number);
      }
    }
    store.execute(append("@other:A|1", 1, 1));

    assertThat(TestEvents.entries(store, new Feed(Kind.ALL_EVENTS, "")))
        .map(entry -> entry.persistenceId() + entry.number())
        .isEqualTo(expected);
  }
}
