package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.recover;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Recover;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class MissingDataTest {
  private static final String ID = "A|1";
  private static final Keys KEYS = new Keys(ID);
  private static final List<Long> NUMBERS = List.of(3L, 4L, 5L, 8L, 9L, 12L);

  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1);

  private void appendWithGaps() {
    for (var number : NUMBERS) {
      store.execute(new Append(ID, Append.ANY, append(ID, number, number).events()));
    }
  }

  private void lose(byte[] key) {
    store.write(Mutations.builder().delete(key).build());
  }

  private List<Long> replay(long from, long to, long pageSize) {
    var numbers = new ArrayList<Long>();
    EventPage page;
    do {
      page = store.execute(new Replay(ID, from, to, pageSize));
      page.events().forEach(event -> numbers.add(event.sequenceNr()));
      from = page.hasMore() ? page.nextSequenceNr() : from;
    } while (page.hasMore());
    return numbers;
  }

  private static void assertMissing(String subject, ThrowingCallable read) {
    assertThatThrownBy(read)
        .isInstanceOf(CommandRefused.class)
        .hasMessageContainingAll(subject, "was stored and not deleted", "failures.md");
  }

  @Test
  @DisplayName("unused and deleted sequence numbers are no loss, in any range and page size")
  void gaps() {
    appendWithGaps();
    for (var deleted : LongStream.rangeClosed(0, 12).toArray()) {
      store.execute(new DeleteEvents(ID, deleted));
      for (var from : LongStream.rangeClosed(0, 13).toArray()) {
        for (var to : LongStream.rangeClosed(from, 13).toArray()) {
          assertThat(replay(from, to, 1))
              .isEqualTo(replay(from, to, 99))
              .isEqualTo(
                  NUMBERS.stream().filter(it -> it > deleted && it >= from && it <= to).toList());
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {3, 4, 5, 8, 9, 12})
  @DisplayName("each read whose range has a missing event fails")
  void missingEvent(long lost) {
    appendWithGaps();
    lose(KEYS.event(lost));

    var subject = "Event " + lost + " of " + ID;
    for (var from : LongStream.rangeClosed(0, lost).toArray()) {
      for (var to : LongStream.rangeClosed(lost, 13).toArray()) {
        assertMissing(subject, () -> replay(from, to, 1));
        assertMissing(subject, () -> replay(from, to, 99));
      }
    }
    assertMissing(subject, () -> store.execute(recover(ID)));
    assertMissing(subject, () -> store.execute(new Recover(ID, SnapshotCriteria.ALL)));
    assertMissing(subject, () -> TestEvents.entries(store, new Feed(Feed.Kind.EVENTS_BY_ID, ID)));
    assertMissing(
        subject, () -> TestEvents.entries(store, new Feed(Feed.Kind.EVENTS_BY_TYPE, "A")));
  }

  @Test
  @DisplayName("a feed passes a missing event once it is deleted")
  void deletedAfterLoss() {
    store.execute(append(ID, 1, 3));
    lose(KEYS.event(2));
    store.execute(new DeleteEvents(ID, 2));

    assertThat(TestEvents.entries(store, new Feed(Feed.Kind.EVENTS_BY_TYPE, "A"))).hasSize(1);
  }

  @Test
  @DisplayName("a recovery needs all events after its snapshot, and none before")
  void afterSnapshot() {
    store.execute(append(ID, 1, 5));
    store.execute(new SaveSnapshot(ID, snapshot(2, 10)));
    lose(KEYS.event(2));
    assertThat(store.execute(recover(ID)).page().events()).hasSize(3);

    lose(KEYS.event(5));
    assertMissing("Event 5", () -> store.execute(recover(ID)));
    lose(KEYS.event(3));
    assertMissing("Event 3", () -> store.execute(recover(ID)));
  }

  @Test
  @DisplayName(
      "a missing durable state is neither loaded nor replaced, but its entity can be deleted")
  void missingState() {
    store.execute(new SaveState(ID, state(1, 1, 10)));
    lose(KEYS.state());

    assertMissing("Revision 1", () -> store.execute(new LoadState(ID)));
    assertMissing("Revision 1", () -> store.execute(new SaveState(ID, state(1, 2, 10))));
    store.execute(new DeleteEntity(ID, 0));
    assertThat(store.execute(new LoadState(ID)).orElseThrow().payload()).isEmpty();
  }

  @Test
  @DisplayName("an id whose head is missing does not pass for a new one")
  void missingHead() {
    store.execute(append(ID, 1, 3));
    lose(KEYS.head());
    store.execute(new SaveState("A|2", state(1, 1, 10)));
    lose(new Keys("A|2").head());

    assertMissing(ID, () -> store.execute(recover(ID)));
    assertMissing(ID, () -> store.execute(append(ID, 1, 1)));
    assertMissing("A|2", () -> store.execute(new LoadState("A|2")));
  }
}
