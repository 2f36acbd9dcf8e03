package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.AwaitView;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WaitReply;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.WaitGoal;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.WaitRequests.WatchWaits;
import io.pekkoraft.internal.store.schema.InMemoryHandle;
import io.pekkoraft.internal.store.schema.RequestRules;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how the writer of an event group holds the requests of readers that wait for a view, and
 * when it answers them. At the start of each test, an entity has five events, and the view's
 * projection instance has committed the first two.
 */
class HeldWaitsTest {
  private static final Duration HOLD = Duration.ofSeconds(10);
  private static final Register START =
      new Register(
          "v", 0, "k", Optional.of(List.of()), List.of(new Feed(Feed.Kind.EVENTS_BY_TYPE, "A")));

  private final ScriptedGroup group = new ScriptedGroup();
  private final ScriptedGroup.Node one = group.new Node();
  private final ScriptedGroup.Node two = group.new Node();
  private long revision;

  @BeforeEach
  void startView() {
    group.elect(one, 0);
    one.run(START);
    one.run(append("A|1", 1, 5));
    one.run(commitOf(1));
    one.run(commitOf(2));
  }

  private Commit commitOf(long sequenceNr) {
    var offset = group.data.execute(new LocateEvent("A|1", sequenceNr)).offset();
    var stored =
        new StoredOffset("k", false, ++revision, 1, Optional.of(SourcePositions.payloadOf(offset)));
    return new Commit("v", 0, List.of(stored), Optional.empty());
  }

  private static AwaitView waitFor(long sequenceNr) {
    var goal = new WaitGoal.Event("A|1", sequenceNr, Optional.empty());
    return new AwaitView("v", goal, /* isOnlyGroup= */ true, List.of(), HOLD.toMillis());
  }

  private CompletableFuture<WaitReply> held(long sequenceNr) {
    var wait = one.submit(waitFor(sequenceNr));
    group.settle();
    assertThat(wait).isNotDone();
    return wait;
  }

  private static void assertIncluded(CompletableFuture<WaitReply> wait) {
    assertThat(wait).isCompletedWithValueMatching(it -> it.equals(WaitReply.included(it.goal())));
  }

  @Test
  @DisplayName("a commit releases the waits up to its offset, without a further quorum round")
  void releasesInOrder() {
    var waits = List.of(held(5), held(3), held(4));
    var fenceReads = group.fenceReads;
    var decisions = group.decisions;

    one.run(commitOf(4));

    assertThat(waits.get(0)).isNotDone();
    assertIncluded(waits.get(1));
    assertIncluded(waits.get(2));
    assertThat(group.decisions - decisions).as("the commit and two waits").isEqualTo(3);
    assertThat(group.fenceReads).isEqualTo(fenceReads);
  }

  @Test
  @DisplayName("the waits that are evaluated together read the state of the projection once")
  void sharedState() {
    assertThat(scansFor(List.of(waitFor(3), waitFor(4), waitFor(5))))
        .isPositive()
        .isEqualTo(scansFor(List.of(waitFor(3))));
  }

  /** Counts the scans of the projection's own records, whose keys begin with 'j' or 'w'. */
  private int scansFor(List<AwaitView> waits) {
    var scans = new AtomicInteger();
    var counting =
        new InMemoryHandle() {
          @Override
          public Optional<byte[]> get(byte[] key) {
            return group.data.get(key);
          }

          @Override
          public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
            scans.addAndGet(from[0] == 'j' || from[0] == 'w' ? 1 : 0);
            group.data.scan(from, to, visitor);
          }
        };
    RequestRules.decideSome(waits, counting, ProjectionRules.DECIDER, true, _ -> _ -> {});
    return scans.get();
  }

  /** Commits a write after a wait was decided, and before the writer has got that decision. */
  private CompletableFuture<WaitReply> overtakenByCommit(long sequenceNr) {
    group.decide();
    var wait = one.submit(waitFor(sequenceNr));
    group.host.runTasks();
    group.reads.remove(0).run(); // The confirmation.
    group.host.runTasks();
    group.commitOne();
    group.host.runTasks();
    group.settle();
    return wait;
  }

  @Test
  @DisplayName("a wait notices the commit that overtakes its decision")
  void commitOvertakesDecision() {
    one.submit(commitOf(3));

    assertIncluded(overtakenByCommit(3));
  }

  @Test
  @DisplayName("the same holds for an operator who sets the offset")
  void operatorOvertakesDecision() {
    var value = commitOf(3).offsets().get(0).value();
    var byOperator = new StoredOffset("k", false, Commit.ANY_REVISION, 0, value);
    one.submit(new Commit("v", 0, List.of(byOperator), Optional.empty()));

    assertIncluded(overtakenByCommit(3));
  }

  @Test
  @DisplayName("a wait is answered with its obstacle when its hold expires, despite other writes")
  void holdExpires() {
    var wait = held(3);
    group.host.pass(HOLD.dividedBy(2));
    one.run(START);
    assertThat(wait).isNotDone();

    group.host.pass(HOLD.dividedBy(2));

    assertThat(wait).isCompletedWithValueMatching(it -> it.obstacle().isPresent());
  }

  @Test
  @DisplayName("a deposed leader does not confirm a wait for a view that was dropped since")
  void deposedLeader() {
    group.elect(two, 0);
    two.run(new Clear("v", 0, /* drops= */ true));

    assertThat(failureOf(one.run(waitFor(2)))).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a leader that steps down returns its waits at once, and the next one serves them")
  void leaderChange() {
    var wait = held(3);

    group.elect(two, 0);
    one.writer.leadershipLost();
    group.settle();
    assertThat(wait).isDone();
    assertThat(failureOf(wait)).isInstanceOf(NotLeader.class);

    var repeated = two.submit(waitFor(3));
    two.run(commitOf(3));
    assertIncluded(repeated);
  }

  @Test
  @DisplayName("an instance learns of a reader as soon as the reader's request arrives")
  void announcesReader() {
    var own = one.submit(new WatchWaits("v"));
    var other = one.submit(new WatchWaits("w"));
    group.settle();
    assertThat(own).isNotDone();

    one.submit(waitFor(2));
    group.host.runTasks();

    assertThat(own).isCompletedWithValue(true);
    group.settle();
    assertThat(other).isNotDone();
    group.host.pass(PendingWatches.MAX_HOLD);
    assertThat(other).isCompletedWithValue(false);
  }

  @Test
  @DisplayName("an instance also learns of a reader whose request has arrived before its own")
  void announcesEarlierReader() {
    one.submit(waitFor(3));
    group.host.runTasks();
    var beforeDecision = one.submit(new WatchWaits("v"));
    group.settle();
    var afterDecision = one.submit(new WatchWaits("v"));
    group.settle();

    assertThat(beforeDecision).isCompletedWithValue(true);
    assertThat(afterDecision).isCompletedWithValue(true);
  }
}
