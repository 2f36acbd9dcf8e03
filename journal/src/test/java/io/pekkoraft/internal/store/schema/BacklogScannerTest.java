package io.pekkoraft.internal.store.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SourceBacklog;
import io.pekkoraft.internal.store.SourceBacklog.Waiting;
import io.pekkoraft.internal.store.TestEvents;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link BacklogScanner} finds a projection's backlog in an event group, that is, the
 * entries after the offset up to which the projection has processed its source.
 */
class BacklogScannerTest {
  private static final Feed TAG = new Feed(Kind.EVENTS_BY_TAG, "a");

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1_000_000);

  /** Returns the offset of the event, whose timestamp is its number. */
  private long write(String id, long number, String... tags) {
    var payload = TestEvents.event(number, "w", 1).payload();
    var event = new EventRecord(number, number, "w", payload, "", Optional.empty(), Set.of(tags));
    group.execute(new Append(id, Append.ANY, List.of(event)));
    return group.execute(new LocateEvent(id, number)).offset();
  }

  /** The timestamp of the first entry behind an offset, if there is one. */
  private List<Long> behind(Feed feed, long offset, long upTo) {
    var position = new Position(feed, Optional.of("k"), OptionalLong.of(offset));
    var backlog = group.execute(new FindBacklog(0, List.of(position), upTo, false));
    return backlog.waiting().stream().map(Waiting::timestamp).toList();
  }

  @Test
  @DisplayName("only entries of the feed count, behind the position and up to the target")
  void bounds() {
    var first = write("Order|1", 1, "a");
    var other = write("Order|1", 2, "b");
    var last = write("Order|1", 3, "a");
    write("Order|1", 4);

    assertThat(behind(TAG, 0, SourceBacklog.NOW)).containsExactly(1L);
    assertThat(behind(TAG, first, other)).isEmpty();
    assertThat(behind(TAG, first, last)).containsExactly(3L);
    assertThat(behind(TAG, Offsets.ofPart(last, 0, 2), last)).containsExactly(3L);
    assertThat(behind(TAG, last, SourceBacklog.NOW)).isEmpty();
  }

  @Test
  @DisplayName("all events are those of each entity type, in one namespace")
  void allEvents() {
    write("@tenant:Order|1", 1);
    write("Order|1", 2);
    var last = write("Cart|1", 3);

    assertThat(behind(new Feed(Kind.ALL_EVENTS, ""), 0, SourceBacklog.NOW)).containsExactly(2L);
    assertThat(behind(new Feed(Kind.ALL_EVENTS, ""), last, SourceBacklog.NOW)).isEmpty();
    assertThat(behind(new Feed(Kind.ALL_EVENTS, "@tenant:"), 0, SourceBacklog.NOW))
        .containsExactly(1L);
  }

  @Test
  @DisplayName("a search that gives up among other slices does not report an empty backlog")
  void otherSlices() {
    var slice = Slices.sliceOf("Order|1");
    var feed = new Feed(Kind.EVENTS_BY_TYPE, "Order", slice, slice);
    var first = write("Order|2", 1);
    assertThat(behind(feed, 0, SourceBacklog.NOW)).isEmpty();

    for (var number = 2; number <= BacklogScanner.MAX_ENTRIES; number++) {
      write("Order|2", number);
    }
    write("Order|1", 7);

    assertThat(behind(feed, 0, SourceBacklog.NOW)).containsExactly(0L);
    assertThat(behind(feed, first, SourceBacklog.NOW)).containsExactly(7L);
  }

  @Test
  @DisplayName("a durable state that has moved beyond the target still counts")
  void movedState() {
    group.execute(new SaveState("Cart|1", TestEvents.state(1, 5, 1)));
    var target = WriterHandover.lastOffset(group);
    group.execute(new SaveState("Cart|1", TestEvents.state(2, 6, 1)));
    var states = new Feed(Kind.STATES_BY_TYPE, "Cart");

    assertThat(behind(states, 0, target)).hasSize(1);
    assertThat(behind(states, WriterHandover.lastOffset(group), target)).isEmpty();
  }
}
