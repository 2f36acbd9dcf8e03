package io.pekkoraft.internal.ops.erasure;

import static io.pekkoraft.internal.store.TestEvents.append;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureReport;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.Unchecked;
import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordRejection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SkipSummary;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.InMemoryClient;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.Keys;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that an erasure (the removal of deleted data from disk) waits as long as a view may still
 * contain rows that its projection handler would have deleted. For example, the projection may be
 * paused, or may have skipped an event of the erased entity.
 */
class ProjectionWaitTest {
  private static final String ID = "Cart|1";
  private static final String OTHER = "Cart|2";
  private static final Feed CARTS = new Feed(Kind.EVENTS_BY_TYPE, "Cart");

  private final InMemoryClient store = new InMemoryClient();

  private void start(long buildNumber, Feed source, String... tables) {
    var declared = List.of(tables).stream().map(it -> new Table(it, "text", false, 0, 0)).toList();
    store.group.execute(
        new Register(
            "v",
            buildNumber,
            "k",
            Optional.of(List.of()),
            List.of(source),
            Release.NONE,
            declared));
  }

  private long write(String id, long number) {
    store.group.execute(append(id, number, number));
    return store.end();
  }

  private void commit(long buildNumber, long offset, SkipRecord... skips) {
    var value = Optional.of(SourcePositions.payloadOf(offset));
    var next = new StoredOffset("k", false, Commit.ANY_REVISION, 0, value);
    store.group.execute(
        new Commit("v", buildNumber, List.of(next), Optional.empty(), List.of(skips)));
  }

  private static SkipRecord skipAt(long offset) {
    return new SkipRecord("k", "" + offset, SkipRecord.Reason.STRATEGY, "Error", 0);
  }

  private void writeAndSkip(long buildNumber, String id) {
    var offset = write(id, 1);
    commit(buildNumber, offset, skipAt(offset).withEvent(Optional.of(new SkipRecord.Event(id, 1))));
  }

  private void delete(String id) {
    store.group.execute(new DeleteEntity(id, 1));
  }

  /** Empty if the erasure may begin. */
  private String obstacle(Optional<String> entity, boolean isForced) {
    var wait = new ProjectionWait(entity, isForced);
    wait.check(store, () -> {});
    wait.check(store, () -> {});
    assertThat(wait.isOver()).isEqualTo(wait.obstacle().isEmpty());
    return wait.obstacle().orElse("");
  }

  private String obstacleOf(String id) {
    return obstacle(Optional.of(id), /* isForced= */ false);
  }

  private String obstacleOfAll() {
    return obstacle(Optional.empty(), /* isForced= */ false);
  }

  @Test
  @DisplayName("an erasure waits for a paused view and says so, until that has processed the event")
  void paused() {
    start(0, CARTS);
    var offset = write(ID, 1);
    store.group.execute(new SetPaused("v", Optional.empty(), true, 0));
    delete(ID);
    assertThat(obstacleOf(ID)).contains("deleted data: v.", "is paused", "ctl resume v");

    commit(0, offset);

    assertThat(obstacleOf(ID)).isEmpty();
    assertThat(obstacleOfAll()).isEmpty();
  }

  @Test
  @DisplayName("an erasure that waits for a projection suggests a drop before it suggests --force")
  void removedFromApplication() {
    start(0, CARTS);
    write(ID, 1);
    delete(ID);

    assertThat(obstacleOf(ID))
        .containsSubsequence("ctl projections", "no longer has", "ctl drop", "--force");

    store.group.execute(new Clear("v", 0, /* drops= */ true));

    assertThat(obstacleOf(ID)).isEmpty();
  }

  @Test
  @DisplayName("an erasure says that it waits for an instance that was rejected")
  void rejected() {
    var slice = Slices.sliceOf(ID);
    start(0, new Feed(Kind.EVENTS_BY_TYPE, "Cart", 0, slice - 1));
    var rejection =
        new ProjectionGap.Rejection("2", new Feed(Kind.EVENTS_BY_TYPE, "Cart", slice, slice));
    store.group.execute(new RecordRejection("v", 0, rejection));
    write(ID, 1);
    delete(ID);

    assertThat(obstacleOf(ID)).contains("An instance of v was rejected");
  }

