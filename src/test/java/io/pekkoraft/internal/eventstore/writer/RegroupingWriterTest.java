package io.pekkoraft.internal.eventstore.writer;

import static io.pekkoraft.internal.eventstore.TestEvents.append;
import static io.pekkoraft.internal.eventstore.TestEvents.failureOf;
import static io.pekkoraft.internal.eventstore.TestEvents.replay;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.Export;
import io.pekkoraft.internal.eventstore.EventRequest.Import;
import io.pekkoraft.internal.eventstore.EventRequest.KeepBatches;
import io.pekkoraft.internal.eventstore.EventRequest.LimitWrites;
import io.pekkoraft.internal.eventstore.EventRequest.ReadState;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.Exported;
import io.pekkoraft.internal.eventstore.GroupState.Kind;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.Sender;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.TestRows;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.RegroupingKeys;
import io.pekkoraft.internal.eventstore.schema.Regrouping;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The writers of an old and a new group, with a test in the place of the regrouper. */
class RegroupingWriterTest {

  private static final Grouping COPYING = Grouping.first(1).begun(1);
  private static final Grouping SEALING = COPYING.sealing();
  private static final String ID = "A|1";

  private final ScriptedGroup old = group(0);
  private final ScriptedGroup fresh = group(1);

  private static ScriptedGroup group(int number) {
    var group = new ScriptedGroup();
    group.number = number;
    elect(group, COPYING);
    return group;
  }

  private static void elect(ScriptedGroup group, Grouping known) {
    var node = group.new Node();
    node.grouping = known;
    group.elect(node, 0);
    group.settle();
  }

  private static void show(ScriptedGroup group, Grouping table) {
    group.leader.grouping = table;
    group.leader.writer.groupingChanged();
    group.settleWithTimers();
  }

  private static Kind kindOf(ScriptedGroup group) {
    return group.leader.run(new ReadState(0)).join().kind();
  }

  private Exported export() {
    return old.leader.run(new Export(0, CopyPosition.START, 1)).join();
  }

  private CopyPosition end() {
    return export().steps().get(0).to();
  }

  private Import whole(CopyPosition from) {
    var keys = Mutations.builder();
    old.data.scan(new byte[0], new byte[] {-1}, (key, value) -> keys.put(key, value) != null);
    var change = COPYING.change().orElseThrow();
    var part = Regrouping.divide(keys.build(), change.from(), 0, change.to()).get(1);
    return new Import(0, 0, from, List.of(new Exported.Step(part.bytes(), end())));
  }

  /** Returns the table after the switch. */
  private Grouping sealAndCopy() {
    show(old, SEALING);
    fresh.leader.run(whole(CopyPosition.START)).join();
    return SEALING.switched(export().floor());
  }

  @Test
  @DisplayName(
      "a seal lets the writes in flight commit, and holds later requests until it is lifted")
  void holdsRequests() {
    old.leader.run(new Describe(ID));
    var early = old.leader.submit(append(ID, 1, 1));
    old.decide();
    show(old, SEALING);
    var batches = old.log.size();
    var late = old.leader.submit(append(ID, 2, 2));
    var read = old.leader.submit(new Describe("A|2"));
    var promise = old.leader.submit(Watch.until(0, Offsets.at(TestEvents.START_MICROS * 2)));
    old.settleWithTimers();

    assertThat(early).isCompleted();
    assertThat(List.of(late, read, promise)).noneMatch(reply -> reply.isDone());
    assertThat(old.log).hasSize(batches);

    show(old, SEALING.unsealed());
    assertThat(late).isCompleted();
    assertThat(read).isCompleted();
  }

  private CompletableFuture<?> writeOneKiB(String id) {
    var reply = old.leader.submit(new SaveSnapshot(id, TestEvents.snapshot(1, 1024)));
    old.settle();
    return reply;
  }

  private CompletableFuture<?> delayedWrite() {
    old.leader.run(new LimitWrites(0, 0));
    var write = writeOneKiB(ID);
    assertThat(write).isNotDone();
    return write;
  }

  private void pass(Duration time) {
    old.host.pass(time);
    old.settle();
  }

