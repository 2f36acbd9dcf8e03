package io.pekkoraft.internal.recovery.archive;

import static io.pekkoraft.internal.store.TestEvents.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.projection.state.ProjectionGap.Start;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild.Step;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.InMemoryClient;
import io.pekkoraft.internal.store.TestEvents;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests when undeleting an entity requires {@code --force} because a projection would miss or
 * repeat some of its events. The entity has four events with the tags "a" and "b".
 */
class UndeleteRequestTest {
  private static final String ID = "Cart|1";
  private static final Feed TAG = new Feed(Kind.EVENTS_BY_TAG, "a");
  private static final Optional<List<String>> VIEW = Optional.of(List.of());

  private final InMemoryClient store = new InMemoryClient();

  @BeforeEach
  void write() {
    store.group.execute(append(ID, 1, 4));
  }

  private void start(String name, long build, Optional<List<String>> view, Feed source) {
    store.group.execute(new Register(name, build, "k", view, List.of(source)));
    var start = new Start(source, store.end());
    store.group.execute(new FixStart(name, build, start, SourceStarts.PENDING));
  }

  private Undelete delete(boolean isRemoval) {
    var history = store.group.execute(TestEvents.replay(ID, 1));
    store.group.execute(new DeleteEntity(ID, 4, Optional.empty(), false, 0, isRemoval));
    return new Undelete(ID, 0, history, Optional.empty(), Optional.empty());
  }

  private Undelete deleteAfterRetentionTo(long sequenceNr) {
    store.group.execute(new DeleteEvents(ID, sequenceNr));
    return delete(/* isRemoval= */ true);
  }

  private CompletableFuture<?> undelete(Undelete entity, boolean force) {
    return new UndeleteRequest(entity, 0, force).apply(store).toCompletableFuture();
  }

  @Test
  @DisplayName("projections that would get the events twice are named, and nothing is written")
  void repeated() {
    start("by-tag", 0, VIEW, TAG);
    start("by-type", 0, VIEW, new Feed(Kind.EVENTS_BY_TYPE, "Cart"));
    start("mails", 0, Optional.empty(), TAG);
    var entity = deleteAfterRetentionTo(0);
    var end = store.end();

    assertThatThrownBy(undelete(entity, /* force= */ false)::join)
        .hasMessageContainingAll("twice: by-tag, by-type.", "ctl rebuild", "effects: mails.");
    assertThat(store.end()).isEqualTo(end);
    assertThat(undelete(entity, /* force= */ true)).isCompleted();
  }

  private void read(String view) {
    store.group.execute(new ReadRows(view, List.of("total")));
  }

  @Test
  @DisplayName("force stops the reads of the views that get the events twice, until their rebuild")
  void forced() {
    start("v", 0, VIEW, TAG);
    start("other", 0, VIEW, new Feed(Kind.EVENTS_BY_TAG, "c"));
    var entity = deleteAfterRetentionTo(0);
    store.beforeNext(
        Undelete.class,
        () -> assertThatThrownBy(() -> read("v")).hasMessageContaining("can't be read"));

    assertThat(undelete(entity, /* force= */ true).join().toString()).contains("rebuild", ": v.");

    read("other");
    store.group.execute(new ChangeRebuild("v", 1, Step.BEGIN));
    start("v", 1, VIEW, TAG);
    store.group.execute(new ChangeRebuild("v", 1, Step.FINISH));
    read("v");
  }

  @Test
  @DisplayName("force does not help while a rebuild would receive the deleted events as well")
  void retained() {
    start("v", 0, VIEW, TAG);
    var entity = delete(/* isRemoval= */ false);

    assertThatThrownBy(undelete(entity, /* force= */ true)::join)
        .hasMessageContainingAll("still retained", "projections: v.");
    read("v");

    store.group.execute(new Sweep(ID, Optional.of(DeletionHolds.EXPIRED)));
    assertThat(undelete(entity, /* force= */ true)).isCompleted();
    assertThatThrownBy(() -> read("v")).hasMessageContaining("can't be read");
  }

  @Test
  @DisplayName("an actor that has recovered after the deletion cannot delete the restored events")
  void fence() {
    var entity = deleteAfterRetentionTo(0);
    var seen = store.group.execute(new Inspect(ID)).repairedAt();
    undelete(entity, /* force= */ false).join();

    assertThatThrownBy(() -> store.group.execute(new DeleteEvents(ID, Long.MAX_VALUE, seen)))
        .hasMessageContaining("Restart its actor");
  }

  @Test
  @DisplayName("projections that do not read the events do not object")
  void otherSources() {
    start("tag", 0, VIEW, new Feed(Kind.EVENTS_BY_TAG, "c"));
    start("type", 0, VIEW, new Feed(Kind.EVENTS_BY_TYPE, "Order"));
    start("tenant", 0, VIEW, new Feed(Kind.EVENTS_BY_TAG, "@b:a"));
    start("states", 0, VIEW, new Feed(Kind.STATES_BY_TYPE, "Cart"));

    assertThat(undelete(deleteAfterRetentionTo(0), /* force= */ false)).isCompleted();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @DisplayName("a view no longer objects once a finished rebuild has left the entity out")
  void rebuilt(boolean isSwept) {
    start("v", 0, VIEW, TAG);
    var entity = deleteAfterRetentionTo(0);
    if (isSwept) {
      store.group.execute(new Sweep(ID, Optional.of(DeletionHolds.EXPIRED)));
    }
    store.group.execute(new ChangeRebuild("v", 1, Step.BEGIN));
    start("v", 1, VIEW, TAG);
    assertThat(undelete(entity, /* force= */ false)).isCompletedExceptionally();

    store.group.execute(new ChangeRebuild("v", 1, Step.FINISH));

    assertThat(undelete(entity, /* force= */ false)).isCompleted();
  }

  @Test
  @DisplayName("a view that began after a cleanup objects, because it may have got retained events")
  void cleanedUp() {
    var entity = delete(/* isRemoval= */ false);
    start("v", 0, VIEW, TAG);

    assertThatThrownBy(undelete(entity, /* force= */ false)::join)
        .hasMessageContaining("twice: v.");
  }

  @Test
  @DisplayName("an entity without its first events needs force if a complete projection reads it")
  void shortened() {
    var entity = deleteAfterRetentionTo(2);
    start("v", 0, VIEW, TAG);

    assertThatThrownBy(undelete(entity, /* force= */ false)::join)
        .hasMessageContainingAll("events of Cart|1 up to 2", "projections: v.", "--force");
    assertThat(undelete(entity, /* force= */ true)).isCompleted();
    assertThatThrownBy(() -> read("v")).hasMessageContaining("can't be read");
  }

  @Test
  @DisplayName("one refusal has all objections, so that force overrides none that was not shown")
  void allObjections() {
    start("v", 0, VIEW, TAG);

    assertThatThrownBy(undelete(deleteAfterRetentionTo(2), /* force= */ false)::join)
        .hasMessageContainingAll("twice: v.", "events of Cart|1 up to 2");
  }

  @Test
  @DisplayName("a projection that already reports a gap does not object to missing first events")
  void acceptedGap() {
    var entity = deleteAfterRetentionTo(2);
    start("v", 0, VIEW, TAG);
    store.group.execute(new RecordGap("v", 0, /* isAccepted= */ true));

    assertThat(undelete(entity, /* force= */ false)).isCompleted();
  }
}
