package io.pekkoraft.internal.projection.view;

import static java.util.concurrent.CompletableFuture.completedStage;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.Done;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link RebuildSwitchover} switches the readers of a view from the old rows to the
 * rebuilt rows. The test acts as the projection instance for both sets of rows. Each event has the
 * tags "a" and "b".
 */
class RebuildSwitchoverTest {
  private static final String NAME = "v";
  private static final Feed TAG = new Feed(Feed.Kind.EVENTS_BY_TAG, "a");

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1_000_000);
  private final EventClient client =
      new TestClient() {
        @Override
        public GroupLayout layout() {
          return new GroupLayout(1);
        }

        @Override
        public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
          return request instanceof FindBacklog && isSourceSilent
              ? CompletableFuture.failedStage(new TimeoutException())
              : completedStage(group.execute(request));
        }
      };
  private CompletableFuture<Done> pause = new CompletableFuture<>();
  private long events;
  private boolean isSourceSilent;

  @BeforeEach
  void beginRebuild() {
    register(0, TAG);
    group.execute(new ChangeRebuild(NAME, 1, ChangeRebuild.Step.BEGIN));
    register(1, TAG);
  }

  private void register(long buildNumber, Feed feed) {
    group.execute(
        new Register(NAME, buildNumber, feed.name(), Optional.of(List.of()), List.of(feed)));
  }

  private ProjectionState state() {
    return group.execute(new ReadProjection(NAME, Optional.empty(), false));
  }

  /** Returns the offset of the event. */
  private long append() {
    events++;
    group.execute(TestEvents.append("A|1", events, events));
    var entries = TestEvents.entries(group, TAG);
    return entries.get(entries.size() - 1).offset();
  }

  private void process(long buildNumber, long offset) {
    var before = state().in(buildNumber).orElseThrow().offsetOf("a");
    var next = before.next(1, Optional.of(SourcePositions.payloadOf(offset)));
    group.execute(new Commit(NAME, buildNumber, List.of(next), Optional.empty()));
  }

  private CompletableFuture<Done> attempt() {
    var stored = new StoredProjection(NAME, client, Duration.ZERO);
    return new RebuildSwitchover(stored, 1, () -> pause).attempt("a").toCompletableFuture();
  }

  private void endPause() {
    var ended = pause;
    pause = new CompletableFuture<>();
    ended.complete(Done.done());
  }

  @Test
  @DisplayName("the readers switch only when the rebuild has all that the old rows have had")
  void oldRowsAhead() {
    var first = append();
    var attempt = attempt();
    var second = append();
    process(0, second);

    process(1, first);
    endPause();
    assertThat(state().header().isFrozen()).isTrue();

    endPause();
    assertThat(state().header().buildNumber()).isZero();

    process(1, second);
    endPause();
    assertThat(attempt).isCompleted();
    assertThat(state().header().buildNumber()).isEqualTo(1);
  }

  @Test
  @DisplayName("a rebuild that is behind leaves the old rows running")
  void behind() {
    append();
    pause.complete(Done.done());

    assertThat(attempt()).isCompleted();
    assertThat(state().header().isFrozen()).isFalse();
    assertThat(state().header().buildNumber()).isZero();
  }

  @Test
  @DisplayName("a rebuild that has caught up with one of two tags does not end")
  void missingInstance() {
    register(0, new Feed(Feed.Kind.EVENTS_BY_TAG, "b"));
    process(1, append());

    assertThat(attempt()).isCompleted();
    assertThat(state().header().buildNumber()).isZero();
  }

  /** Freezes the old rows like an attempt whose node then crashes. */
  private void freeze() {
    var thaws = state().header().rebuild().thaws();
    group.execute(new ChangeRebuild(NAME, 1, ChangeRebuild.Step.FREEZE, thaws));
    assertThat(state().header().isFrozen()).isTrue();
  }

  private void assertThawed() {
    assertThat(state().header().buildNumber()).isZero();
    assertThat(state().header().isFrozen()).isFalse();
    assertThat(state().header().rebuild().thaws()).isEqualTo(1);
  }

  @Test
  @DisplayName(
      "the freeze is undone if the rebuild does not catch up, and the switch follows later")
  void failedInstance() {
    var event = append();
    freeze();
    pause.complete(Done.done());

    assertThat(attempt()).isCompleted();
    assertThawed();

    process(1, event);
    assertThat(attempt()).isCompleted();
    assertThat(state().header().buildNumber()).isEqualTo(1);
  }

  @Test
  @DisplayName("the freeze is undone if the rebuild begins to wait for something else")
  void obstacleWhileFrozen() {
    freeze();
    register(0, new Feed(Feed.Kind.EVENTS_BY_TAG, "b"));

    assertThat(attempt()).isCompleted();
    assertThawed();
  }

  @Test
  @DisplayName("the freeze is undone if a group of the source does not answer")
  void silentSource() {
    freeze();
    isSourceSilent = true;

    assertThat(attempt()).isCompleted();
    assertThawed();
  }

  @Test
  @DisplayName("an attempt that began in an earlier freeze does not switch the readers")
  void checkOfEarlierFreeze() {
    var first = append();
    freeze();
    var slow = attempt();
    group.execute(new ChangeRebuild(NAME, 1, ChangeRebuild.Step.THAW));
    process(0, append());
    freeze();

    process(1, first);
    endPause();

    assertThat(slow).isCompleted();
    assertThat(state().header().buildNumber()).isZero();
  }

  @Test
  @DisplayName("the old rows stay frozen if their source is not this store")
  void foreignSource() {
    var partition =
        StoredOffset.initial("topic-0", true).next(1, Optional.of(SourcePositions.payloadOf(5)));
    group.execute(new Commit(NAME, 0, List.of(partition), Optional.empty()));
    freeze();

    assertThat(attempt()).isCompleted();
    assertThat(state().header().isFrozen()).isTrue();
  }
}
