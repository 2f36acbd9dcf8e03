package io.pekkoraft.internal.projection.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RebuildRulesTest {
  private static final String NAME = "v";
  private static final String AN_INSTANCE = "an instance for each part of its source";

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1);

  private static Feed tag(String name) {
    return new Feed(Feed.Kind.EVENTS_BY_TAG, name);
  }

  private static Feed slices(String type, int min, int max) {
    return new Feed(Feed.Kind.EVENTS_BY_TYPE, type, min, max);
  }

  private void start(long buildNumber, Feed feed, String... indexes) {
    var key = feed.name() + feed.minSlice();
    group.execute(
        new Register(NAME, buildNumber, key, Optional.of(List.of(indexes)), List.of(feed)));
  }

  private void beginRebuild() {
    group.execute(new ChangeRebuild(NAME, 1, ChangeRebuild.Step.BEGIN));
  }

  private Optional<String> obstacle() {
    return RebuildRules.obstacle(group.execute(new ReadProjection(NAME, Optional.empty(), false)));
  }

  @Test
  @DisplayName("a rebuild waits for an instance for each tag of the old rows")
  void tags() {
    start(0, tag("a"));
    start(0, tag("b"));
    beginRebuild();
    assertThat(obstacle()).hasValue(AN_INSTANCE);

    start(1, tag("a"));
    assertThat(obstacle()).hasValue(AN_INSTANCE);

    start(1, tag("b"));
    assertThat(obstacle()).isEmpty();
  }

  @Test
  @DisplayName("a rebuild holds the deleted events that only the old rows have processed")
  void holdsDeletedEvents() {
    start(0, tag("a"));
    var offset =
        StoredOffset.initial("a0", false).next(1, Optional.of(SourcePositions.payloadOf(70)));
    group.execute(new Commit(NAME, 0, List.of(offset), Optional.empty()));
    beginRebuild();
    start(1, tag("a"));

    var projection = group.execute(new ReadProjection(NAME, Optional.empty(), false));
    assertThat(ProjectionHolds.of(List.of(projection)).holds())
        .extracting(hold -> hold.processedTo())
        .containsExactlyInAnyOrder(70L, 0L);
  }

  @Test
  @DisplayName("another tenant can't take a view over by being the first to start in its rebuild")
  void otherTenant() {
    start(0, tag("@one:a"));
    beginRebuild();

    assertThatThrownBy(() -> start(1, tag("@two:a"))).hasMessageContaining("another namespace");

    start(1, tag("@one:a"));
    assertThat(obstacle()).isEmpty();
  }

  @Test
  @DisplayName("it waits for each entity type, however its slices are divided now")
  void types() {
    start(0, slices("A", 0, 1023));
    start(0, slices("B", 0, 1023));
    beginRebuild();

    start(1, slices("A", 0, 511));
    start(1, slices("A", 512, 1023));
    assertThat(obstacle()).hasValue(AN_INSTANCE);

    start(1, slices("B", 0, 1023));
    assertThat(obstacle()).isEmpty();
  }

  @Test
  @DisplayName("an operator ends the move from tags to slices, because a type may be missing")
  void fromTagsToSlices() {
    start(0, tag("a"));
    beginRebuild();

    start(1, slices("A", 0, 511));
    assertThat(obstacle()).hasValue(AN_INSTANCE);

    start(1, slices("A", 512, 1023));
    assertThat(obstacle().orElseThrow()).startsWith("an operator");
  }

  @Test
  @DisplayName("an operator ends the move from a foreign source, because a tag may be missing")
  void fromForeignSource() {
    group.execute(new Register(NAME, 0, "1", Optional.of(List.of()), List.of()));
    var partition =
        StoredOffset.initial("topic-0", true).next(1, Optional.of(TestEvents.payload(1)));
    group.execute(new Commit(NAME, 0, List.of(partition), Optional.empty()));
    beginRebuild();

    start(1, tag("a"));

    assertThat(obstacle().orElseThrow()).startsWith("an operator");
  }

  @Test
  @DisplayName("it waits for an index that answers queries in the old rows")
  void index() {
    start(0, tag("a"), "i", "j");
    beginRebuild();
    start(1, tag("a"), "i");
    var rows = TestRows.commit(NAME, TestRows.put("k", "v")).transaction();
    group.execute(new Commit(NAME, 1, List.of(), rows));

    start(1, tag("a"), "i", "j");

    assertThat(obstacle()).hasValue("index j to be filled");
  }

  @Test
  @DisplayName("with a source that is partly foreign, it waits for an operator")
  void foreignSource() {
    start(0, tag("a"));
    beginRebuild();
    start(1, tag("a"));

    var partition =
        StoredOffset.initial("topic-0", true).next(1, Optional.of(TestEvents.payload(1)));
    group.execute(new Commit(NAME, 1, List.of(partition), Optional.empty()));

    assertThat(obstacle().orElseThrow()).startsWith("an operator");
  }
}