  @Test
  @DisplayName(
      "writes beyond the limit wait in their order, an excess is made up for, and reads pass")
  void limitsWrites() {
    var first = delayedWrite();
    var second = writeOneKiB("A|2");
    assertThat(old.leader.run(new Describe("A|3"))).isCompleted();

    old.leader.run(new LimitWrites(0, 100));
    assertThat(first).isCompleted();
    old.leader.run(new LimitWrites(0, 100));
    assertThat(second).isNotDone();
    old.leader.run(new LimitWrites(0, 2_000));
    assertThat(second).isCompleted();
  }

  @Test
  @DisplayName("without its regrouper, a limit delays a write for a bounded time, and then expires")
  void limitExpires() {
    var write = delayedWrite();
    pass(WriteLimit.MAX_DELAY);
    assertThat(write).isCompleted();

    pass(WriteLimit.EXPIRES_AFTER.minus(WriteLimit.MAX_DELAY));
    assertThat(writeOneKiB("A|2")).isCompleted();
  }

  @Test
  @DisplayName("a cancellation ends the limit at once, and a late request does not renew it")
  void limitEndsWithCancellation() {
    var write = delayedWrite();
    old.leader.grouping = COPYING.cancelled();
    old.leader.writer.groupingChanged();
    old.settle();
    assertThat(write).isCompleted();

    old.leader.run(new LimitWrites(0, 0));
    assertThat(writeOneKiB("A|2")).isCompleted();
  }

  @Test
  @DisplayName("a delayed write does not pass a seal, and is stored when the seal is lifted")
  void delayedAtSeal() {
    var write = delayedWrite();
    show(old, SEALING);
    assertThat(write).isNotDone();

    show(old, SEALING.unsealed());
    assertThat(write).isCompleted();
  }

  @Test
  @DisplayName("a leader with an outdated table neither lifts a seal nor repeats one")
  void outdatedTable() {
    show(old, SEALING);
    elect(old, COPYING);
    assertThat(kindOf(old)).isEqualTo(Kind.SEALED);

    show(old, SEALING.unsealed());
    elect(old, SEALING);
    assertThat(kindOf(old)).isEqualTo(Kind.OPEN);
  }

  @Test
  @DisplayName("after the switch, the held requests are refused without effect")
  void refusesAfterSwitch() {
    var switched = sealAndCopy();
    var late = old.leader.submit(append(ID, 1, 1));
    show(old, switched);

    assertThat(failureOf(late)).isInstanceOf(NotLeader.class);
    assertThat(TestEvents.keyKinds(old.data)).doesNotContain("e");
  }

  @Test
  @DisplayName("a new group serves only after the switch, and above all promises of the old one")
  void opens() {
    old.leader.run(append(ID, 1, 300));
    var promised = Offsets.at(TestEvents.START_MICROS + 60_000_000);
    old.leader.run(Watch.until(0, promised));
    var switched = sealAndCopy();
    var write = fresh.leader.submit(append(ID, 301, 301));
    fresh.settleWithTimers();
    assertThat(write).isNotDone();

    show(fresh, switched);

    assertThat(write).isCompleted();
    assertThat(fresh.leader.run(replay(ID, 301)).join().offsets().get(0)).isGreaterThan(promised);
  }

  @Test
  @DisplayName("a late export of a deposed leader does not keep the new group from opening")
  void lateExport() {
    var switched = sealAndCopy();
    var unmarked = List.of(new Exported.Step(Mutations.NONE.bytes(), end().sealedAt(0)));
    fresh.leader.run(new Import(0, 0, end(), unmarked));

    show(fresh, switched);

    assertThat(kindOf(fresh)).isEqualTo(Kind.OPEN);
  }

  @Test
  @DisplayName("a group that lacks the end of its copy never opens, also when it is empty")
  void incomplete() {
    show(fresh, SEALING.switched(0));
    assertThat(kindOf(fresh)).isEqualTo(Kind.FILLING);

    elect(fresh, SEALING.switched(0).finished());
    assertThat(kindOf(fresh)).isEqualTo(Kind.FILLING);
  }

  @Test
  @DisplayName(
      "a group of which a recovery has found no replica opens, unless the old ones are kept")
  void emptied() {
    show(fresh, SEALING.switched(0).withEmptied(1));
    assertThat(kindOf(fresh)).isEqualTo(Kind.FILLING);

    show(fresh, SEALING.switched(0).finished().withEmptied(1));
    assertThat(kindOf(fresh)).isEqualTo(Kind.OPEN);
  }

