package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.keyKinds;
import static io.pekkoraft.internal.store.TestEvents.recover;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Insertion;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that a write that spans several batches is atomic, even if an election interrupts it after
 * any of its batches. A backup or a copy of a replica also contains the data as of some batch, so
 * the test covers backups and copies too.
 */
@FullTier
class InterruptedWritesTest {
  private static final String ID = "A|1";
  private static final List<Feed> FEEDS =
      List.of(
          new Feed(Feed.Kind.EVENTS_BY_TAG, "a"),
          new Feed(Feed.Kind.EVENTS_BY_ID, ID),
          new Feed(Feed.Kind.ALL_EVENTS, ""),
          new Feed(Feed.Kind.IDS, ""),
          new Feed(Feed.Kind.STATES_BY_TAG, "t"));

  private static List<Object> visibleIn(InMemoryEventGroup data) {
    var loaded = data.execute(recover(ID));
    var page = data.execute(TestEvents.replay(ID, 1)); // A repeated write has other offsets.
    var seen =
        new ArrayList<Object>(
            List.of(
                loaded.snapshot(),
                new EventPage(
                    page.events(),
                    List.of(),
                    page.hasMore(),
                    page.highestSequenceNr(),
                    page.deletedTo(),
                    page.erasedAt()),
                data.execute(new LoadState(ID))));
    for (var feed : FEEDS) {
      seen.add(TestEvents.entries(data, feed).stream().map(FeedPage.Entry::payload).toList());
    }
    return seen;
  }

  private static String dataKeys(ScriptedGroup group) {
    return keyKinds(group.data).replaceAll("[clntvx]", "");
  }

  @Test
  @DisplayName("an election after any batch of a large write leaves all of it or nothing")
  void electionAfterEachBatch() {
    var events =
        LongStream.rangeClosed(1, 1500)
            .mapToObj(number -> event(number, "w", number % 700 == 1 ? 70_000 : 2))
            .toList();
    for (var write :
        List.<Insertion>of(
            new Append(ID, 0, events),
            new SaveSnapshot(ID, snapshot(0, 300_000)),
            new SaveState(ID, state(1, 5, 300_000)))) {
      var batches = 0;
      while (isInterruptedAfter(batches, write)) {
        batches++;
      }
      assertThat(batches).isGreaterThan(BatchPipeline.MAX_IN_FLIGHT);
    }
  }

  private static boolean isInterruptedAfter(int batches, Insertion write) {
    var model = new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1);
    var nothing = visibleIn(model);
    model.execute(write);
    var group = new ScriptedGroup();
    group.elect(group.new Node(), 0);
    group.settle();
    var answer = group.leader.submit(write);
    for (var batch = 0; batch < batches; batch++) {
      group.decide();
      group.commitOne();
    }
    group.decide();
    var isInterrupted = !answer.isDone();
    assertThat(visibleIn(group.data)).isEqualTo(isInterrupted ? nothing : visibleIn(model));

    // The cleanup is interrupted too.
    group.elect(group.new Node(), 0);
    group.decide();
    group.commitOne();
    group.decide();
    group.elect(group.new Node(), 1);
    group.settleWithTimers();
    assertThat(answer.isCompletedExceptionally()).isEqualTo(isInterrupted);
    assertThat(dataKeys(group).isEmpty()).isEqualTo(isInterrupted);

    assertThat(group.leader.run(write)).isCompletedWithValue(Done.done());
    assertThat(visibleIn(group.data)).isEqualTo(visibleIn(model));
    var purges = Stream.generate(() -> group.leader.run(new Purge(ID)).getNow(false));
    assertThat(purges.limit(100).anyMatch(isGone -> isGone)).isTrue();
    assertThat(dataKeys(group)).isEmpty();
    return isInterrupted;
  }
}