  @Test
  @DisplayName("a skipped event holds up the erasure of its entity, until a rebuild has switched")
  void skipped() {
    start(0, CARTS);
    writeAndSkip(0, ID);
    delete(ID);

    assertThat(obstacleOf(ID))
        .contains("View v may still have rows", "event 1 of Cart|1", "ctl rebuild v", "--force");
    assertThat(obstacleOfAll()).contains("event 1 of Cart|1");
    assertThat(obstacle(Optional.of(ID), /* isForced= */ true)).isEmpty();

    store.group.execute(new ChangeRebuild("v", 1, ChangeRebuild.Step.FREEZE));
    assertThat(obstacleOf(ID)).contains("waits until the rebuild of the view has finished");
    store.group.execute(new ChangeRebuild("v", 1, ChangeRebuild.Step.SWITCH));
    assertThat(obstacleOf(ID)).isEmpty();
  }

  @Test
  @DisplayName("the status names the view for which an erasure waits, until a forced one follows")
  void awaitedView() {
    start(0, CARTS);
    writeAndSkip(0, ID);
    delete(ID);
    var wait = new ProjectionWait(Optional.of(ID), /* isForced= */ false);
    wait.check(store, () -> {});
    wait.check(store, () -> {});

    wait.onLaterRequest(new ProjectionWait(Optional.of(ID), /* isForced= */ false));
    wait.onLaterRequest(new ProjectionWait(Optional.of(OTHER), /* isForced= */ true));
    assertThat(wait.awaitedView()).contains("v");
    wait.onLaterRequest(new ProjectionWait(Optional.of(ID), /* isForced= */ true));
    assertThat(wait.awaitedView()).isEmpty();
  }

  @Test
  @DisplayName("the report of a node with version 0.4.0 does not pass for one without views")
  void formerRelease() {
    var report = AdminJson.read("{\"nodes\":[]}".getBytes(UTF_8), ErasureReport.class);

    assertThat(report.hasOutcome()).isFalse();
  }

  private ErasureOutcome outcome(String id, String snapshotPlugin) {
    var config =
        ConfigFactory.parseMap(
            Map.of(
                "pekko.persistence.snapshot-store.plugin",
                snapshotPlugin,
                "jdbc.class",
                "org.example.SnapshotStore"));
    return ErasureOutcome.read(store, config, Optional.of(id), /* isForced= */ false)
        .toCompletableFuture()
        .join();
  }

  @Test
  @DisplayName("the outcome names the views with rows that read the entity, and a foreign plugin")
  void unchecked() {
    start(0, CARTS, "");
    commit(0, write(ID, 1));
    delete(ID);
    assertThat(outcome(ID, "").unchecked()).isEmpty();
    assertThat(outcome(ID, "").record().views()).as("it may have had rows").containsExactly("v");

    store.group.execute(TestRows.commit("v", TestRows.put("k", "v")));

    assertThat(outcome(ID, "jdbc").unchecked())
        .extracting(Unchecked::name)
        .containsExactly("v", "jdbc");
    assertThat(outcome("Order|1", "").unchecked()).isEmpty();
  }

  @Test
  @DisplayName("an event that only the rebuild has skipped holds the erasure up too")
  void skippedByRebuild() {
    start(0, CARTS);
    store.group.execute(new ChangeRebuild("v", 1, ChangeRebuild.Step.BEGIN));
    start(1, CARTS);
    writeAndSkip(1, ID);
    commit(0, store.end());
    delete(ID);

    assertThat(obstacleOf(ID)).startsWith("The rebuild of view v");
  }

  @Test
  @DisplayName("the skipped event of another entity holds an erasure up only if that erases it")
  void otherEntity() {
    start(0, CARTS);
    write(ID, 1);
    writeAndSkip(0, OTHER);
    delete(ID);
    assertThat(obstacleOfAll()).isEmpty();

    delete(OTHER);

    assertThat(obstacleOf(ID)).isEmpty();
    assertThat(obstacleOfAll()).contains(OTHER);
  }

  @Test
  @DisplayName("a skip without an id counts for the entities of its slice")
  void unknownEntity() {
    start(0, CARTS);
    write(OTHER, 1);
    var offset = write(ID, 1);
    commit(0, offset, skipAt(offset));
    delete(ID);
    delete(OTHER);

    assertThat(obstacleOf(ID)).contains("at offset " + offset);
    assertThat(obstacleOf(OTHER)).isEmpty();
  }