  @Test
  @DisplayName(
      "a part that does not continue the copy, or comes after the opening, changes nothing")
  void strayParts() {
    old.leader.run(append(ID, 1, 1));
    var outdated = whole(CopyPosition.START);
    old.leader.run(append(ID, 2, 2));
    var switched = sealAndCopy();

    assertThat(fresh.leader.run(outdated).join()).isEqualTo(end());
    show(fresh, switched);
    fresh.leader.run(new Import(0, 0, CopyPosition.START, outdated.steps()));

    assertThat(fresh.leader.run(new Describe(ID)).join().highestSequenceNr()).isEqualTo(2);
  }

  @Test
  @DisplayName("the new group fences the same nodes, and removes a snapshot that the seal has cut")
  void takesOver() {
    var evicted = new Sender(7, List.of());
    old.leader.submit(new Sender(8, List.of(7L)), new Describe(ID));
    old.settle();
    old.leader.submit(new SaveSnapshot(ID, TestEvents.snapshot(1, 1 << 20)));
    old.decide();
    old.commitOne();
    var switched = sealAndCopy();
    assertThat(TestEvents.keyKinds(fresh.data)).contains("p", "u");

    show(fresh, switched);
    var write = fresh.leader.submit(evicted, append(ID, 1, 1));
    fresh.settleWithTimers();

    assertThat(failureOf(write)).isInstanceOf(CommandRefused.class);
    assertThat(TestEvents.keyKinds(fresh.data)).doesNotContain("p", "u");
  }

  @Test
  @DisplayName("the old group keeps its batches until a newer table shows the cancellation")
  void releasesBatches() {
    old.leader.run(new KeepBatches(0, 0));
    elect(old, Grouping.first(1));
    assertThat(old.data.get(RegroupingKeys.KEEP)).isPresent();

    show(old, COPYING.cancelled());
    assertThat(old.data.get(RegroupingKeys.KEEP)).isEmpty();
  }

  @Test
  @DisplayName("a cancellation lifts the seal and releases the batches, although no request comes")
  void cancelledWhileIdle() {
    old.leader.run(new KeepBatches(0, 0));
    show(old, SEALING);

    show(old, SEALING.cancelled());

    assertThat(WriterHandover.read(old.data).state().orElseThrow().kind()).isEqualTo(Kind.OPEN);
    assertThat(old.data.get(RegroupingKeys.KEEP)).isEmpty();
  }

  @Test
  @DisplayName("a leader whose claim has failed follows the next table, although no request comes")
  void cancelledWithoutSession() {
    old.leader.run(new KeepBatches(0, 0));
    old.proposalsToRefuse = 1;
    elect(old, COPYING);

    show(old, COPYING.cancelled());

    assertThat(old.data.get(RegroupingKeys.KEEP)).isEmpty();
  }

  @Test
  @DisplayName("a request to keep the batches that comes after the cancellation is refused")
  void lateKeep() {
    show(old, COPYING.cancelled());
    var keep = old.leader.submit(Sender.LOCAL, new KeepBatches(0, 0));
    old.settleWithTimers();

    assertThat(failureOf(keep)).isInstanceOf(NotLeader.class);
    assertThat(old.data.get(RegroupingKeys.KEEP)).isEmpty();
  }

  @Test
  @DisplayName("a position among rows is deleted when the copy moves on, so that it is erased")
  void deletesPositionAmongRows() {
    var deleted = new ArrayList<String>();
    var position = CopyPosition.START;
    for (var key : List.of("e", "w ann@example.org", "x", "y")) {
      var next = new CopyPosition(1, 1, 1, TestRows.utf8(key), 0);
      fresh
          .leader
          .run(new Import(0, 0, position, List.of(new Exported.Step(Bytes.EMPTY, next))))
          .join();
      var left = new String(position.nextKey().toArray(), UTF_8);
      fresh.log.get(fresh.log.size() - 1).forEach((put, value) -> {}, gone -> deleted.add(left));
      assertThat(fresh.data.get(RegroupingKeys.position(0)).map(CopyPosition::decode))
          .contains(next);
      position = next;
    }

    assertThat(deleted).containsExactly("w ann@example.org");
  }
}
