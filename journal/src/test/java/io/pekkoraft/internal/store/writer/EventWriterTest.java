package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static io.pekkoraft.internal.store.TestEvents.keyKinds;
import static io.pekkoraft.internal.store.TestEvents.recover;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.GoldenFile;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.Recover;
import io.pekkoraft.internal.store.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.TestEvents;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class EventWriterTest {
  /** Two events of this size need two batches, so that several batches are in flight. */
  private static final int HALF_A_BATCH = TestEvents.MAX_BATCH_BYTES / 2;

  private final ScriptedGroup group = new ScriptedGroup();
  private final ScriptedGroup.Node one = group.new Node();
  private final ScriptedGroup.Node two = group.new Node();

  @BeforeEach
  void electOne() {
    group.elect(one, 0);
    group.settle();
  }

  private CompletableFuture<Done> propose(String id) {
    var result = one.submit(append(id, 1, 1));
    group.decide();
    return result;
  }

  @Test
  @DisplayName("writes of many ids share a batch, and their reads share a confirmation")
  void batching() {
    var writes =
        IntStream.range(0, 30).mapToObj(id -> one.submit(append("A|" + id, 1, 1))).toList();
    group.decide();
    assertThat(group.uncommitted).hasSize(1);
    assertThat(writes).noneMatch(CompletableFuture::isDone);
    group.settle();

    var reads = IntStream.range(0, 30).mapToObj(id -> one.submit(new Describe("A|" + id))).toList();
    group.settle();

    assertThat(reads)
        .allSatisfy(read ->
            assertThat(read).isCompletedWithValueMatching(id -> id.highestSequenceNr() == 1));
    assertThat(group.fenceReads).isEqualTo(1);
  }

  @Test
  @DisplayName("the reads of one id share a confirmation, and a write behind them does not wait")
  void readsOfOneId() {
    one.run(append("A|1", 1, 1));
    var before = group.fenceReads;

    var reads = IntStream.range(0, 30).mapToObj(i -> one.submit(new Describe("A|1"))).toList();
    one.submit(append("A|1", 2, 2));
    group.decide();
    assertThat(group.uncommitted).hasSize(1);
    group.settle();

    assertThat(reads).allMatch(read -> read.join().highestSequenceNr() == 1);
    assertThat(group.fenceReads - before).isOne();
  }

  @Test
  @DisplayName(
      "a closed node refuses writes, serves reads, and is drained when its writes have ended")
  void closed() {
    var accepted = propose("A|1");
    one.isClosed = true;
    var refused = propose("A|2");
    var early = new CompletableFuture<Boolean>();
    one.writer.checkDrained(0, early::complete);
    group.decide();
    assertThat(early).isCompletedWithValue(false);

    group.settle();
    assertThat(accepted).isCompletedWithValue(Done.done());
    assertThat(refused).isCompletedExceptionally();
    assertThat(one.run(new Describe("A|2")).join().highestSequenceNr()).isZero();
    var late = new CompletableFuture<Boolean>();
    one.writer.checkDrained(0, late::complete);
    group.settle();
    assertThat(late).isCompletedWithValue(true);
  }

  @Test
  @DisplayName("a few writes leave at once, and further ones share the next batch")
  void gathering() {
    var writes = IntStream.range(0, 10).mapToObj(id -> propose("A|" + id)).toList();

    assertThat(group.uncommitted).hasSize(BatchPipeline.BUSY_WRITES);
    for (var committed : List.of(1, 2, 3, 10)) {
      group.commitOne();
      group.decide();
      assertThat(writes).filteredOn(CompletableFuture::isDone).hasSize(committed);
    }
  }

  @Test
  @DisplayName("a write reads its head only if the cache has dropped it")
  void cachedHeads() {
    for (var id = 0; id < 7000; id++) {
      one.submit(append("A|" + id, 1, 1));
    }
    group.settle();

    one.submit(append("A|6999", 2, 2));
    group.host.runTasks();
    assertThat(group.reads).isEmpty();
    one.submit(append("A|0", 2, 2));
    group.host.runTasks();
    assertThat(group.reads).hasSize(1);
  }

  @Test
  @DisplayName("a cached head serves fenced appends, but does not hide a repair from them")
  void fencedAppends() {
    one.run(fenced(1, 0)).join();
    one.submit(fenced(2, 0));
    group.host.runTasks();
    assertThat(group.reads).isEmpty();

    var old = event(1, "w", 2).payload().sha256();
    one.run(new ReplaceEvent("A|1", 1, old, TestEvents.payload(3), true, 1, Optional.empty(), 0))
        .join();
    assertThat(failureOf(one.run(fenced(3, 0)))).hasMessageContaining("was repaired");

    var seen = one.run(new Recover("A|1", SnapshotCriteria.ALL)).join().repairedAt();
    assertThat(failureOf(one.run(fenced(3, 0)))).hasMessageContaining("was repaired");
    assertThat(one.run(fenced(2, 0)))
        .as("a retry of a stored append")
        .isCompletedWithValue(Done.done());
    assertThat(one.run(fenced(3, seen))).isCompletedWithValue(Done.done());
  }

  private static Append fenced(long sequenceNr, long repairedAt) {
    var events = List.of(event(sequenceNr, "w", 2));
    return new Append("A|1", sequenceNr - 1, events, List.of(), repairedAt);
  }

  @Test
  @DisplayName("the reply to an abandoned claim begins no session")
  void abandonedClaim() {
    group.elect(one, 0);
    group.decide();
    group.commitOne();
    one.writer.leadershipGained(one);
    var write = one.submit(append("A|1", 1, 1));
    group.settle();

    assertThat(write).isCompletedWithValue(Done.done());
    assertThat(group.fence.epoch()).isEqualTo(3);
  }

  @Test
  @DisplayName("the requests of an id run in order, and a conflict fails no other request")
  void order() {
    one.submit(append("A|1", 1, 1));
    var second = one.submit(new Append("A|1", 0, List.of(event(1, "other", 2))));
    one.submit(append("A|1", 2, 2));

    assertThat(one.run(new Describe("A|1")).join().highestSequenceNr()).isEqualTo(2);
    assertThat(failureOf(second)).isInstanceOf(SequenceConflict.class);
  }

  @Test
  @DisplayName("the batches in flight and the waiting bytes are bounded")
  void bounds() {
    var large = snapshot(0, ScriptedGroup.QUEUE_BYTES / 2);
    one.submit(new SaveSnapshot("A|1", large));
    one.submit(new SaveSnapshot("A|2", large));

    var refused = one.submit(new SaveSnapshot("A|3", large));
    var small = propose("A|4");
    IntStream.range(5, 10)
        .forEach(id -> one.submit(new SaveSnapshot("A|" + id, snapshot(0, HALF_A_BATCH))));
    group.decide();

    assertThat(failureOf(refused)).isInstanceOf(Overloaded.class);
    assertThat(small).isNotDone();
    assertThat(group.uncommitted).hasSize(BatchPipeline.MAX_IN_FLIGHT);
    group.settle();
    assertThat(one.run(recover("A|2")).join().snapshot()).contains(large);
  }

  @Test
  @DisplayName(
      "a paused writer reports when its batches have ended, and proposes none until resumed")
  void pause() {
    var inFlight = propose("A|1");
    var drained = new CompletableFuture<Done>();
    var resume = one.writer.pause(Duration.ofSeconds(1), () -> drained.complete(Done.done()));
    var held = propose("A|2");
    assertThat(drained).isNotDone();

    group.settle();
    assertThat(inFlight).isDone();
    assertThat(drained).isDone();
    assertThat(one.run(new Describe("A|1"))).isCompleted();
    assertThat(held).isNotDone();

    resume.run();
    group.settle();
    assertThat(held).isCompletedWithValue(Done.done());
  }

  @Test
  @DisplayName("a pause that is never ended lasts only for its limit")
  void pauseLimit() {
    one.writer.pause(Duration.ofSeconds(1), () -> {});
    var held = propose("A|1");
    group.settle();
    assertThat(held).isNotDone();

    group.host.pass(Duration.ofSeconds(1));
    group.settle();
    assertThat(held).isCompletedWithValue(Done.done());
  }

  @Test
  @DisplayName("a deposed writer learns which of its batches were committed")
  void resolves() {
    var kept = propose("A|1");
    var lost = one.submit(new SaveSnapshot("A|2", snapshot(0, HALF_A_BATCH)));
    group.decide();
    assertThat(group.uncommitted).hasSize(2);

    group.elect(two, 1);
    two.submit(append("A|3", 1, 1));
    group.settleWithTimers();

    assertThat(kept).isCompletedWithValue(Done.done());
    assertThat(failureOf(lost)).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a writer that is cut off reports an unknown outcome")
  void unknown() {
    var write = propose("A|1");
    one.isCutOff = true;
    group.elect(two, 1);
    group.settleWithTimers();

    assertThat(failureOf(write)).isInstanceOf(OutcomeUnknown.class);
  }

  @Test
  @DisplayName("a deposed writer confirms neither a read nor a conflict")
  void staleReads() {
    one.run(append("A|1", 1, 1));
    one.run(append("A|2", 1, 1));
    group.elect(two, 0);
    two.run(append("A|1", 2, 2));
    two.run(append("A|2", 2, 2));

    var read = one.submit(new Describe("A|1"));
    assertThat(failureOf(one.run(append("A|2", 3, 3)))).isInstanceOf(NotLeader.class);
    assertThat(failureOf(read)).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a deposed writer serves no recovery")
  void staleRecovery() {
    group.elect(two, 0);
    group.settle();

    assertThat(failureOf(one.run(new Recover("A|1", SnapshotCriteria.ALL))))
        .isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a batch that the leader refuses once is written in the next epoch")
  void refusedBatch() {
    group.proposalsToRefuse = 1;

    assertThat(one.run(append("A|1", 1, 1))).isCompletedWithValue(Done.done());
  }

  @Test
  @DisplayName(
      "a large deletion is atomic, and the next writer finishes it without harming new events")
  void unfinishedDeletion() {
    for (var from = 1; from < 3000; from += 100) {
      one.run(append("A|1", from, from + 99));
    }
    one.run(new SaveSnapshot("A|1", snapshot(3000, 1)));
    one.submit(new DeleteEntity("A|1", 3000));
    group.decide();
    group.elect(two, 1);
    assertThat(keyKinds(group.data)).contains("e", "g", "s");

    two.submit(append("A|1", 3002, 3002));
    var loaded = two.run(recover("A|1")).join();

    assertThat(loaded.snapshot()).isEmpty();
    assertThat(loaded.page().events()).hasSize(1);
    assertThat(keyKinds(group.data)).isEqualTo("EIQQQQTTXXXXehllntvxxxx");
  }

  @Test
  @DisplayName("a nearly full disk refuses writes, while reads and deletions go on")
  void diskFull() {
    one.run(append("A|1", 1, 1));
    group.writeRefusal = Optional.of("The disk is nearly full.");

    assertThat(failureOf(one.run(append("A|1", 2, 2))))
        .isInstanceOf(CommandRefused.class)
        .hasMessageContaining("nearly full");
    assertThat(one.run(recover("A|1")).join().page().events()).hasSize(1);
    assertThat(one.run(new DeleteEntity("A|1", 1))).isCompletedWithValue(2L);
  }

  @Test
  @DisplayName(
      "under random elections and refusals, each write is answered, and its answer is true")
  void random() {
    var random = new Random(1);
    var writes = new LinkedHashMap<Append, CompletableFuture<Done>>();
    for (var step = 0; step < 40_000; step++) {
      var node = random.nextBoolean() ? one : two;
      var choice = random.nextInt(100);
      if (choice < 15) {
        var id = "A|" + random.nextInt(8);
        var highest = group.data.execute(new Describe(id)).highestSequenceNr();
        var size = random.nextBoolean() ? 1 : HALF_A_BATCH;
        var write = new Append(id, highest, List.of(event(highest + 1, "w" + step, size)));
        writes.put(write, node.submit(write));
      } else if (choice < 16) {
        group.elect(node, random.nextInt(3));
      } else if (choice < 17) {
        group.proposalsToRefuse = 1;
        node.isCutOff = random.nextInt(4) == 0;
      } else if (choice < 40 && !group.uncommitted.isEmpty()) {
        group.commitOne();
      } else if (choice < 70 && !group.reads.isEmpty()) {
        group.reads.remove(random.nextInt(group.reads.size())).run();
      } else {
        group.host.pass(Duration.ofMillis(random.nextInt(100)));
      }
    }
    group.settleWithTimers();

    var storedCount = 0;
    for (var entry : writes.entrySet()) {
      var write = entry.getKey();
      var number = write.expectedSequenceNr() + 1;
      var isStored =
          group
              .data
              .execute(new Replay(write.persistenceId(), number, number, 1))
              .events()
              .equals(write.events());
      var answer = entry.getValue();
      assertThat(answer).isDone();
      if (!answer.isCompletedExceptionally() || !(failureOf(answer) instanceof OutcomeUnknown)) {
        assertThat(isStored)
            .as("%s: %s", write, answer)
            .isEqualTo(!answer.isCompletedExceptionally());
      }
      storedCount += isStored ? 1 : 0;
    }
    assertThat(storedCount).isGreaterThan(1000);
    assertThat(keyKinds(group.data).chars().filter(kind -> kind == 'E'))
        .as("distinct offsets")
        .hasSize(storedCount);
  }

  @Test
  @DisplayName("a writer neither reads nor changes a group that has a write in a newer format")
  void newerFormat() {
    one.run(append("A|1", 1, 1)).join();
    one.activeFormat = 99;
    one.run(append("A|1", 2, 2)).join();
    var lastBatch = group.fence.lastBatch();

    group.elect(two, 0);

    assertThat(failureOf(two.run(append("A|1", 3, 3))))
        .hasMessageContaining("has format version 99");
    assertThat(failureOf(two.run(new Describe("A|1")))).isInstanceOf(NotLeader.class);
    assertThat(group.fence.lastBatch()).isEqualTo(lastBatch);
  }

  @ParameterizedTest
  @ValueSource(ints = 8)
  @DisplayName("the stored keys and values of each format version match their golden file")
  void goldenFile(int format) {
    one.activeFormat = format;
    one.run(append("A|1", 1, 2)).join();
    one.run(new SaveSnapshot("A|1", TestEvents.snapshot(2, 3))).join();
    one.run(new SaveState("B|1", TestEvents.state(1, 5, 3))).join();

    one.run(new DeleteEvents("A|1", 1)).join();
    writeProjections();

    var stored = new RecordOutput();
    group.data.scan(
        new byte[0],
        new byte[] {-1},
        (key, value) -> {
          stored.bytes(Bytes.wrap(key)).bytes(Bytes.wrap(value));
          return true;
        });
    GoldenFile.matching("store/keys/" + one.activeFormat, stored.toArray());
  }

  /** Leaves each kind of record, with a pause, a backfill and a reservation. */
  private void writeProjections() {
    var offsets =
        List.of(
            new StoredOffset("k", false, 1, 2, Optional.of(TestEvents.payload(3))),
            new StoredOffset("p", true, 1, 2, Optional.empty()));
    var conflict =
        new Transaction(
            Optional.of("k"),
            TestRows.INDEXES,
            List.of(new RowRead("key", 0, 0)),
            List.of(),
            new Reservation(2, 3, 0, 4));
    List.<EventRequest<?>>of(
            TestRows.register("v", TestRows.INDEXES),
            TestRows.commit("v", TestRows.put("key", "value", "indexed")),
            new Commit("v", 0, offsets, Optional.empty()),
            new Commit("v", 0, List.of(), Optional.of(conflict)),
            TestRows.register("v", List.of("i", "new")),
            new SetPaused("v", Optional.of("k"), true, 0),
            new Clear("rebuilt", 0, false),
            new Clear("dropped", 0, true))
        .forEach(write -> one.run(write).join());
  }

  @Test
  @DisplayName("a store that is ahead of the group's log serves nothing, and is marked as damaged")
  void storeAhead() {
    var older = group.fence;
    one.run(append("A|1", 1, 1));
    group.fence = older;
    group.elect(two, 0);

    assertThat(two.run(append("A|2", 1, 1))).isCompletedExceptionally();
    assertThat(two.isDamaged).isTrue();
  }

  @Test
  @DisplayName("a store that has batches of a successor when a claim returns is not damaged")
  void lateClaim() {
    var claimed = group.fence;
    group.elect(one, 0);
    group.decide();
    var late = group.uncommitted.remove();
    group.elect(two, 0);
    two.run(append("A|1", 1, 1));
    late.callback().accept(claimed, null);

    assertThat(one.run(append("A|2", 1, 1))).isCompletedExceptionally();
    assertThat(one.isDamaged).isFalse();
  }

  @Test
  @DisplayName("a write of several batches is acknowledged with the last")
  void largeWrite() {
    var write = one.submit(append("A|1", 1, 3000));
    for (group.decide(); !group.uncommitted.isEmpty(); group.decide()) {
      assertThat(write).isNotDone();
      group.commitOne();
    }
    assertThat(write).isCompletedWithValue(Done.done());
  }

  @Test
  @DisplayName("an offset from a history that was ahead stays refused when the group has passed it")
  void refusedOffset() {
    var seen = Offsets.next(Offsets.at(TestEvents.START_MICROS + 3_600_000_000L), 0);
    var resume =
        new EventRequest.Fetch(
            0, new Feed(Feed.Kind.EVENTS_BY_TYPE, "A"), SequenceRange.ALL, seen, seen, seen, 0);
    one.run(append("A|1", 1, 1));
    assertThat(TestEvents.failureOf(one.run(resume))).hasMessageContaining("another history");

    group.host.pass(Duration.ofHours(2));
    one.run(append("A|1", 2, 2));
    group.elect(two, 0);

    assertThat(TestEvents.failureOf(two.run(resume))).hasMessageContaining("another history");
  }

  private CompletableFuture<Done> proposeWithBug(String id) {
    one.hasBug = true;
    var result = propose(id);
    one.hasBug = false;
    return result;
  }

  @Test
  @DisplayName("after an exception, the writer answers all requests and claims the group anew")
  void exceptionEndsSession() {
    var inFlight = propose("A|1");
    var waiting = one.submit(append("A|1", 2, 2));

    var interrupted = proposeWithBug("A|2");
    group.settleWithTimers();

    assertThat(group.fence.epoch()).isEqualTo(2);
    assertThat(List.of(inFlight, waiting, interrupted))
        .allSatisfy(write -> assertThat(failureOf(write)).isInstanceOf(OutcomeUnknown.class));
    assertThat(one.run(append("A|1", 2, 2))).isCompletedWithValue(Done.done());
    assertThat(one.run(append("A|2", 1, 1))).isCompletedWithValue(Done.done());
  }

  @Test
  @DisplayName("a violated invariant ends the writer's session, and is no refusal of one request")
  void violationEndsSession() {
    var inFlight = propose("A|1");

    one.violatesInvariant = true;
    var interrupted = propose("A|2");
    one.violatesInvariant = false;
    group.settleWithTimers();

    assertThat(List.of(inFlight, interrupted))
        .allSatisfy(write ->
            assertThat(failureOf(write))
                .isInstanceOf(OutcomeUnknown.class)
                .hasMessageContaining("the test's rule"));
    assertThat(group.fence.epoch()).isEqualTo(2);
    assertThat(one.run(append("A|2", 1, 1))).isCompletedWithValue(Done.done());
  }

  @Test
  @DisplayName("a pause outlasts an exception, and still waits for the batches in flight")
  void exceptionDuringPause() {
    propose("A|1");
    var drained = new CompletableFuture<Done>();
    var resume = one.writer.pause(Duration.ofSeconds(1), () -> drained.complete(Done.done()));

    proposeWithBug("A|2");
    var held = propose("A|2");
    assertThat(drained).isNotDone();
    group.settle();
    assertThat(drained).isDone();
    assertThat(held).isNotDone();

    resume.run();
    group.settle();
    assertThat(held).isCompletedWithValue(Done.done());
  }
}
