package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.eviction;
import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.schema.FencedNodes;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class FencingTest {
  private static final RequestSender EVICTED = new RequestSender(-1, List.of());
  private static final RequestSender SUCCESSOR = new RequestSender(2, List.of(EVICTED.uid()));

  private final ScriptedGroup group = new ScriptedGroup();
  private final ScriptedGroup.Node one = group.new Node();
  private final ScriptedGroup.Node two = group.new Node();

  @BeforeEach
  void electOne() {
    group.elect(one, 0);
    group.settle();
  }

  private void assertRefused(CompletableFuture<?> request) {
    group.settle();
    assertThat(failureOf(request))
        .isInstanceOfSatisfying(
            CommandRefused.class,
            refused -> assertThat(refused.reason()).isEqualTo(CommandRefused.Reason.EVICTED));
  }

  @Test
  @DisplayName(
      "once the leader's node knows an eviction, the evicted node changes and reads nothing")
  void allRequests() {
    one.submit(EVICTED, append("A|1", 1, 2));
    one.submit(EVICTED, new SaveSnapshot("A|1", snapshot(1, 3)));
    one.submit(EVICTED, new SaveState("A|1", state(1, 1, 3)));
    group.settle();
    var batches = group.fence.lastBatch();
    one.evictions = List.of(eviction(EVICTED.uid()));

    Stream.<EventRequest<?>>of(
            append("A|1", 3, 3),
            new SaveSnapshot("A|1", snapshot(2, 3)),
            new DeleteSnapshots("A|1", SnapshotCriteria.ALL),
            new DeleteEvents("A|1", 1),
            new SaveState("A|1", state(2, 2, 3)),
            new DeleteState("A|1", 2, 2),
            new DeleteEntity("A|1", 2),
            new Purge("A|1"),
            new Watch(0, Long.MAX_VALUE, Watch.NEXT_WRITE, true),
            new Describe("A|1"))
        .forEach(request -> assertRefused(one.submit(EVICTED, request)));

    assertThat(group.fence.lastBatch()).isEqualTo(batches + 1);
    assertThat(one.run(append("A|1", 3, 3))).isCompleted();
    GoldenFile.matching("store/fenced-nodes/1", group.data.get(new byte[] {'f'}).orElseThrow());
  }

  @Test
  @DisplayName("a recovery waits until the fencing is committed, so the next leader has it")
  void beforeRecovery() {
    var recovery = one.submit(SUCCESSOR, new Describe("A|1"));
    group.decide();
    assertThat(recovery).isNotDone();

    group.elect(one, 0); // The batch is lost.
    group.settle();
    assertThat(recovery).isCompleted();

    group.elect(two, 0);
    assertRefused(two.submit(EVICTED, append("A|1", 1, 1)));
  }

  @Test
  @DisplayName(
      "a recovery sees a write that was in flight, and a write that was not decided is refused")
  void writesUnderWay() {
    var proposed = one.submit(EVICTED, append("A|1", 1, 1));
    group.decide();
    var reading = one.submit(EVICTED, append("A|2", 1, 1));
    var queued = one.submit(EVICTED, append("A|1", 2, 2));
    one.submit(SUCCESSOR, new Describe("A|3"));
    var recovery = one.submit(SUCCESSOR, new Describe("A|1"));

    assertRefused(reading);
    assertRefused(queued);
    assertThat(proposed).isCompleted();
    assertThat(recovery).isCompletedWithValueMatching(id -> id.highestSequenceNr() == 1);
  }

  @Test
  @DisplayName("an eviction costs a group one batch, and an insertion does not carry it")
  void cost() {
    for (var id = 0; id < 10; id++) {
      one.submit(SUCCESSOR, new Describe("A|" + id));
      group.settle();
    }

    assertThat(group.fence.lastBatch()).isOne();
    assertThat(RequestSender.of(append("A|1", 1, 1), 2, List.of(eviction(1))).evicted()).isEmpty();
  }

  @Test
  @DisplayName("a full group forgets the oldest incarnation that the request does not name")
  void bounded() {
    for (var uid = -1L; uid >= -FencedNodes.MAX_KEPT; uid--) {
      one.submit(new RequestSender(2, List.of(uid)), new Describe("A|1"));
    }
    one.submit(new RequestSender(2, List.of(-1L, 5L)), new Describe("A|1"));
    group.settle();

    var fenced = WriterHandover.read(group.data).fenced();
    assertThat(fenced.containsAll(List.of(-1L, -3L, 5L))).isTrue();
    assertThat(fenced.containsAll(List.of(-2L))).isFalse();
  }
}