  @Test
  @DisplayName("the skipped deletion of a durable state counts, and an overwritten change does not")
  void durableState() {
    start(0, new Feed(Kind.STATES_BY_TYPE, "Cart"));
    store.group.execute(new SaveState(ID, TestEvents.state(1, 1, 1)));
    commit(0, store.end(), skipAt(store.end()));
    store.group.execute(new SaveState(ID, TestEvents.state(2, 2, 1)));
    assertThat(obstacleOfAll()).isEmpty();

    store.group.execute(new DeleteState(ID, 3, 3));
    commit(0, store.end(), skipAt(store.end()));

    assertThat(obstacleOf(ID)).contains("has skipped");
  }

  @Test
  @DisplayName("after a forced erasure, an ordinary one does not vouch for the view that missed it")
  void repeatedAfterForce() {
    start(0, CARTS);
    commit(0, write(ID, 1));
    write(ID, 2);
    store.group.execute(new DeleteEntity(ID, 2));
    assertThat(obstacle(Optional.of(ID), /* isForced= */ true)).isEmpty();

    assertThat(obstacleOf(ID)).contains("has missed deleted events");

    store.group.execute(new RecordGap("v", 0, /* isAccepted= */ false));
    commit(0, store.end());
    assertThat(obstacleOf(ID)).contains("has missed deleted events");
    assertThat(obstacleOf("Order|1")).as("of a type that the view does not read").isEmpty();
  }

  @Test
  @DisplayName("a view whose offset was set by hand holds an erasure up")
  void moved() {
    start(0, CARTS);
    var offset = write(ID, 1);
    commit(0, offset, new SkipRecord("k", "" + offset, SkipRecord.Reason.MOVED, "", 0));
    delete(ID);

    assertThat(obstacleOf(ID)).contains("set by hand");
  }

  @Test
  @DisplayName("a view whose list of skips has overflowed holds an erasure up")
  void unlisted() {
    start(0, CARTS);
    var offset = write(ID, 1);
    for (var i = 1; i <= SkipSummary.MAX_LISTED + 1; i++) {
      commit(0, offset, skipAt(i).withEvent(Optional.of(new SkipRecord.Event(OTHER, i))));
    }
    delete(ID);

    assertThat(obstacleOf(ID)).contains("more events than its list");
  }

  @Test
  @DisplayName("a table that some release does not know holds an erasure up, once it has rows")
  void addedTable() {
    start(0, CARTS, "old");
    commit(0, write(ID, 1));
    start(0, CARTS, "old", "");
    delete(ID);
    assertThat(obstacleOf(ID)).isEmpty();

    store.group.execute(TestRows.commit("v", TestRows.put("k", "v")));

    assertThat(obstacleOf(ID))
        .contains("does not declare its unnamed table", "Finish any rollout", "ctl rebuild v");
  }

  @Test
  @DisplayName("a retired instance holds up the erasure of events that it has not processed")
  void retired() {
    start(0, CARTS);
    commit(0, write(OTHER, 1));
    write(ID, 1);
    assertThat(store.group.execute(new RetireInstance("v", 0, "k", 1))).isTrue();

    delete(ID);

    assertThat(obstacleOf(ID)).contains("has a retired instance");
    assertThat(obstacleOf("Order|1")).isEmpty();
  }

  @Test
  @DisplayName("an accepted gap does not hold an erasure up")
  void acceptedGap() {
    write(OTHER, 1);
    store.group.execute(new DeleteEvents(OTHER, 1));
    start(0, CARTS);
    store.group.execute(new RecordGap("v", 0, /* isAccepted= */ true));
    commit(0, write(ID, 1));
    delete(ID);

    assertThat(obstacleOf(ID)).isEmpty();
  }

  @Test
  @DisplayName("even a forced erasure waits until the rows of a dropped view are swept")
  void oldRows() {
    start(0, CARTS);
    store.group.execute(new Clear("v", 0, /* drops= */ true));
    var view = ProjectionIds.idOf("v");
    // This store sweeps at once, so the test puts the mark of an unfinished sweep back.
    store.group.write(
        Mutations.builder().put(new Keys(view).sweepMark(), new byte[] {'w'}).build());

    assertThat(obstacle(Optional.of(ID), /* isForced= */ true)).contains("old rows of view v");

    store.group.execute(new Sweep(view));
    assertThat(obstacleOf(ID)).isEmpty();
  }
}
