package io.pekkoraft.internal.projection.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordRejection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Origin;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.UnprocessedEvents;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.InMemoryClient;
import io.pekkoraft.internal.store.TestEvents;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests which removed entities a view ignores when its projection instances start after entities
 * were removed, and which removals count as a gap (events that the view has missed). The test
 * itself performs the steps with which an instance starts.
 */
class SourceStartsTest {
  private static final String ID = "Cart|1";
  private static final int SLICE = Slices.sliceOf(ID);
  private static final Feed OWN = new Feed(Kind.EVENTS_BY_TYPE, "Cart", SLICE, Slices.COUNT - 1);
  private static final Feed OTHER = new Feed(Kind.EVENTS_BY_TYPE, "Cart", 0, SLICE - 1);
  private static final GapDetector.Beginning FROM_SCRATCH = new GapDetector.Beginning(true, false);
  private static final GapDetector.Beginning ACCEPTING = new GapDetector.Beginning(true, true);

  private final InMemoryClient store = new InMemoryClient();
  private final StoredProjection stored = new StoredProjection("v", store, Duration.ZERO);
  private final GapDetector gaps = new GapDetector(stored, 0);

  private static Feed tag(String name) {
    return new Feed(Kind.EVENTS_BY_TAG, name);
  }

  private static <R> CompletableFuture<R> now(CompletionStage<R> stage) {
    return stage.toCompletableFuture();
  }

  private ProjectionState state() {
    return now(stored.state(Optional.empty())).join();
  }

  private void register(String key, Feed... feeds) {
    store.group.execute(new Register("v", 0, key, Optional.of(List.of()), List.of(feeds)));
  }

  /** The steps of a run up to its first read. The result is the start of the source. */
  private CompletableFuture<Long> begin(String key, Feed feed, GapDetector.Beginning beginning) {
    register(key);
    return now(
        gaps.admit(state(), key, feed, beginning)
            .thenRun(() -> register(key, feed))
            .thenCompose(done ->
                gaps.fixStart(
                    feed.inAllSlices(),
                    beginning,
                    () -> CompletableFuture.completedStage(store.end()))));
  }

  private CompletableFuture<Long> begin(String key, Feed feed) {
    return begin(key, feed, FROM_SCRATCH);
  }

  private void write(long number, String tag) {
    var event =
        new EventRecord(number, 1, "w", TestEvents.payload(1), "", Optional.empty(), Set.of(tag));
    store.group.execute(new Append(ID, Append.ANY, List.of(event)));
  }

  private void writeAndRemove() {
    write(1, "b");
    store.group.execute(new DeleteEntity(ID, 1));
  }

  private void forceSweep() {
    store.group.execute(new Sweep(ID, Optional.of(DeletionHolds.EXPIRED)));
  }

  private boolean lacksEvents() {
    return now(gaps.lacksSweptEvents(state())).join();
  }

  private void assertComplete() {
    assertThat(lacksEvents()).isFalse();
    assertThat(state().gap().acceptedTo()).isZero();
  }

  @Test
  @DisplayName("all instances of a new view begin after a removal, and the view is complete")
  void removedBefore() {
    writeAndRemove();

    assertThat(begin("other", OTHER)).isCompleted();
    assertThat(begin("own", OWN)).isCompleted();

    assertComplete();
  }

  @Test
  @DisplayName("an entity that is removed just before the first registration is no gap")
  void removedAfterAdmission() {
    register("own");
    assertThat(now(gaps.admit(state(), "own", OWN, FROM_SCRATCH))).isCompleted();
    writeAndRemove();
    register("own", OWN);
    assertComplete();

    assertThat(begin("own", OWN)).as("the next run, after a crash").isCompleted();

    assertComplete();
  }

  @Test
  @DisplayName("the start of a source stays, also for a run after a crash and for later instances")
  void fixedOnce() {
    var start = begin("other", OTHER).join();
    writeAndRemove();

    assertThat(begin("other", OTHER)).isCompletedWithValue(start);
    assertThat(begin("own", OWN)).isCompletedWithValue(start);
    assertThat(store.group.execute(new Fetch(0, OWN, 0).forProjection(start)).entries()).hasSize(1);

    store.group.execute(
        new FixStart(
            "v", 0, new ProjectionGap.Start(OWN.inAllSlices(), store.end()), SourceStarts.PENDING));
    assertThat(state().gap().starts()).as("after a late request").hasSize(1);
  }

  @Test
  @DisplayName("a forced removal behind a started view is a gap, also within an accepted one")
  void forcedLater() {
    write(1, "b");
    begin("own", OWN);
    now(gaps.accept()).join();
    store.group.execute(new DeleteEntity(ID, 1));
    assertThat(lacksEvents()).isFalse();

    forceSweep();

    assertThat(lacksEvents()).isTrue();
  }

  @Test
  @DisplayName("a source that version 0.3.0 has read gets no start, and so ignores no removal")
  void readWithoutStart() {
    register("k", OWN);
    write(1, "b");
    store.group.execute(TestRows.processedTo("v", store.end()));
    write(2, "b");
    store.group.execute(new DeleteEntity(ID, 2));

    assertThat(begin("k", OWN)).isCompletedWithValue(SourceStarts.BEGINNING);
    forceSweep();
    assertThat(lacksEvents()).isTrue();
  }

