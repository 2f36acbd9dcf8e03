package io.pekkoraft.internal.store.client;

import static io.pekkoraft.internal.projection.protocol.ProjectionRequestFormat.FORMAT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionRequests.AwaitView;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ImportProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.IndexedRow;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.projection.state.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RangeRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RollBack;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WaitReply;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.projection.state.WaitGoal;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.ListIds;
import io.pekkoraft.internal.store.EventRequest.ListNamespaces;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.Recover;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedRequests;
import io.pekkoraft.internal.store.FeedRequests.EventPlace;
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import io.pekkoraft.internal.store.FeedSubscription;
import io.pekkoraft.internal.store.FeedSubscription.Update;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.ImportRequests.OffsetRange;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.SourceBacklog;
import io.pekkoraft.internal.store.SweepRequests;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.TimeRanges;
import io.pekkoraft.internal.store.WaitRequests.InstanceOffset;
import io.pekkoraft.internal.store.WaitRequests.Obstacle;
import io.pekkoraft.internal.store.WaitRequests.WatchWaits;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RequestFormatTest {
  private static final RequestSender SENDER = new RequestSender(-7, List.of(8L, 9L));

  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 42);

  @Test
  @DisplayName("each kind of request has exactly one format, so that it can leave its node")
  void isComplete() {
    // The store leaves the family of projections open, so its kinds are found separately.
    var ofStore =
        kindsOf(EventRequest.class).filter(type -> !ProjectionRequest.class.isAssignableFrom(type));
    var ofProjections =
        Stream.of(ProjectionRequests.class.getClasses())
            .filter(type -> type.isRecord() && EventRequest.class.isAssignableFrom(type));

    assertThat(FORMAT.types())
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(ofStore, ofProjections).distinct().toList());
  }

  private static Stream<Class<?>> kindsOf(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(RequestFormatTest::kindsOf)
        : Stream.of(type);
  }

  @Test
  @DisplayName("each kind of request, and its result, matches a golden file and is read back")
  void goldenFiles() {
    Stream.<EventRequest<?>>of(
            TestEvents.append("A|1", 1, 2),
            new Describe("A|1"),
            TestEvents.replay("A|1", 1),
            new Fetch(0, new Feed(Feed.Kind.EVENTS_BY_TAG, "a"), 0),
            new SaveSnapshot("A|1", TestEvents.snapshot(1, 3)),
            new LoadSnapshot("A|1", SnapshotCriteria.ALL),
            new Recover("A|1", SnapshotCriteria.ALL),
            new DeleteSnapshots("A|1", new SnapshotCriteria(1, 2, 3, 4)),
            new DeleteEvents("A|1", 1),
            new EventRequest.Prune(
                "A|1", Optional.of(new SnapshotCriteria(1, 2, 3, 4)), Optional.of(1L), 2, 0),
            new SaveState("A|1", TestEvents.state(1, -5, 3)),
            new LoadState("A|1"),
            new DeleteState("A|1", 2, 6),
            new ListIds(0, 1023, "A|", "", 5),
            new ListNamespaces(0, 1023),
            new DeleteEntity("A|1", 2),
            new EventRequest.Undelete(
                "A|1",
                3,
                new EventPage(TestEvents.append("A|1", 2, 2).events(), List.of(7L), false, 2, 1, 0),
                Optional.of(TestEvents.snapshot(1, 3)),
                Optional.of(TestEvents.state(1, -5, 3))),
            new EventRequest.ReplaceEvent(
                "A|1",
                5,
                TestEvents.payload(2).sha256(),
                TestEvents.payload(3),
                true,
                5,
                Optional.of(4L),
                EventRequest.Fenced.UNFENCED),
            new EventRequest.Inspect("A|1", SequenceRange.ALL),
            new Purge("A|1"),
            new EventRequest.ResetNumbers("A|1", 1, 2))
        .forEach(this::assertGolden);
    var events = TestEvents.append("A|1", 1, 1).events();
    assertGolden(new EventRequest.Append("A|1", 0, events, List.of(), 7), Done.done());
    assertGolden(
        new EventRequest.FindTime(1, 2, 3, 4),
        new TimeRanges(
            List.of(new TimeRanges.Range(5, 6)), 7, 4, List.of(new TimeRanges.Range(6, 7))));
    var fetch = new Fetch(1, new Feed(Feed.Kind.EVENTS_BY_TYPE, "A", 2, 3), 4).forProjection();
    var entry = FeedPage.Entry.of(5, "A|1", TestEvents.event(1, "w", 2));
    assertGolden(
        new Watch(
            1,
            4,
            Watch.NEXT_WRITE,
            true,
            List.of(
                new FeedSubscription(-6, 2, 3, Optional.of(fetch)),
                new FeedSubscription(7, 8, 9, Optional.empty())),
            false),
        new GroupProgress(
            6,
            5,
            3,
            2,
            Optional.of(List.of(-6)),
            List.of(
                new Update(true, Optional.of(new FeedPage(List.of(entry), 5, 6, 0, false))),
                new Update(false, Optional.empty()))));
  }

  @Test
  @DisplayName("the same holds for the requests of projections")
  void goldenFilesOfProjections() {
    var offset = new StoredOffset("k", false, 1, 2, Optional.of(TestEvents.payload(3)));
    var range =
        new RowRange(
            "",
            Optional.of("i"),
            Bytes.EMPTY,
            TestRows.utf8("z"),
            true,
            Optional.of(TestRows.utf8("yz")));
    var transaction =
        new Transaction(
            Optional.of("k"),
            TestRows.INDEXES,
            List.of(new RowRead("a", 0, 0)),
            List.of(new RangeRead(range, Optional.of(TestRows.utf8("x")), 0, 0)),
            List.of(TestRows.put("a", "1", "x"), TestRows.put("b", "2", "y"), TestRows.delete("c")),
            new Reservation(2, 3, 4, 5),
            0,
            List.of("", "t"));
    var tag = new Feed(Feed.Kind.EVENTS_BY_TAG, "a");
    var indexed = new IndexedRow("a", 6, List.of(TestRows.utf8("z")));
    Stream.<EventRequest<?>>of(
            TestRows.register("v", TestRows.INDEXES),
            new Commit("v", 0, List.of(offset), Optional.of(transaction)),
            new ReadRows("v", List.of(TestRows.key("a"), TestRows.key("c"))),
            new ProjectionRequests.ReadRowsWithoutQuorum(
                new ReadRows("v", 0, List.of(TestRows.key("a"))), offset),
            new ScanRows("v", 0, List.of(new Scan(range, Detail.VALUES, 1))),
            new SampleRows("v", 0, "", true),
            new OrderSkip("v", 0, "a", "7"),
            new ReadSkips("v", 0),
            new Backfill("v", 0, 7, List.of(indexed), Optional.of(TestRows.utf8("b"))),
            new SetPaused("v", Optional.of("k"), true, 0),
            new ClaimSlices("v", 0, "k"),
            new ReadProjection("v", Optional.of("k"), true),
            new ListProjections(1, false),
            new FindDeletions(
                1, List.of(new NeededEvents(new Feed(Feed.Kind.EVENTS_BY_TAG, "a"), 2)), true),
            new ChangeRebuild("v", 1, ChangeRebuild.Step.BEGIN),
            new FeedRequests.FindSharedRemoval(1, tag, List.of(tag), 2, 3),
            new ProjectionRequests.FixStart("v", 0, new ProjectionGap.Start(tag, 4), 5),
            new ProjectionRequests.RecordRejection("v", 0, new ProjectionGap.Rejection("k", tag)),
            new ProjectionRequests.ListUnswept(1),
            new ProjectionRequests.RecordGap("v", 1, true),
            new ProjectionRequests.ChangeConsent(
                "v", 1, ProjectionRequests.ChangeConsent.Step.GIVE),
            new RollBack("v", 2),
            new RetireInstance("v", 0, "k", 3),
            new Clear("v", 0, true))
        .forEach(this::assertGolden);

    var position =
        new Position(new Feed(Feed.Kind.EVENTS_BY_TAG, "a"), Optional.of("k"), OptionalLong.of(5));
    assertGolden(
        new FindBacklog(1, List.of(position), 9, true),
        new SourceBacklog(8, List.of(new SourceBacklog.Waiting(position, 7, 6))));
    var place = new EventPlace(2, 3, Optional.of(List.of("a")), true);
    assertGolden(new LocateEvent("a", 1), place);
    var entries = List.of(new SourceBacklog.Waiting(position, 7, 6));
    var obstacle = new Obstacle("Text.", 8, Optional.of(new InstanceOffset(1, "k", 6)));
    assertGolden(
        new AwaitView("v", new WaitGoal.Event("a", 1, Optional.of(place)), false, entries, 7),
        WaitReply.blocked(new WaitGoal.Current(List.of("a"), 9), obstacle));
    assertGolden(new WatchWaits("v"), true);
  }

  @Test
  @DisplayName("the same holds for the requests about deletions that are held back")
  void goldenFilesOfSweeps() {
    var hold = new DeletionHolds.Hold("v", new Feed(Feed.Kind.EVENTS_BY_TAG, "a"), 1);
    assertGolden(
        new EventRequest.Sweep("A|1", Optional.of(new DeletionHolds(List.of(hold), 3, 2))),
        new SweepRequests.Swept(false, List.of("v")));
    assertGolden(
        new SweepRequests.ReadHeld(1, 2, true),
        new SweepRequests.Held(3, List.of(new SweepRequests.Holder("v", 4, 5))));
  }

  @Test
  @DisplayName("the same holds for the requests of an import")
  void goldenFilesOfImports() {
    store.execute(TestRows.register("v", TestRows.INDEXES));
    assertGolden(
        new ImportSlice(
            1,
            2,
            List.of(new DeletionMark(1, -3, 8)),
            List.of(7L),
            -4,
            List.of(new OffsetRange(5, 6))));
    assertGolden(new ImportHead("A|1", 3, 2, 1, true));
    assertGolden(
        new ImportProjection(store.execute(new ReadProjection("v", Optional.empty(), false))));
  }

  private <R> void assertGolden(EventRequest<R> request) {
    assertGolden(request, store.execute(request));
  }

  private <R> void assertGolden(EventRequest<R> request, R result) {
    var sent = bytesOf(request);
    var reply = bytesOf(request, result);

    GoldenFile.matching(
        "request/" + new RecordInput(sent).text(),
        new RecordOutput().bytes(Bytes.wrap(sent)).bytes(Bytes.wrap(reply)).toArray());
    assertThat(FORMAT.readRequest(new RecordInput(sent)))
        .isEqualTo(new RequestFormat.Received(SENDER, request));
    assertThat(resultIn(reply, request)).isEqualTo(result);
  }

  private static byte[] bytesOf(EventRequest<?> request) {
    var out = new RecordOutput();
    FORMAT.writeRequest(out, SENDER, request);
    return out.toArray();
  }

  private static byte[] bytesOf(EventRequest<?> request, Object result) {
    var out = new RecordOutput();
    FORMAT.writeOutcome(out, request, result, null);
    return out.toArray();
  }

  private static Object resultIn(byte[] reply, EventRequest<?> request) {
    var result = new CompletableFuture<Object>();
    FORMAT.readOutcome(new RecordInput(reply), request, LocalAsk.completing(result));
    return result.join();
  }

  @Test
  @DisplayName("a payload is read without a copy, and a request that is cut short is refused")
  void attachments() {
    var sent = bytesOf(new SaveSnapshot("A|1", TestEvents.snapshot(1, 3)));

    var received = (SaveSnapshot) FORMAT.readRequest(new RecordInput(sent)).request();
    assertThat(received.snapshot().payload().bytes().array()).isSameAs(sent);
    for (var size = 0; size < sent.length; size++) {
      var part = new RecordInput(Arrays.copyOf(sent, size));
      assertThatThrownBy(() -> FORMAT.readRequest(part)).isInstanceOf(RuntimeException.class);
    }
  }

  @Test
  @DisplayName("an empty result is read back")
  void emptyResult() {
    var load = new LoadState("A|1");
    assertThat(resultIn(bytesOf(load, Optional.empty()), load)).isEqualTo(Optional.empty());
  }

  @Test
  @DisplayName("an id that is not valid Unicode is refused, so that it can't become another id")
  void invalidId() {
    assertThatThrownBy(() -> bytesOf(new Purge("A|" + Character.MIN_SURROGATE)))
        .isInstanceOf(CommandRefused.class);
  }
}
