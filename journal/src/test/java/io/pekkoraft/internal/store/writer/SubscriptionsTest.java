package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedSubscription;
import io.pekkoraft.internal.store.FeedSubscription.Update;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.schema.FeedTopic;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how the writer of an event group answers a watch (a long poll for new writes) that names
 * the feeds of live queries. A feed is the sequence of entries that one query reads, such as the
 * events with one tag.
 */
class SubscriptionsTest {
  private static final Feed TAG = new Feed(Kind.EVENTS_BY_TAG, "a");
  private static final Feed LOWER_SLICES = new Feed(Kind.EVENTS_BY_TYPE, "A", 0, 511);
  private static final String LOWER_ID = TestEvents.idInGroup("A", 0, 2);
  private static final String UPPER_ID = TestEvents.idInGroup("A", 1, 2);
  private static final Update UNCHANGED = new Update(false, Optional.empty());
  private static final Update CHANGED_WITHOUT_PAGE = new Update(true, Optional.empty());

  private final ScriptedGroup group = new ScriptedGroup();
  private final ScriptedGroup.Node node = group.new Node();

  /** The offset after which the watches of a test wait. */
  private long start;

  @BeforeEach
  void writerThatHasReaders() {
    group.elect(node, 0);
    node.submit(new Watch(0, 0, Watch.NEXT_WRITE, true));
    node.run(append("First|1", 1, 1));
    start = WriterHandover.read(group.data).lastOffset();
  }

  private Fetch fetch(Feed feed) {
    return new Fetch(0, feed, SequenceRange.ALL, start, start, start, 8 << 10);
  }

  private Watch watch(Fetch... fetches) {
    var subscriptions =
        Stream.of(fetches)
            .map(it ->
                new FeedSubscription(
                    FeedTopic.of(it.feed()).hash(),
                    it.feed().minSlice(),
                    it.feed().maxSlice(),
                    Optional.of(it)))
            .toList();
    return new Watch(0, start, Watch.NEXT_WRITE, true, subscriptions, /* isSelective= */ true);
  }

  private static List<Long> numbersIn(Update update) {
    assertThat(update.page()).isPresent();
    return update.page().get().entries().stream().map(FeedPage.Entry::number).toList();
  }

  @Test
  @DisplayName("the reply has the page that a fetch returns, without a round trip to a quorum")
  void samePageAsFetch() {
    var reply = node.submit(watch(fetch(TAG), fetch(new Feed(Kind.EVENTS_BY_TAG, "other"))));

    node.run(append("A|1", 1, 2));

    assertThat(reply).isCompleted();
    var fetched = node.run(fetch(TAG).upTo(reply.join().lastOffset())).join();
    assertThat(fetched.entries()).hasSize(2);
    assertThat(reply.join().updates())
        .containsExactly(new Update(true, Optional.of(fetched)), UNCHANGED);
    assertThat(group.fenceReads).isZero();
  }

  @Test
  @DisplayName("a page ends before the writes that are not committed")
  void uncommitted() {
    var reply = node.submit(watch(fetch(TAG)));
    node.submit(append("A|1", 1, 1));
    group.decide();
    node.submit(append("A|2", 1, 3));
    group.decide();
    assertThat(reply).isNotDone();

    group.commitOne();
    group.decide();

    var update = reply.getNow(null).updates().get(0);
    assertThat(numbersIn(update)).containsExactly(1L);
    assertThat(update.page().get().readTo()).isEqualTo(WriterHandover.lastOffset(group.data));
  }

  @Test
  @DisplayName("writes to other slices or entity types do not answer the watch")
  void otherFeeds() {
    var reply = node.submit(watch(fetch(LOWER_SLICES)));

    node.run(append(UPPER_ID, 1, 1));
    node.run(append(TestEvents.idInGroup("B", 0, 2), 1, 1));
    assertThat(reply).isNotDone();

    node.run(append(LOWER_ID, 1, 1));
    assertThat(numbersIn(reply.getNow(null).updates().get(0))).containsExactly(1L);
  }

  @Test
  @DisplayName("a watch whose time is up reports a write that has committed in the same turn")
  void commitAtTimeout() {
    group.host.pass(PendingWatches.MAX_HOLD);
    // The commit precedes the timer in the writer's mailbox, and the next flush follows both.
    group.host.schedule(PendingWatches.MAX_HOLD, group::commitOne);
    var reply = node.submit(watch(fetch(TAG)));
    node.submit(append("A|1", 1, 1));
    group.decide();

    group.host.pass(PendingWatches.MAX_HOLD);
    group.settle();

    assertThat(numbersIn(reply.getNow(null).updates().get(0))).containsExactly(1L);
  }

  @Test
  @DisplayName("a new writer does not claim that a feed is unchanged by its predecessor's writes")
  void newWriter() {
    node.run(append("A|1", 1, 1));
    var next = group.new Node();
    group.elect(next, 0);

    GroupProgress reply = next.run(watch(fetch(TAG))).join();

    assertThat(reply.updates()).isEmpty();
    assertThat(reply.topics()).isEmpty();
  }

  @Test
  @DisplayName("a page with a gap, an error or a large event is left out, and the others are not")
  void leftToFetch() {
    node.run(append("Swept|1", 1, 1));
    node.run(new DeleteEvents("Swept|1", 1));
    node.run(new Append("Large|1", 0, List.of(event(1, "w", FeedPage.MAX_BYTES + 1))));
    node.run(append(LOWER_ID, 1, 1));
    var ofOtherHistory = new Fetch(0, TAG, SequenceRange.ALL, Long.MAX_VALUE, start, start, 999);

    var updates =
        node.run(
                watch(
                    fetch(new Feed(Kind.EVENTS_BY_TYPE, "Swept")).forProjection(),
                    ofOtherHistory,
                    fetch(new Feed(Kind.EVENTS_BY_TYPE, "Large")),
                    fetch(LOWER_SLICES)))
            .join()
            .updates();

    assertThat(updates.subList(0, 3)).containsOnly(CHANGED_WITHOUT_PAGE);
    assertThat(numbersIn(updates.get(3))).containsExactly(1L);
  }

  @Test
  @DisplayName("the pages of one reply share the size of a page")
  void boundedReply() {
    node.run(new Append("A|1", 0, List.of(event(1, "w", 5 << 10))));

    var updates = node.run(watch(fetch(TAG), fetch(TAG), fetch(TAG))).join().updates();

    assertThat(updates).map(it -> it.page().isPresent()).containsExactly(true, true, false);
    assertThat(updates).allMatch(Update::hasChanged);
  }

  @Test
  @DisplayName("a writer that is deposed while it reads the pages rejects the watch")
  void deposedWhileReading() {
    node.run(append("A|1", 1, 1));
    var reply = node.submit(watch(fetch(TAG)));
    group.host.runTasks();
    assertThat(group.reads).hasSize(1);

    group.elect(group.new Node(), 0);
    node.writer.leadershipLost();
    group.settle();

    assertThat(failureOf(reply)).isInstanceOf(NotLeader.class);
  }
}
