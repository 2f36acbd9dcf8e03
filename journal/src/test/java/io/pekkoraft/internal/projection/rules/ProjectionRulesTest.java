package io.pekkoraft.internal.projection.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.schema.FeedTopic;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.pekko.Done;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how the event store handles the requests of projections, including requests that arrive
 * twice, arrive late, or come from two competing runs (executions) of a projection instance.
 */
class ProjectionRulesTest {
  private static final String NAME = "sums";
  private static final Reservation NO_RESERVATION = new Reservation(0, 100, 0, 0);
  private static final Reservation ONLY_WRITER = new Reservation(7, 0, 0, 0);

  private long now = 1_000_000;
  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> now);

  @BeforeEach
  void register() {
    group.execute(new Register(NAME, 0, "a", Optional.of(List.of()), List.of()));
  }

  private static Optional<Payload> value(int number) {
    return Optional.of(new Payload(1, "", Bytes.wrap(new byte[] {(byte) number})));
  }

  private ProjectionState state() {
    return group.execute(new ReadProjection(NAME, Optional.empty(), false));
  }

  /** A commit of an instance that reads a row now, and replaces it. */
  private Commit prepare(String instance, String key, Reservation reservation) {
    var offset =
        state().offsets().stream()
            .filter(it -> it.key().equals(instance))
            .findFirst()
            .orElse(StoredOffset.initial(instance, false));
    var row = group.execute(new ReadRows(NAME, List.of(TestRows.key(key)))).rows().get(0);
    return new Commit(
        NAME,
        state().header().buildNumber(),
        List.of(offset.next(reservation.run(), value((int) offset.revision()))),
        Optional.of(
            new Transaction(
                Optional.of(instance),
                List.of(),
                List.of(RowRead.of(row)),
                List.of(new RowChange(row.key(), value(1), List.of())),
                reservation)));
  }

  private Commit prepare(String instance, String key) {
    return prepare(instance, key, NO_RESERVATION);
  }

  private <R> void expectNoChange(EventRequest<R> request, R result) {
    var before = group.lastBatch();
    assertThat(group.execute(request)).isEqualTo(result);
    assertThat(group.lastBatch()).isEqualTo(before);
  }

  @Test
  @DisplayName(
      "a repeated commit succeeds without an effect, and the same one of another run is refused")
  void repetition() {

    var commit = prepare("a", "row");
    var twin = prepare("a", "other", new Reservation(2, 0, 0, 0));
    group.execute(commit);

    expectNoChange(commit, Outcome.COMMITTED);
    expectNoChange(twin, Outcome.OFFSET_MOVED);
    group.execute(prepare("a", "row"));
    expectNoChange(commit, Outcome.OFFSET_MOVED);
  }

  @Test
  @DisplayName("a table lacks the events of a release without it, even if both start before any")
  void tableAddedBeforeFirstEvent() {
    var tables = List.of(new Table("", "text"), new Table("added", "text"));
    group.execute(
        new Register(NAME, 0, "b", Optional.of(List.of()), List.of(), Release.NONE, tables));

    commitWithTables("b", "", "added");
    assertThat(state().view().orElseThrow().tables()).noneMatch(Table::lacksEvents);
    commitWithTables("a", "");

    assertThat(state().view().orElseThrow().tables())
        .filteredOn(Table::lacksEvents)
        .extracting(Table::name)
        .containsExactly("added");
  }

  /** Commits an event for which the handler has changed nothing. */
  private void commitWithTables(String instance, String... tables) {
    var transaction =
        new Transaction(
            Optional.of(instance),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            NO_RESERVATION,
            0,
            List.of(tables));
    var offsets = prepare(instance, "row").offsets();
    assertThat(group.execute(new Commit(NAME, 0, offsets, Optional.of(transaction))))
        .isEqualTo(Outcome.COMMITTED);
  }

  @Test
  @DisplayName("a row that was read as absent, or with an older revision, is a conflict")
  void conflict() {

    for (var round = 0; round < 2; round++) {
      var late = prepare("b", "row");
      group.execute(prepare("a", "row"));
      expectNoChange(late, Outcome.CONFLICT);
    }
  }

  @Test
  @DisplayName("a run that was the only writer notices the commit of another run or of an operator")
  void secondWriter() {

    for (var other : List.of(new Reservation(8, 0, 0, 0), NO_RESERVATION)) {
      group.execute(prepare("a", "row", ONLY_WRITER));
      var late = prepare("a", "row", ONLY_WRITER);
      group.execute(prepare("b", "row", other));
      expectNoChange(late, Outcome.CONFLICT);
    }
  }

  @Test
  @DisplayName("the only writer keeps the numbers exact, and removes the entries of a former index")
  void onlyWriter() {

    group.execute(
        TestRows.commit(NAME, TestRows.put("a", "old", "i1"), TestRows.put("b", "old", "i2")));
    group.execute(prepare("a", "a", ONLY_WRITER));
    group.execute(prepare("a", "b", ONLY_WRITER));
    var basedOn = state().view().orElseThrow().indexes().changedAt();
    group.execute(new Backfill(NAME, 0, basedOn, List.of(), Optional.empty()));
    List.of("a", "c", "c").forEach(key -> group.execute(prepare("a", key, ONLY_WRITER)));

    var view = state().view().orElseThrow();
    assertThat(view.indexes().mayHaveEntries()).isFalse();
    assertThat(view.rows()).isEqualTo(3);
    assertThat(view.bytes())
        .isEqualTo(3L * new RowChange(TestRows.key("a"), value(1), List.of()).bytes());
  }

  @Test
  @DisplayName(
      "a reservation blocks younger transactions until its commit, or until the clock has moved"
          + " either way")
  void reservation() {

    var waiting = new Reservation(7, 50, 0, 1000);
    for (Runnable end :
        List.<Runnable>of(
            () -> group.execute(prepare("b", "row", waiting)),
            () -> now += 1000,
            () -> now -= 1000)) {
      var loser = prepare("b", "row", waiting);
      group.execute(prepare("a", "row"));
      assertThat(group.execute(loser)).isEqualTo(Outcome.CONFLICT);
      expectNoChange(prepare("a", "row"), Outcome.BLOCKED);

      end.run();

      assertThat(group.execute(prepare("a", "row"))).isEqualTo(Outcome.COMMITTED);
    }
  }

  @Test
  @DisplayName("the later order to pause or resume counts, and a late copy of an order does not")
  void pause() {

    var pauseAll = new SetPaused(NAME, Optional.empty(), true, 0);
    group.execute(pauseAll);
    group.execute(new SetPaused(NAME, Optional.of("a"), false, state().header().pause().at()));
    group.execute(pauseAll);

    assertThat(group.execute(prepare("a", "row"))).isEqualTo(Outcome.COMMITTED);
    expectNoChange(prepare("b", "row"), Outcome.INTERRUPTED);
  }

  @Test
  @DisplayName(
      "a rebuild removes all keys in several batches, shuts out older commits, and happens once")
  void rebuild() {

    var late = prepare("b", "row");
    IntStream.range(0, 200)
        .forEach(number -> group.execute(prepare("a", "x".repeat(500) + number)));

    group.execute(new Clear(NAME, 0, false));

    var kinds = new StringBuilder();
    group.scan(
        new byte[0], new byte[] {-1}, (key, value) -> !kinds.append((char) key[0]).isEmpty());
    assertThat(kinds).doesNotContain("w", "g");
    expectNoChange(late, Outcome.INTERRUPTED);
    expectNoChange(new Clear(NAME, 0, false), Done.done());
  }

  @Test
  @DisplayName("a projection can't gain or lose its view halfway")
  void viewOrNot() {

    group.execute(
        new Commit(
            "plain",
            0,
            List.of(StoredOffset.initial("a", false).next(1, value(1))),
            Optional.empty()));

    assertThatThrownBy(() -> group.execute(new Register(NAME, 0, "a", Optional.empty(), List.of())))
        .hasMessageContaining("without a view");
    assertThatThrownBy(
            () -> group.execute(new Register("plain", 0, "a", Optional.of(List.of()), List.of())))
        .hasMessageContaining("with a view");
  }

  @Test
  @DisplayName("an instance may change its query, but two tenants can't share it")
  void namespaces() {
    Function<String, Register> reading =
        tag ->
            new Register(
                "plain", 0, "a", Optional.empty(), List.of(new Feed(Kind.EVENTS_BY_TAG, tag)));
    group.execute(reading.apply("@one:carts"));
    group.execute(reading.apply("@one:orders"));

    assertThatThrownBy(() -> group.execute(reading.apply("@two:orders")))
        .hasMessageContaining("another namespace");
  }

  @Test
  @DisplayName("two tenants can't share a view, but each may have an offset under one name")
  void viewOfTwoTenants() {
    var ofOne = List.of(new Feed(Kind.EVENTS_BY_TAG, "carts"));
    var ofTwo = List.of(new Feed(Kind.EVENTS_BY_TAG, "@two:carts"));
    group.execute(new Register("plain", 0, "one", Optional.empty(), ofOne));
    group.execute(new Register("plain", 0, "two", Optional.empty(), ofTwo));
    group.execute(new Register("shared", 0, "one", Optional.of(List.of()), ofOne));

    assertThatThrownBy(
            () -> group.execute(new Register("shared", 0, "two", Optional.of(List.of()), ofTwo)))
        .hasMessageContainingAll("instance one", "another namespace");
  }

  @Test
  @DisplayName(
      "a view refuses a new key for events that it has had, by the same query or another kind")
  void overlap() {
    BiFunction<String, Feed, Register> reading =
        (key, feed) -> new Register(NAME, 0, key, Optional.of(List.of()), List.of(feed));
    var tag = new Feed(Kind.EVENTS_BY_TAG, "carts-0");
    group.execute(reading.apply("a", tag));
    group.execute(reading.apply("a", tag));
    group.execute(reading.apply("b", new Feed(Kind.EVENTS_BY_TAG, "carts-1")));

    for (var feed : List.of(tag, new Feed(Kind.EVENTS_BY_TYPE, "Cart", 0, 255))) {
      assertThatThrownBy(() -> group.execute(reading.apply("new", feed)))
          .hasMessageContaining("twice");
    }
  }

  @Test
  @DisplayName("a commit is in no list of ids, and wakes no query")
  void invisible() {

    var commit = prepare("a", "row");
    group.execute(commit);

    var topics = new ArrayList<FeedTopic>();
    FeedTopic.forEachOf(commit, topics::add);
    assertThat(topics).isEmpty();
    assertThat(group.execute(new EventRequest.ListIds(0, 1023, "", "", 9))).isEmpty();
  }

  @Test
  @DisplayName("only the feeds that had a deleted event know of a deletion")
  void deletions() {

    var events =
        LongStream.of(1, 2)
            .mapToObj(number ->
                new EventRecord(
                    number, 0, "w", value(1).get(), "", Optional.empty(), Set.of("tag" + number)))
            .toList();
    group.execute(new EventRequest.Append("Cart|1", 0, events));
    var concerned =
        List.of(
            new Feed(Kind.EVENTS_BY_TAG, "tag1"),
            new Feed(Kind.EVENTS_BY_TYPE, "Cart"),
            new Feed(Kind.ALL_EVENTS, ""));
    var others =
        List.of(
            new Feed(Kind.EVENTS_BY_TAG, "tag2"),
            new Feed(Kind.EVENTS_BY_TYPE, "Order"),
            new Feed(Kind.EVENTS_BY_TYPE, "Cart", 0, Slices.sliceOf("Cart|1") - 1));
    expectNoChange(fromBeginning(concerned), List.of());

    group.execute(new EventRequest.DeleteEvents("Cart|1", 1));

    concerned.forEach(feed -> assertThat(group.execute(fromBeginning(List.of(feed)))).hasSize(1));
    expectNoChange(fromBeginning(others), List.of());
  }

  private static FindDeletions fromBeginning(List<Feed> feeds) {
    return new FindDeletions(0, feeds.stream().map(it -> new NeededEvents(it, 0)).toList(), false);
  }
}