  @Test
  @DisplayName("a projection that continues the work of another ignores no removal")
  void continued() {
    assertThat(SourceStarts.isFromScratch(Origin.NONE, true, true)).isFalse();
    assertThat(SourceStarts.isFromScratch(Origin.REBUILT, false, false)).isFalse();
    assertThat(SourceStarts.isFromScratch(Origin.REBUILT, true, true)).isTrue();
    assertThat(SourceStarts.isFromScratch(Origin.CREATED, false, false)).isTrue();
    writeAndRemove();
    var continuing = new GapDetector.Beginning(/* isFromScratch= */ false, /* acceptsGap= */ false);

    assertThat(begin("own", OWN, continuing)).isCompletedExceptionally();
    assertThat(begin("other", OTHER, continuing)).isCompletedWithValue(SourceStarts.BEGINNING);
  }

  @Test
  @DisplayName("the instance for a tag begins although its entity was removed after another began")
  void laterTag() {
    begin("a", tag("a"));
    writeAndRemove();

    assertThat(begin("b", tag("b"))).isCompleted();

    assertComplete();
  }

  @Test
  @DisplayName("an entity with two tags that is removed between their starts is a gap")
  void entityWithTwoTags() {
    begin("a", tag("a"));
    write(1, "a");
    write(2, "b");
    store.group.execute(new DeleteEntity(ID, 2));

    begin("b", tag("b"));

    assertThat(state().gap().isMissed()).isTrue();
  }

  @Test
  @DisplayName("two tags that start at once do not both count as the first")
  void tagsAtOnce() {
    write(1, "a");
    write(2, "b");
    store.beforeNext(
        FixStart.class,
        () -> {
          store.group.execute(new DeleteEntity(ID, 2));
          begin("b", tag("b"));
        });

    var start = begin("a", tag("a"));

    // With its first end of the store, "a" would get the entity that "b" ignores.
    assertThat(start.join()).isGreaterThanOrEqualTo(state().gap().startOf(tag("b")).orElseThrow());
    assertComplete();
  }

  private void rejectOwnSlices() {
    write(1, "b");
    store.group.execute(new DeleteEvents(ID, 1));
    assertThat(begin("other", OTHER)).isCompleted();
    assertThat(begin("own", OWN)).isCompletedExceptionally();
  }

  private CompletableFuture<?> read() {
    return now(stored.rows(List.of(TestRows.key("k"))));
  }

  @Test
  @DisplayName("no reader gets rows while an instance is rejected, but handlers do")
  void rejected() {
    rejectOwnSlices();

    assertThatThrownBy(read()::join)
        .cause()
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll(
            "instance own was rejected", "rebuild v --force", "acceptingGap", "ctl retire v own");
    assertThatThrownBy(() -> store.group.execute(TestRows.scan("v", Optional.empty(), 1)))
        .hasMessageContaining("was rejected");
    assertThat(now(stored.read(new ReadRows("v", 0, List.of(TestRows.key("k")))))).isCompleted();
  }

  @Test
  @DisplayName("each gap stops the readers until it is accepted, and erasures still know of it")
  void missed() {
    assertThat(begin("own", OWN)).isCompleted();
    for (var number = 1; number <= 2; number++) {
      write(number, "b");
      store.group.execute(new DeleteEvents(ID, number));
      forceSweep();
      now(gaps.record("own", 0)).join();
      assertThatThrownBy(read()::join).hasMessageContaining("has missed events");
      assertThat(now(stored.read(new ReadRows("v", 0, List.of(TestRows.key("k")))))).isCompleted();

      now(gaps.acceptMissed()).join();
      now(gaps.record("own", 0)).join();

      assertThat(read()).isCompleted();
      assertThat(UnprocessedEvents.ofAnyEntity(state())).isPresent();
    }
  }

  @Test
  @DisplayName("a rejection ends when any instance begins on its slices, and does not come back")
  void rejectionEnds() {
    rejectOwnSlices();
    register("other", OTHER);
    register("own");
    assertThat(read()).isCompletedExceptionally();

    assertThat(begin("successor", OWN, ACCEPTING)).isCompleted();
    assertThat(read()).isCompleted();

    store.group.execute(new RecordRejection("v", 0, new ProjectionGap.Rejection("own", OWN)));
    assertThat(read()).isCompleted();
  }

  @Test
  @DisplayName("retiring a rejected instance ends the rejection, unless its type is read in part")
  void rejectionAndRetirement() {
    rejectOwnSlices();
    store.group.execute(new RetireInstance("v", 0, "own", 0));
    assertThat(read()).isCompletedExceptionally();
    begin("own", OWN, ACCEPTING);
    register("orders");
    var orders = new Feed(Kind.EVENTS_BY_TYPE, "Order");
    store.group.execute(new RecordRejection("v", 0, new ProjectionGap.Rejection("orders", orders)));
    assertThat(read()).isCompletedExceptionally();

    store.group.execute(new RetireInstance("v", 0, "orders", 0));

    assertThat(read()).isCompleted();
  }

  @Test
  @DisplayName("a rejection ends with the switch to a rebuild")
  void rejectionAndRebuild() {
    rejectOwnSlices();
    store.group.execute(new ChangeRebuild("v", 1, ChangeRebuild.Step.FREEZE));
    assertThat(read()).isCompletedExceptionally();

    store.group.execute(new ChangeRebuild("v", 1, ChangeRebuild.Step.SWITCH));

    assertThat(read()).isCompleted();
  }
}
