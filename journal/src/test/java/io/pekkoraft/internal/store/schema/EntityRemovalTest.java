package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.keyKinds;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.FindSharedRemoval;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import io.pekkoraft.internal.store.InMemoryClient;
import io.pekkoraft.internal.store.TestEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests which events of an entity a projection receives when the whole entity is removed, depending
 * on whether the projection started before or after the removal.
 */
class EntityRemovalTest {
  private static final String ID = "Cart|1";
  private static final Feed TAG = new Feed(Kind.EVENTS_BY_TAG, "a");

  private final InMemoryClient store = new InMemoryClient();
  private final InMemoryEventGroup group = store.group;

  private FeedPage page(long start, long after) {
    return group.execute(new Fetch(0, TAG, after).forProjection(start));
  }

  private List<Long> numbers(long start) {
    return page(start, 0).entries().stream().map(Entry::number).toList();
  }

  private long offsetOf(String id, long number) {
    return group.execute(new LocateEvent(id, number)).offset();
  }

  /** Starts the view "v", which holds deletions back, and returns the end of the store. */
  private long holdBack() {
    group.execute(TestRows.register("v", List.of()));
    return store.end();
  }

  private void forceSweep() {
    group.execute(new Sweep(ID, Optional.of(DeletionHolds.EXPIRED)));
  }

  @Test
  @DisplayName("a removed entity is a gap only for a projection that has started before")
  void swept() {
    group.execute(append(ID, 1, 3));
    var before = store.end();

    group.execute(new DeleteEntity(ID, 3));

    assertThat(page(store.end(), 0).hasGap()).isFalse();
    assertThat(page(before, before - 1).hasGap()).isTrue();
    assertThat(page(before, before).hasGap()).isFalse();
    assertThat(page(SourceStarts.BEGINNING, 0).hasGap()).isTrue();
    assertThat(keyKinds(group)).doesNotContain("q");
  }

  @Test
  @DisplayName("a cleanup of an entity remains a gap for a projection that starts later")
  void cleanup() {
    group.execute(append(ID, 1, 3));

    group.execute(
        new DeleteEntity(
            ID, 3, Optional.empty(), false, DeleteEntity.UNFENCED, /* isRemoval= */ false));

    assertThat(page(store.end(), 0).hasGap()).isTrue();
  }

  @Test
  @DisplayName("a new projection does not get the last events of an entity that wait for another")
  void partlySwept() {
    var early = holdBack();
    group.execute(append(ID, 1, 5));
    group.execute(TestRows.processedTo("v", offsetOf(ID, 3)));
    group.execute(new DeleteEntity(ID, 5));
    var late = store.end();

    assertThat(numbers(early)).containsExactly(4L, 5L);
    assertThat(numbers(late)).isEmpty();

    forceSweep();
    assertThat(page(late, 0).hasGap())
        .as("the sweep follows the start, but not the removal")
        .isFalse();
    assertThat(page(early, 0).hasGap()).isTrue();
    assertThat(keyKinds(group)).doesNotContain("q");
  }

  @Test
  @DisplayName("the mark of a sweep in several batches has the last event")
  void severalBatches() {
    group.execute(append(ID, 1, 3000));
    var last = store.end();

    group.execute(new DeleteEntity(ID, 3000));

    assertThat(page(store.end(), 0).hasGap()).isFalse();
    assertThat(page(last, last - 1).hasGap()).isTrue();
    assertThat(keyKinds(group)).doesNotContain("q", "e");
  }

  @Test
  @DisplayName("events that retention has deleted before the removal remain a gap")
  void retentionFirst() {
    holdBack();
    group.execute(append(ID, 1, 4));
    var second = offsetOf(ID, 2);
    group.execute(new DeleteEvents(ID, 2));
    group.execute(new DeleteEntity(ID, 4));
    var start = store.end();
    assertThat(numbers(start)).as("without the last event, the first would leave rows").isEmpty();

    forceSweep();

    assertThat(page(start, second - 1).hasGap()).isTrue();
    assertThat(page(start, second).hasGap()).isFalse();
  }

  @Test
  @DisplayName("a projection gets each life of an id that was not over at its start")
  void recreated() {
    var first = holdBack();
    group.execute(append(ID, 1, 2));
    group.execute(new DeleteEntity(ID, 2));
    group.execute(append(ID, 4, 5));
    var second = store.end();
    group.execute(new DeleteEntity(ID, 5));
    group.execute(append(ID, 7, 7));
    var third = store.end();

    assertThat(numbers(first)).containsExactly(1L, 2L, 4L, 5L, 7L);
    assertThat(numbers(second)).containsExactly(4L, 5L, 7L);
    assertThat(numbers(third)).containsExactly(7L);

    forceSweep();
    assertThat(page(second, 0).hasGap()).isTrue();
    assertThat(page(third, 0).hasGap()).isFalse();
  }

