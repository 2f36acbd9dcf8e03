package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.schema.FeedTopic;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class WatermarkTest {
  private static final Watch NEXT = new Watch(0, 0, Watch.NEXT_WRITE, true);

  private final ScriptedGroup group = new ScriptedGroup();
  private final ScriptedGroup.Node one = group.new Node();
  private final ScriptedGroup.Node two = group.new Node();

  @BeforeEach
  void electOne() {
    group.elect(one, 0);
    group.settle();
  }

  private long lastOffset() {
    return WriterHandover.read(group.data).lastOffset();
  }

  private long promiseNow() {
    return one.run(Watch.until(0, one.clock.now())).join().watermark();
  }

  private static int topic(Kind kind, String name) {
    return FeedTopic.of(new Feed(kind, name)).hash();
  }

  @Test
  @DisplayName("a commit answers a watch at once, with the topics of the write")
  void pushes() {
    var watch = one.submit(NEXT);
    one.submit(append("A|1", 1, 1));
    group.decide();
    assertThat(watch).isNotDone();

    group.settle();

    assertThat(watch).isCompleted();
    assertThat(watch.join().topics().orElseThrow())
        .containsExactlyInAnyOrder(
            topic(Kind.EVENTS_BY_TAG, "a"),
            topic(Kind.EVENTS_BY_TAG, "b"),
            topic(Kind.EVENTS_BY_TYPE, "A"),
            topic(Kind.EVENTS_BY_ID, "A|1"),
            topic(Kind.IDS, ""),
            topic(Kind.ALL_EVENTS, ""));
  }

  @Test
  @DisplayName("the write of a projection answers no watch of a query")
  void projection() {
    var ofQuery = one.submit(NEXT);

    one.run(new Register("v", 0, "k", Optional.empty(), List.of()));

    assertThat(ofQuery).isNotDone();
  }

  @Test
  @DisplayName("a watch that is further behind than the writer remembers gets no list of topics")
  void forgets() {
    one.submit(NEXT);
    for (var id = 0; id < RecentWrites.MAX_CHANGES / 4; id++) {
      one.submit(append("A|" + id, 1, 1));
    }
    group.settle();

    assertThat(one.run(NEXT).join().topics()).isEmpty();
  }

  @Test
  @DisplayName("an idle watch is answered after a while, and asks nothing of the Raft group")
  void idle() {
    var watch = one.submit(NEXT);
    group.host.pass(PendingWatches.MAX_HOLD);

    assertThat(watch).isCompleted();
    assertThat(group.fenceReads).isZero();
    assertThat(group.uncommitted).isEmpty();
  }

  @Test
  @DisplayName("one batch serves all promises up to its ceiling, and none before it is committed")
  void ceiling() {
    var first = one.submit(Watch.until(0, one.clock.now()));
    group.decide();
    assertThat(first).isNotDone();
    group.settle();
    group.host.pass(Duration.ofMillis(200));

    assertThat(promiseNow()).isEqualTo(one.clock.now());
    assertThat(group.fence.lastBatch()).isOne();
  }

  @Test
  @DisplayName("a writer keeps its promise when its clock is set back")
  void clockSetBack() {
    promiseNow();
    group.host.pass(Duration.ofMillis(100));
    var promised = one.run(Watch.end(0)).join().watermark();
    one.skewMicros = -1_000_000;
    one.run(append("A|1", 1, 1));

    assertThat(lastOffset()).isGreaterThan(promised);
  }

  @Test
  @DisplayName("a successor with a slow clock keeps what the deposed writer still promises")
  void deposedWriterAnswers() {
    promiseNow();
    two.skewMicros = -3_600_000_000L;
    group.elect(two, 0);
    var write = two.submit(append("A|1", 1, 1));
    var watch = one.submit(NEXT);
    group.settleWithTimers();

    assertThat(write).isCompleted();
    assertThat(watch.join().watermark()).isLessThan(lastOffset());
  }

  @Test
  @DisplayName("a successor waits for the ceiling, so that its offsets are not ahead of time")
  void successorWaits() {
    promiseNow();
    group.elect(two, 0);
    var ahead =
        two.submit(append("A|1", 1, 1)).thenApply(done -> two.clock.microsUntil(lastOffset()));
    group.settleWithTimers();

    assertThat(ahead).isCompletedWithValue(1L);
  }

  @Test
  @DisplayName("a write that waits during a backup's pause comes after all that the backup has")
  void pause() {
    var resume = one.writer.pause(Duration.ofSeconds(1), () -> {});
    one.submit(append("A|1", 1, 1));
    group.settle();
    group.host.pass(Duration.ofMillis(5));
    var inOtherGroup = one.clock.now();
    resume.run();
    group.settle();

    assertThat(lastOffset()).isGreaterThan(inOtherGroup);
  }

  @Test
  @DisplayName("a deposed leader refuses the watches that it holds")
  void deposed() {
    var watch = one.submit(NEXT);
    group.decide();
    group.elect(two, 0);
    one.writer.leadershipLost();
    group.settle();

    assertThat(failureOf(watch)).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a leader that has stopped holds no watch")
  void stopped() {
    one.isStopped = true;
    group.elect(two, 0);
    group.settle();

    assertThat(failureOf(one.run(NEXT))).isInstanceOf(NotLeader.class);
  }
}
