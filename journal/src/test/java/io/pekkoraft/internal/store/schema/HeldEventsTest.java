package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.keyKinds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionHolds;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.ResetNumbers;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SweepRequests.Swept;
import io.pekkoraft.internal.store.TestEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HeldEventsTest {
  private static final String ID = "Cart|1";
  private static final Feed TAG = new Feed(Kind.EVENTS_BY_TAG, "a");
  private static final Feed OTHER_TAG = new Feed(Kind.EVENTS_BY_TAG, "other");

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1);

  private FeedPage pageOfProjection(Feed feed, long after) {
    return group.execute(new Fetch(0, feed, after).forProjection());
  }

  private List<Long> numbersForProjections() {
    return pageOfProjection(TAG, 0).entries().stream().map(Entry::number).toList();
  }

  /** Starts the view "v" on the tag, writes events, and returns their offsets. */
  private List<Long> viewWithEvents(int count) {
    group.execute(TestRows.register("v", List.of()));
    group.execute(append(ID, 1, count));
    return TestEvents.entries(group, TAG).stream().map(Entry::offset).toList();
  }

  @Test
  @DisplayName("a projection still gets deleted events, but the entity and a query do not")
  void hiddenButHeld() {
    var offsets = viewWithEvents(5);
    group.execute(TestRows.processedTo("v", offsets.get(1)));

    group.execute(new DeleteEvents(ID, 4));

    assertThat(numbersForProjections()).containsExactly(3L, 4L, 5L);
    assertThat(pageOfProjection(TAG, offsets.get(1)).hasGap()).isFalse();
    assertThat(TestEvents.entries(group, TAG)).extracting(Entry::number).containsExactly(5L);
    assertThat(TestEvents.entries(group, new Feed(Kind.ALL_EVENTS, ""))).hasSize(1);
    assertThat(group.execute(TestEvents.replay(ID, 1)).events()).hasSize(1);
  }

  @Test
  @DisplayName("a sweep writes nothing while it must wait, and leaves no key once it may go on")
  void release() {
    var offsets = viewWithEvents(3);
    group.execute(new SaveSnapshot(ID, TestEvents.snapshot(3, 1)));
    group.execute(new DeleteEntity(ID, 3));
    var before = WriterHandover.lastOffset(group);

    assertThat(keyKinds(group)).contains("eee", "k").doesNotContain("s", "g");
    assertThat(HeldEvents.find(group, "", 9, ProjectionRules.DECIDER.holds(group)))
        .containsExactly(
            new HeldEvents.Found(
                ID, HeldEvents.read(new Keys(ID), group).deletionOf(1, 0), 3, true, List.of("v")));
    assertThat(group.execute(new Sweep(ID))).isEqualTo(new Swept(false, List.of("v")));
    assertThat(WriterHandover.lastOffset(group)).isEqualTo(before);

    group.execute(TestRows.processedTo("v", offsets.get(2)));
    assertThat(group.execute(new Sweep(ID))).isEqualTo(Swept.COMPLETE);
    assertThat(keyKinds(group)).doesNotContain("e", "E", "T", "k");
  }

  @Test
  @DisplayName("a projection of another tag or type holds nothing back, and has no gap")
  void otherSources() {
    var others = List.of(new Feed(Kind.EVENTS_BY_TAG, "c"), new Feed(Kind.EVENTS_BY_TYPE, "Order"));
    group.execute(new Register("p", 0, "k", Optional.empty(), others));
    group.execute(append(ID, 1, 3));

    group.execute(new DeleteEvents(ID, 3));

    assertThat(keyKinds(group)).doesNotContain("e", "k");
    assertThat(others).noneMatch(feed -> pageOfProjection(feed, 0).hasGap());
  }

  @Test
  @DisplayName("a page has a gap exactly if an event of its slices was swept after its start")
  void gap() {
    var offsets = viewWithEvents(4);
    for (var to = 1; to <= 3; to++) {
      group.execute(new DeleteEvents(ID, to));
      group.execute(new Sweep(ID, Optional.of(DeletionHolds.EXPIRED)));
    }

    assertThat(pageOfProjection(TAG, offsets.get(2) - 1).hasGap()).isTrue();
    assertThat(pageOfProjection(TAG, offsets.get(2)).hasGap()).isFalse();
    var otherSlices = new Feed(Kind.EVENTS_BY_TYPE, "Cart", 0, Slices.sliceOf(ID) - 1);
    assertThat(pageOfProjection(otherSlices, 0).hasGap()).isFalse();
    assertThat(keyKinds(group).replaceAll("[^X]", "")).as("two tags, the type, and all").hasSize(4);
  }

  @Test
  @DisplayName("events with many different tags give no gap to the projection of another tag")
  void manyTags() {
    var events =
        LongStream.rangeClosed(1, 1000)
            .mapToObj(number ->
                new EventRecord(
                    number,
                    7,
                    "w",
                    TestEvents.payload(1),
                    "",
                    Optional.empty(),
                    Set.of("t" + number)))
            .toList();
    group.execute(new Append(ID, 0, events));

    group.execute(new DeleteEvents(ID, 1000));

    assertThat(pageOfProjection(TAG, 0).hasGap()).isFalse();
    assertThat(pageOfProjection(new Feed(Kind.EVENTS_BY_TAG, "t999"), 0).hasGap()).isTrue();
  }

  @Test
  @DisplayName("each deletion of an entity expires at its own time")
  void ownTimes() {
    viewWithEvents(4);
    group.execute(new DeleteEvents(ID, 1));
    var first = WriterHandover.lastOffset(group);
    group.execute(new DeleteEvents(ID, 3));

    var holds = ProjectionRules.DECIDER.holds(group).within(Long.MAX_VALUE, first);
    group.execute(new Sweep(ID, Optional.of(holds)));

    assertThat(numbersForProjections()).containsExactly(2L, 3L, 4L);
  }

  @Test
  @DisplayName("of many deletions, none is dated later, and none much earlier, than it was")
  void manyDeletions() {
    var held = HeldEvents.NONE;
    for (var number = 1; number <= 1000; number++) {
      held = held.with(new HeldEvents.Step(number, number));
    }

    assertThat(held.steps()).hasSize(HeldEvents.MAX_STEPS);
    for (var number = 1L; number <= 1000; number++) {
      assertThat(held.deletionOf(number, -1)).isBetween(Math.max(1, number - 150), number);
    }
  }

  @Test
  @DisplayName("projections that were read before a deletion do not release it")
  void staleProjections() {
    var stale = ProjectionHolds.of(List.of()).within(WriterHandover.lastOffset(group), 0);
    viewWithEvents(2);
    group.execute(new DeleteEvents(ID, 2));

    group.execute(new Sweep(ID, Optional.of(stale)));

    assertThat(numbersForProjections()).containsExactly(1L, 2L);
  }

  @Test
  @DisplayName("a rebuild holds events back before its instances have started")
  void rebuild() {
    var offsets = viewWithEvents(2);
    group.execute(TestRows.processedTo("v", offsets.get(1)));
    group.execute(new ChangeRebuild("v", 1, ChangeRebuild.Step.BEGIN));

    group.execute(new DeleteEvents(ID, 1));
    assertThat(numbersForProjections()).containsExactly(1L, 2L);

    group.execute(new Clear("v", 0, /* drops= */ false));
    group.execute(new DeleteEvents(ID, 2));
    assertThat(numbersForProjections()).containsExactly(1L, 2L);
  }

  @Test
  @DisplayName("after a rebuild, a tag whose instance has not started again holds its events back")
  void formerTag() {
    start(0, "other", OTHER_TAG);
    start(0, "a", TAG);
    group.execute(append(ID, 1, 2));
    group.execute(new Clear("p", 0, /* drops= */ false));
    group.execute(new Clear("p", 1, /* drops= */ false));
    start(2, "other", OTHER_TAG);

    group.execute(new DeleteEvents(ID, 1));
    assertThat(numbersForProjections()).containsExactly(1L, 2L);

    group.execute(new Clear("p", 2, /* drops= */ true));
    group.execute(new DeleteEvents(ID, 2));
    assertThat(numbersForProjections()).isEmpty();
  }

  @Test
  @DisplayName("a rebuild with a wholly different source holds nothing back for the former one")
  void replacedTag() {
    start(0, "a", TAG);
    group.execute(append(ID, 1, 1));
    group.execute(new Clear("p", 0, /* drops= */ false));
    start(1, "other", OTHER_TAG);

    group.execute(new DeleteEvents(ID, 1));

    assertThat(numbersForProjections()).isEmpty();
  }

  @Test
  @DisplayName("an instance with two tags holds both while its next run has reported only one")
  void restartWithTwoTags() {
    start(0, "both", OTHER_TAG, TAG);
    group.execute(append(ID, 1, 1));
    start(0, "both", OTHER_TAG);

    group.execute(new DeleteEvents(ID, 1));

    assertThat(numbersForProjections()).containsExactly(1L);
  }

  private void start(long buildNumber, String key, Feed... feeds) {
    group.execute(new Register("p", buildNumber, key, Optional.empty(), List.of(feeds)));
  }

  @Test
  @DisplayName("the numbers of an id are not reset while a projection needs its events")
  void reset() {
    var offsets = viewWithEvents(2);
    group.execute(new DeleteEvents(ID, 2));

    assertThatThrownBy(() -> group.execute(new ResetNumbers(ID, 2, 0)))
        .isInstanceOf(SequenceConflict.class);

    group.execute(TestRows.processedTo("v", offsets.get(1)));
    group.execute(new ResetNumbers(ID, 2, 0));
    assertThat(keyKinds(group)).doesNotContain("e", "k", "h");
  }

  @Test
  @DisplayName("an id that is used again after its deletion keeps the order of its events")
  void reuse() {
    viewWithEvents(2);
    group.execute(new DeleteEntity(ID, 2));

    group.execute(append(ID, 4, 4));

    assertThat(numbersForProjections()).containsExactly(1L, 2L, 4L);
    assertThat(TestEvents.entries(group, TAG)).extracting(Entry::number).containsExactly(4L);
  }

  @Test
  @DisplayName("a sweep names the projections that have yet to learn of a deleted state")
  void tombstone() {
    var states = new Feed(Kind.STATES_BY_TAG, "t");
    group.execute(new Register("v", 0, "k", Optional.empty(), List.of(states)));
    group.execute(new SaveState(ID, TestEvents.state(1, 1, 1)));
    group.execute(new DeleteState(ID, 2, 2));

    assertThat(group.execute(new Sweep(ID))).isEqualTo(new Swept(false, List.of("v")));

    group.execute(TestRows.processedTo("v", TestEvents.entries(group, states).get(0).offset()));
    assertThat(group.execute(new Sweep(ID))).isEqualTo(Swept.COMPLETE);
  }

  @Test
  @DisplayName("events that another journal has deleted are a gap for a reader from the beginning")
  void migrated() {
    var ofType = new Feed(Kind.EVENTS_BY_TYPE, "Cart");
    group.execute(new Register("p", 0, "k", Optional.empty(), List.of(ofType)));
    group.execute(Append.imported(ID, List.of(EventRecord.placeholder(5)), List.of(70L)));

    group.execute(new DeleteEvents(ID, 5));

    assertThat(pageOfProjection(ofType, 0).entries()).isEmpty();
    assertThat(pageOfProjection(ofType, 0).hasGap()).isTrue();
    assertThat(pageOfProjection(TAG, 0).hasGap()).isTrue();
    assertThat(pageOfProjection(TAG, 3).hasGap()).isFalse();
  }

  @Test
  @DisplayName("an export has a mark in the place of the events that are held back")
  void export() {
    var offsets = viewWithEvents(3);
    group.execute(new DeleteEvents(ID, 2));

    var content = new GroupContent(group);
    var numbers = new ArrayList<Long>();
    content.events(
        ID,
        EntityHead.read(group, ID),
        (offset, tags) -> true,
        (event, offset, skipped) -> numbers.add(event.sequenceNr()));
    var marks = new ArrayList<DeletionMark>();
    content.deletionMarks(marks::add);

    assertThat(numbers).containsExactly(3L);
    assertThat(marks)
        .contains(new DeletionMark(Slices.sliceOf(ID), FeedTopic.of(TAG).hash(), offsets.get(1)));
  }
}