  @Test
  @DisplayName("a new projection gets the events of an entity that was put back only once")
  void undeleted() {
    holdBack();
    group.execute(append(ID, 1, 2));
    var history = group.execute(TestEvents.replay(ID, 1));
    group.execute(new DeleteEntity(ID, 2));
    var start = store.end();

    group.execute(new Undelete(ID, 3, history, Optional.empty(), Optional.empty()));

    assertThat(numbers(start)).containsExactly(4L, 5L);
    forceSweep();
    assertThat(numbers(start)).containsExactly(4L, 5L);
    assertThat(page(start, 0).hasGap()).isFalse();
  }

  @Test
  @DisplayName("the removal of an entity that was read does not revive an older one in its slice")
  void sameSlice() {
    var neighbor =
        IntStream.iterate(2, it -> it + 1)
            .mapToObj(it -> "Cart|" + it)
            .filter(it -> Slices.sliceOf(it) == Slices.sliceOf(ID))
            .findFirst()
            .orElseThrow();
    group.execute(append(neighbor, 1, 1));
    var read = store.end();
    group.execute(append(ID, 1, 1));
    group.execute(new DeleteEntity(ID, 1));
    var start = store.end();

    group.execute(new DeleteEntity(neighbor, 1));

    assertThat(page(start, read).hasGap()).isFalse();
    assertThat(page(start, read - 1).hasGap()).isTrue();
  }

  @Test
  @DisplayName("neither a rebuild nor a view that is behind reads the mark of each removed entity")
  void manyRemovals() {
    var ids = IntStream.range(0, 100).mapToObj(it -> "Cart|" + it).toList();
    ids.forEach(id -> group.execute(append(id, 1, 1)));
    var processedTo = store.end();
    ids.forEach(id -> group.execute(new DeleteEntity(id, 1)));

    var ofRebuild = new NeededEvents(TAG, 0, 0, store.end());
    var ofOldView = new NeededEvents(TAG, processedTo, 0, SourceStarts.BEGINNING);
    for (var needed : List.of(ofRebuild, ofOldView)) {
      var handle = new ScanCounter();
      assertThat(DeletionMarks.hasGap(needed, handle)).isFalse();
      assertThat(DeletionMarks.find(new FindDeletions(0, List.of(needed), false), handle))
          .isEmpty();
      assertThat(handle.visited).isLessThanOrEqualTo(2);
    }
  }

  /** Counts the keys that forward scans of the group visit. */
  private final class ScanCounter extends InMemoryHandle {
    int visited;

    @Override
    public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      group.scan(
          from,
          to,
          (key, value) -> {
            visited++;
            return visitor.test(key, value);
          });
    }

    @Override
    public void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      group.scanBackward(from, to, visitor);
    }
  }

  @Test
  @DisplayName("a purge leaves no removal that could hide the events of a new copy")
  void purged() {
    holdBack();
    group.execute(append(ID, 1, 2));
    group.execute(new DeleteEntity(ID, 2));

    assertThat(group.execute(new Purge(ID))).isTrue();

    assertThat(keyKinds(group)).doesNotContain("q", "Q");
  }

  @Test
  @DisplayName("an export has the same marks of a removal before and after its sweep")
  void export() {
    holdBack();
    group.execute(append(ID, 1, 4));
    var last = store.end();
    group.execute(TestRows.processedTo("v", offsetOf(ID, 2)));
    group.execute(new DeleteEntity(ID, 4));
    var held = exportedMarks();

    forceSweep();

    assertThat(held).hasSize(8).allMatch(it -> it.offset() == last);
    assertThat(held).filteredOn(it -> it.removedAt() > last).hasSize(4);
    assertThat(exportedMarks()).isEqualTo(held);
  }

  @Test
  @DisplayName("an export has the marks of a removal, also if the hash of a topic begins with 0xff")
  void exportOfHighestHashes() {
    var id =
        IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "Type" + i + "WithLongName")
                .filter(type -> new FeedTopic(Kind.EVENTS_BY_TYPE, type).hash() >>> 24 == 0xff)
                .findFirst()
                .orElseThrow()
            + "|1";
    group.execute(append(id, 1, 4));

    group.execute(new DeleteEntity(id, 4));

    assertThat(exportedMarks()).filteredOn(it -> it.removedAt() > 0).hasSize(4);
  }

  private List<DeletionMark> exportedMarks() {
    var marks = new ArrayList<DeletionMark>();
    new GroupContent(group).deletionMarks(marks::add);
    new GroupContent(group).removalMarks(marks::add);
    return marks;
  }

  @Test
  @DisplayName("a removal is shared by the tags of its events, whether or not these are swept")
  void sharedByTags() {
    var before = holdBack();
    group.execute(append(ID, 1, 2));
    group.execute(new DeleteEntity(ID, 2));

    for (var i = 0; i < 2; i++) {
      assertThat(isShared("b", before, store.end())).isTrue();
      assertThat(isShared("c", before, store.end())).isFalse();
      assertThat(isShared("b", 0, before)).isFalse();
      assertThat(isShared("b", store.end(), store.end() + 1)).isFalse();
      forceSweep();
    }
  }

  private boolean isShared(String otherTag, long after, long upTo) {
    var others = List.of(new Feed(Kind.EVENTS_BY_TAG, otherTag));
    return group.execute(new FindSharedRemoval(0, TAG, others, after, upTo));
  }
}
