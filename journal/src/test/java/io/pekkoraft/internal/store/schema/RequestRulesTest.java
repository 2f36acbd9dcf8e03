package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.TestEvents.MAX_BATCH_BYTES;
import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.keyKinds;
import static io.pekkoraft.internal.store.TestEvents.recover;
import static io.pekkoraft.internal.store.TestEvents.replay;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.ViewState.Indexes;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.ListNamespaces;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class RequestRulesTest {
  private static final String ID = "Cart|1";

  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, MAX_BATCH_BYTES, () -> 42);

  private void appendThousands() {
    for (var from = 1; from < 3000; from += 100) {
      store.execute(append(ID, from, from + 99));
    }
  }

  private void assertRefused(EventRequest<?> request, Class<?> type, String message) {
    var before = dump();
    assertThatThrownBy(() -> store.execute(request))
        .isInstanceOf(type)
        .hasMessageContaining(message);
    assertThat(dump()).isEqualTo(before);
  }

  private List<String> dump() {
    var lines = new ArrayList<String>();
    var hex = HexFormat.of();
    store.scan(
        new byte[0],
        new byte[] {-1},
        (key, value) -> lines.add(hex.formatHex(key) + " " + hex.formatHex(value)));
    return lines;
  }

  @Test
  @DisplayName("each namespace of the application is listed once, also among ids that begin with @")
  void namespaces() {
    for (var id = 0; id < 300; id++) {
      for (var prefix : List.of("Cart|", "@a", "@:@x:", "@b:", "@b-2:", "@bb:", "@b:@y:")) {
        store.execute(append(prefix + id, 1, 1));
      }
    }
    store.execute(append("@only:@a1", 1, 1)); // It follows @a1 in the same slice.
    store.execute(append("@pekko-raft-migration:b", 1, 1));

    assertThat(store.execute(new ListNamespaces(0, 1023)))
        .containsExactly("b", "b-2", "bb", "only");
  }

  @Test
  @DisplayName(
      "an event is read back with all its fields, and with the writer's time if it had none")
  void fields() {
    store.execute(new Append(ID, 0, List.of(event(1, "w", 5), event(2, "w", 0).withTimestamp(0))));
    store.execute(append(ID + "0", 1, 1));

    assertThat(store.execute(replay(ID, 0)).events())
        .containsExactly(event(1, "w", 5), event(2, "w", 0).withTimestamp(42));
  }

  @Test
  @DisplayName("the keys and records on disk do not change")
  void format() {
    store.execute(append("A|1", 1, 1));
    store.execute(new SaveSnapshot("A|1", snapshot(1, 2)));
    store.execute(new SaveState("A|1", state(1, 9, 2)));

    assertThat(dump())
        .containsExactly(
            "430001740020000000003cdb 03417c3101",
            "440001410020000000003cdb 03417c3101",
            "450001410020000000001cdb 03417c3101",
            "4900000020000000001cdb 03417c3101",
            "540001610020000000001cdb 03417c3101",
            "540001620020000000001cdb 03417c3101",
            "640336417c31 dbf980808080801001070901740121014d023972000000",
            "6503360003417c310000000000000001"
                + " dbb98080808080100107017721014d0239720276320121014d01730201610162",
            "680336417c31 01000000dbb9808080808010010101",
            "6e dbf9808080808010",
            "7303360003417c31fffffffffffffffe 6521014d02397200000000");
  }

  @Test
  @DisplayName("an append may leave a gap or repeat itself, but a second writer is refused")
  void sequenceNumbers() {
    var afterGap = new Append(ID, Append.ANY, List.of(event(3, "w", 2).withTimestamp(0)));
    store.execute(afterGap);
    store.execute(afterGap);

    assertThat(store.execute(replay(ID, 1)).events()).hasSize(1);
    assertRefused(
        new Append(ID, Append.ANY, List.of(event(3, "other", 2))),
        SequenceConflict.class,
        "Another writer");
    assertRefused(
        new Append(ID, Append.ANY, List.of(event(2, "w", 2))),
        SequenceConflict.class,
        "already at");
    assertRefused(
        new Append(ID, 2, List.of(event(3, "other", 2))), SequenceConflict.class, "already at");
    assertRefused(append(ID, 5, 5), SequenceConflict.class, "3, not 4");
  }

  @Test
  @DisplayName("a write that is too large or has a bad id changes nothing")
  void limits() {
    store.execute(append(ID, 1, 1));

    assertRefused(
        new Append(ID, 1, List.of(event(2, "w", 1), event(3, "w", SizeLimit.EVENTS.bytes() - 1))),
        CommandRefused.class,
        "at most 32 MiB");
    var metadata = Optional.of(TestEvents.payload(MAX_BATCH_BYTES));
    assertRefused(
        new Append(
            ID,
            1,
            List.of(new EventRecord(2, 0, "w", TestEvents.payload(1), "", metadata, Set.of()))),
        CommandRefused.class,
        "max-command-size");
    assertRefused(
        new SaveSnapshot(ID, snapshot(1, SizeLimit.SNAPSHOT.bytes() + 1)),
        CommandRefused.class,
        "at most");
    assertRefused(
        append("x".repeat(Keys.MAX_NAME_BYTES + 1), 1, 1), CommandRefused.class, "at most");
    assertRefused(append("Cart|\ud800", 1, 1), CommandRefused.class, "surrogate");
  }

  @Test
  @DisplayName("the pages of a replay hold each event once, within the bounds")
  void pages() {
    appendThousands();

    var first = store.execute(recover(ID)).page();
    var second = store.execute(replay(ID, first.nextSequenceNr()));

    assertThat(first.hasMore()).isTrue();
    assertThat(second.hasMore()).isFalse();
    assertThat(Stream.concat(first.events().stream(), second.events().stream()).toList())
        .isEqualTo(append(ID, 1, 3000).events());
    assertThat(store.execute(new Replay(ID, 5, 6, 9)).events())
        .isEqualTo(append(ID, 5, 6).events());
    assertThat(store.execute(new Replay(ID, 5, 9, 2)).events())
        .isEqualTo(append(ID, 5, 6).events());
  }

  @Test
  @DisplayName("a replay of any range, short or long, skips gaps and stops at its limit")
  void replaysEachRange() {
    var stored = List.of(1L, 2L, 4L, 5L);
    store.execute(append(ID, 1, 2));
    store.execute(new Append(ID, Append.ANY, append(ID, 4, 5).events()));

    for (var from = 1; from <= 6; from++) {
      for (var to = from; to <= 6; to++) {
        var inRange = LongStream.rangeClosed(from, to).boxed().filter(stored::contains).toList();
        for (var max = 1; max <= 3; max++) {
          var page = store.execute(new Replay(ID, from, to, max));
          assertThat(page.events())
              .extracting(event -> event.sequenceNr())
              .isEqualTo(inRange.stream().limit(max).toList());
          assertThat(page.hasMore()).isEqualTo(inRange.size() > max);
        }
      }
    }
  }

  @Test
  @DisplayName("a head rules out snapshots until one is saved")
  void headKnowsOfSnapshots() {
    store.execute(append(ID, 1, 1));
    assertThat(EntityHead.read(store, ID).mayHaveSnapshots()).isFalse();
    store.execute(new SaveSnapshot(ID, snapshot(1, 10)));
    store.execute(append(ID, 2, 2));
    assertThat(EntityHead.read(store, ID).mayHaveSnapshots()).isTrue();
  }

  @Test
  @DisplayName("a load begins at the newest selected snapshot, which may be larger than a batch")
  void snapshots() {
    store.execute(append(ID, 1, 3));
    store.execute(new SaveSnapshot(ID, snapshot(1, 10)));
    store.execute(new SaveSnapshot(ID, snapshot(2, SizeLimit.SNAPSHOT.bytes())));

    var loaded = store.execute(recover(ID));
    assertThat(loaded.snapshot()).contains(snapshot(2, SizeLimit.SNAPSHOT.bytes()));
    assertThat(loaded.page().events()).isEqualTo(append(ID, 3, 3).events());
    assertThat(store.execute(new LoadSnapshot(ID, new SnapshotCriteria(0, 9, 0, 101))))
        .contains(snapshot(1, 10));
    assertThat(store.execute(new LoadSnapshot(ID, SnapshotCriteria.upTo(-1)))).isEmpty();
    assertThat(TestEvents.decideSome(List.of(recover(ID), recover(ID)), store)).hasSize(1);

    store.execute(new SaveSnapshot(ID, snapshot(2, 10)));
    assertThat(keyKinds(store)).doesNotContain("p");
  }

  @Test
  @DisplayName("deleting events and snapshots removes their keys, and keeps the highest number")
  void retention() {
    appendThousands();
    LongStream.rangeClosed(1, 3000)
        .forEach(number ->
            store.execute(new SaveSnapshot(ID, snapshot(number, number == 5 ? 100_000 : 1))));

    store.execute(new DeleteEvents(ID, 2999));
    store.execute(new DeleteSnapshots(ID, SnapshotCriteria.upTo(2999)));
    // The deletion marks are for the two tags, the type, and all events. They name no id.
    assertThat(keyKinds(store)).isEqualTo("EITTXXXXehnsxxxx");

    store.execute(new DeleteEvents(ID, Long.MAX_VALUE));
    store.execute(append(ID, 3001, 3001));
    var offset = TestEvents.entries(store, new Feed(Feed.Kind.EVENTS_BY_TAG, "a")).get(0).offset();
    assertThat(store.execute(replay(ID, 1)))
        .isEqualTo(
            new EventPage(append(ID, 3001, 3001).events(), List.of(offset), false, 3001, 3000, 0));
  }

  @Test
  @DisplayName(
      "a deleted entity leaves only a tombstone, which refuses the writers of the old state")
  void deleteEntity() {
    appendThousands();
    store.execute(new SaveSnapshot(ID, snapshot(3000, 100_000)));
    assertRefused(new DeleteEntity(ID, 2999), SequenceConflict.class, "not 2999");

    assertThat(store.execute(new DeleteEntity(ID, 3000))).isEqualTo(3001);

    assertThat(keyKinds(store)).isEqualTo("QQQQXXXXhnxxxx");
    assertRefused(
        new Append(ID, Append.ANY, List.of(event(3001, "w", 2))),
        SequenceConflict.class,
        "deleted");
    assertRefused(new SaveSnapshot(ID, snapshot(3000, 1)), SequenceConflict.class, "deleted");
    assertThat(store.execute(new Describe(ID)).exists()).isFalse();
  }

  @Test
  @DisplayName("an unreadable record fails only its own request")
  void unreadable() {
    store.write(Mutations.builder().put(new Keys(ID).head(), new byte[1]).build());

    assertThat(TestEvents.decideSome(List.of(recover(ID), recover("Cart|2")), store)).hasSize(2);
    assertRefused(recover(ID), CommandFailed.class, "can't read");
  }

  @Test
  @DisplayName("a purged entity leaves no key, not even a deletion mark")
  void purge() {
    appendThousands();
    store.execute(new SaveSnapshot(ID, snapshot(9999, 100_000)));
    store.execute(new SaveState(ID, state(1, 1, 100_000)));

    assertThat(store.execute(new Purge(ID))).isFalse();
    assertThat(Stream.generate(() -> store.execute(new Purge(ID))).limit(100)).contains(true);

    assertThat(keyKinds(store)).isEqualTo("n");
  }

  @Test
  @DisplayName("a durable state keeps one revision, which survives its deletion")
  void states() {
    store.execute(new SaveState(ID, state(1, 1, 100_000)));
    store.execute(new SaveState(ID, state(2, 2, 5)));
    store.execute(new SaveState(ID, state(2, 2, 5)));
    assertRefused(new SaveState(ID, state(2, 3, 5)), SequenceConflict.class, "Another writer");
    assertRefused(new SaveState(ID, state(4, 3, 5)), SequenceConflict.class, "does not follow");
    assertThat(store.execute(new LoadState(ID))).contains(state(2, 2, 5));

    store.execute(new DeleteState(ID, 3, 8));
    assertThat(store.execute(new LoadState(ID)))
        .contains(new StateRecord(3, 42, 8, Optional.empty(), "t"));

    assertRefused(
        new SaveState(ID, state(3, 1L << 32, 5)), SequenceConflict.class, "Another writer");
    store.execute(new SaveState(ID, state(3, 9, 5)));
    store.execute(new SaveState(ID, state(4, 4, 100_000)));
    store.execute(new DeleteEntity(ID, 0));
    assertRefused(new SaveState(ID, state(5, 5, 5)), SequenceConflict.class, "deleted");
    assertThat(keyKinds(store)).isEqualTo("CDdhn");
  }

  @Test
  @DisplayName("no event, snapshot or durable state is stored behind a hole")
  void holes() {
    var first = new Append(ID, 0, append(ID, 1, 3).events());
    store.execute(first);
    store.execute(first);

    assertRefused(new Append(ID, 5, append(ID, 6, 6).events()), SequenceConflict.class, "3, not 5");
    assertRefused(new SaveSnapshot(ID, snapshot(5, 1), 5, 0), SequenceConflict.class, "3, not 5");
    assertRefused(new SaveState(ID, state(6, 7, 1)), SequenceConflict.class, "does not follow");
    assertRefused(new DeleteState(ID, 6, 7), SequenceConflict.class, "does not follow");
    store.execute(new SaveState(ID, state(6, StateRecord.MIGRATION_WRITE_ID, 1)));
  }

  @Test
  @DisplayName("no request for an entity reaches the id of a projection")
  void reservedId() {
    var id = ProjectionIds.idOf("a|b");
    store.write(Mutations.builder().put(new Keys(id).sweepMark(), new byte[1]).build());

    List.<EventRequest<?>>of(
            new Purge(id), new DeleteEntity(id, 0), new Describe(id), append(id, 1, 1))
        .forEach(request -> assertRefused(request, SequenceConflict.class, "not an entity"));
  }

  @Test
  @DisplayName("the position of a backfill keeps no key of a deleted row, and passes no other row")
  void backfillForgetsDeletedKeys() {
    List.of("a", "b", "c", "d", "e")
        .forEach(key -> store.execute(TestRows.commit("v", TestRows.put(key, ""))));
    store.execute(TestRows.register("v", List.of("new")));
    store.execute(TestRows.commit("v", TestRows.delete("b")));

    store.execute(
        new Backfill(
            "v",
            0,
            indexes().changedAt(),
            List.of(),
            Optional.of(TestRows.utf8(TestRows.key("b")))));
    assertThat(indexes().backfillFrom()).contains(TestRows.utf8(TestRows.key("c")));

    store.execute(TestRows.commit("v", TestRows.delete("c"), TestRows.delete("d")));
    assertThat(indexes().backfillFrom()).contains(TestRows.utf8(TestRows.key("e")));

    store.execute(TestRows.commit("v", TestRows.delete("e")));
    assertThat(indexes().backfillFrom().orElseThrow().toArray()).containsExactly(0xff);
  }

  private Indexes indexes() {
    return store
        .execute(new ReadProjection("v", Optional.empty(), false))
        .view()
        .orElseThrow()
        .indexes();
  }
}
