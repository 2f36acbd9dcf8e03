package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static io.pekkoraft.internal.store.TestEvents.keyKinds;
import static io.pekkoraft.internal.store.TestEvents.recover;
import static io.pekkoraft.internal.store.TestEvents.replay;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.projection.state.ProjectionRequests.AwaitView;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.WaitGoal;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.LoadedEntity;
import io.pekkoraft.internal.store.RequestSender;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class WritesComeFirstTest {
  private final ScriptedGroup group = new ScriptedGroup();
  private final ScriptedGroup.Node one = group.new Node();

  @BeforeEach
  void electOne() {
    group.elect(one, 0);
    group.settle();
  }

  private int commitsUntil(CompletableFuture<?> answer) {
    var commits = 0;
    for (group.decide(); !answer.isDone(); group.decide()) {
      group.commitOne();
      commits++;
    }
    answer.join();
    return commits;
  }

  @Test
  @DisplayName("a write is proposed while thousands of recoveries and queries wait for the disk")
  void recoveryStorm() {
    for (var id = 0; id < 10_000; id++) {
      one.submit(replay("B|" + id, 1));
      one.submit(new Fetch(0, new Feed(Feed.Kind.EVENTS_BY_TAG, "a"), 0));
    }
    group.host.runTasks();
    assertThat(group.reads).hasSizeLessThan(5);
    group.reads.clear();

    assertThat(commitsUntil(one.submit(append("A|1", 1, 1)))).isOne();
  }

  @Test
  @DisplayName("thousands of lookups in views that wait for the disk hold up no other kind of read")
  void lookupStorm() {
    stall(WritesComeFirstTest::lookup);

    assertOthersAreServed(scan("other"));
  }

  @Test
  @DisplayName("thousands of scans of views that wait for the disk hold up no other kind of read")
  void scanStorm() {
    stall(WritesComeFirstTest::scan);

    assertOthersAreServed(lookup("other"));
  }

  @Test
  @DisplayName("readers that wait for a view do not hold up the reads with which it catches up")
  void waitStorm() {
    var goal = new WaitGoal.Event("A|1", 1, Optional.empty());
    for (var i = 0; i < 2000; i++) {
      one.submit(new AwaitView("view", goal, /* isOnlyGroup= */ true, List.of(), 1000));
    }
    group.host.runTasks();
    // Complete only the confirmations of the leadership. The evaluations that follow never end.
    while (group.decisions == 0) {
      group.reads.removeFirst().run();
      group.host.runTasks();
    }
    group.reads.clear();

    assertThat(one.run(new Fetch(0, new Feed(Feed.Kind.EVENTS_BY_TAG, "a"), 0))).isCompleted();
    assertThat(one.run(lookup("view"))).isCompleted();
  }

  private static EventRequest<?> lookup(String view) {
    return new ReadRows(view, List.of(TestRows.key("a")));
  }

  private static EventRequest<?> scan(String view) {
    return TestRows.scan(view, Optional.empty(), 1);
  }

  /** Submits a request for each of many views. The reads that they begin never end. */
  private void stall(Function<String, EventRequest<?>> request) {
    IntStream.range(0, 2000).forEach(view -> one.submit(request.apply("view" + view)));
    group.host.runTasks();
    group.reads.clear();
  }

  private void assertOthersAreServed(EventRequest<?> otherViewRead) {
    assertThat(one.run(otherViewRead)).isCompleted();
    assertThat(one.run(recover("A|1"))).isCompleted();
    assertThat(one.run(new Fetch(0, new Feed(Feed.Kind.EVENTS_BY_TAG, "a"), 0))).isCompleted();
    assertThat(one.run(append("A|1", 1, 1))).isCompleted();
  }

  @Test
  @DisplayName("a write waits for one batch of the sweeps after a mass deletion, and they all end")
  void massDeletion() {
    var ids = IntStream.range(0, 10).mapToObj(id -> "B|" + id).toList();
    ids.forEach(id -> one.run(append(id, 1, 2000)));
    ids.stream()
        .map(id -> one.submit(new DeleteEvents(id, 2000)))
        .toList()
        .forEach(this::commitsUntil);

    assertThat(commitsUntil(one.submit(append("A|1", 1, 1)))).isEqualTo(2);
    group.settle();
    assertThat(keyKinds(group.data)).containsOnlyOnce("e").doesNotContain("g");
  }

  @Test
  @DisplayName("a write passes large snapshots, which keep their own pieces")
  void largeSnapshots() {
    var saves =
        List.of(
            new SaveSnapshot("B|Aa", snapshot(0, 1_000_000)),
            new SaveSnapshot("B|BB", snapshot(0, 1_000_001)));
    assertThat(saves.get(0).slice()).isEqualTo(saves.get(1).slice());
    saves.forEach(one::submit);
    group.decide();

    assertThat(commitsUntil(one.submit(append("A|1", 1, 1))))
        .isLessThanOrEqualTo(LargeSnapshots.MAX_UNCOMMITTED + 1);
    group.settle();
    saves.forEach(save ->
        assertThat(one.run(recover(save.persistenceId())).join().snapshot())
            .contains(save.snapshot()));
  }

  @Test
  @DisplayName("the fencing of a node does not pass that node's large snapshot")
  void fencing() {
    var save =
        one.submit(
            new RequestSender(7, List.of()), new SaveSnapshot("B|1", snapshot(0, 1_000_000)));
    group.decide();

    commitsUntil(one.submit(new RequestSender(8, List.of(7L)), new Describe("A|1")));

    assertThat(save).isCompletedWithValue(Done.done());
  }

  @Test
  @DisplayName("a large value for which there is no memory refuses only its own read")
  void noMemory() {
    one.run(new SaveSnapshot("B|1", snapshot(0, 1_000_000)));
    var refused = new CompletableFuture<LoadedEntity>();
    var other = one.submit(recover("B|2"));
    one.writer.submit(
        List.of(
            new WriterRequest(
                RequestSender.LOCAL,
                recover("B|1"),
                bytes -> {
                  throw new Overloaded(bytes + " bytes");
                },
                LocalAsk.completing(refused))));
    group.settle();

    assertThat(failureOf(refused)).isInstanceOf(Overloaded.class).hasMessage("1000000 bytes");
    assertThat(other).isCompleted();
  }
}
