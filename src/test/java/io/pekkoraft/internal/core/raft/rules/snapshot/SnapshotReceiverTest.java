package io.pekkoraft.internal.core.raft.rules.snapshot;

import static io.pekkoraft.internal.core.raft.rules.snapshot.AckProgress.inRound;
import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.chunkContent;
import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.content;
import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.meta;
import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.transfer;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.settings.SnapshotTransferLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver.Attempt;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver.Step;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SnapshotReceiverTest {
  private static final byte[] CONTENT = content(40);
  private static final SnapshotMeta META = meta(9, CONTENT);
  private static final SnapshotTransfer TRANSFER = transfer(Term.of(4), 1);
  private static final Attempt FIRST_ATTEMPT = new Attempt(1);
  private static final Attempt SECOND_ATTEMPT = new Attempt(2);

  private final SnapshotReceiver receiver = new SnapshotReceiver(new AtomicLong()::incrementAndGet);

  @Test
  @DisplayName("the first chunk opens a file, and the reply has the offset at which to continue")
  void opens() {
    assertThat(receiver.onChunk(probe(TRANSFER, 0))).isEqualTo(new Step.Open(FIRST_ATTEMPT, META));
    assertThat(receiver.onChunk(probe(TRANSFER, 1))).isInstanceOf(Step.Ignore.class);
    assertThat(receiver.opened(FIRST_ATTEMPT, 20))
        .contains(reply(inRound(1).accepted(20).written(20), Decision.ACCEPTED));
    assertThat(receiver.progress()).isEqualTo(0.5);
  }

  @Test
  @DisplayName("chunks in order are written, and then acknowledged")
  void inOrder() {
    openedAt(0);

    assertThat(receiver.onChunk(chunk(0, 0, 10)))
        .isEqualTo(new Step.Write(FIRST_ATTEMPT, 0, chunkContent(CONTENT, 0, 10)));
    assertThat(receiver.onChunk(chunk(0, 10, 10))).isInstanceOf(Step.Write.class);
    assertThat(receiver.written(FIRST_ATTEMPT, 10))
        .contains(reply(inRound(0).accepted(20).written(10), Decision.ACCEPTED));
  }

  @Test
  @DisplayName("the reply to a chunk after a gap has the offset of the next expected byte")
  void gap() {
    openedAt(0);
    receiver.onChunk(chunk(0, 0, 10));

    assertThat(receiver.onChunk(chunk(0, 20, 10)))
        .isEqualTo(new Step.Reply(reply(inRound(0).accepted(10).written(0), Decision.GAP)));
  }

  @Test
  @DisplayName("a duplicate of a chunk is acknowledged, but not written again")
  void duplicate() {
    openedAt(0);
    receiver.onChunk(chunk(0, 0, 10));

    assertThat(receiver.onChunk(chunk(0, 0, 10)))
        .isEqualTo(new Step.Reply(reply(inRound(0).accepted(10).written(0), Decision.ACCEPTED)));
  }

  @Test
  @DisplayName("chunks of an earlier transfer or round are ignored")
  void ignoresOutdatedChunks() {
    openedAt(0);
    receiver.onChunk(chunk(2, 0, 10));

    assertThat(receiver.onChunk(chunk(1, 10, 10))).isInstanceOf(Step.Ignore.class);
    assertThat(receiver.onChunk(probe(transfer(Term.of(4), 0), 9))).isInstanceOf(Step.Ignore.class);
    assertThat(receiver.onChunk(probe(transfer(Term.of(3), 7), 9))).isInstanceOf(Step.Ignore.class);
  }

  @Test
  @DisplayName("a chunk that has a wrong checksum or exceeds the snapshot's length is ignored")
  void ignoresInvalidChunks() {
    openedAt(0);
    receiver.onChunk(chunk(2, 0, 10));

    var damaged =
        new SnapshotChunk(
            TRANSFER, META, 2, 10, chunkContent(CONTENT, 10, 10), Checksum.of(Bytes.EMPTY));
    assertThat(receiver.onChunk(damaged)).isInstanceOf(Step.Ignore.class);

    var tooLong = content(50);
    assertThat(
            receiver.onChunk(
                new SnapshotChunk(
                    TRANSFER, META, 2, 10, Bytes.wrap(tooLong), Checksum.of(Bytes.wrap(tooLong)))))
        .isInstanceOf(Step.Ignore.class);
  }

  @Test
  @DisplayName("a later leader continues the same snapshot")
  void sameSnapshotOfANewLeader() {
    openedAt(20);
    var newer = transfer(Term.of(5), 1);
    assertThat(receiver.onChunk(probe(newer, 0)))
        .isEqualTo(new Step.Reply(new SnapshotAck(newer, 0, 20, 20, Decision.ACCEPTED)));
  }

  @Test
  @DisplayName(
      "a different snapshot starts a new attempt, and late results of the previous attempt are"
          + " ignored")
  void anotherSnapshot() {
    openedAt(20);
    var other = meta(11, content(60));
    var first = SnapshotChunk.of(other, range(transfer(Term.of(4), 2), 0, 0, 0), Bytes.EMPTY);
    assertThat(receiver.onChunk(first)).isEqualTo(new Step.Open(SECOND_ATTEMPT, other));
    assertThat(receiver.written(FIRST_ATTEMPT, 30)).isEmpty();
    assertThat(receiver.opened(FIRST_ATTEMPT, 20)).isEmpty();

    receiver.failed(FIRST_ATTEMPT);
    assertThat(receiver.receiving()).contains(other);
    assertThat(receiver.opened(SECOND_ATTEMPT, 0)).isPresent();
    assertThat(receiver.written(FIRST_ATTEMPT, 60)).isEmpty();
    assertThat(receiver.isComplete()).isFalse();
  }

  @Test
  @DisplayName("a completely written snapshot is reported as installed only after its installation")
  void completes() {
    openedAt(30);
    receiver.onChunk(chunk(0, 30, 10));

    assertThat(receiver.isComplete()).isFalse();
    assertThat(receiver.written(FIRST_ATTEMPT, 40))
        .contains(reply(inRound(0).accepted(40).written(40), Decision.ACCEPTED));
    assertThat(receiver.isComplete()).isTrue();
    assertThat(receiver.onChunk(probe(TRANSFER, 1)))
        .isEqualTo(new Step.Reply(reply(inRound(1).accepted(40).written(40), Decision.ACCEPTED)));
    assertThat(receiver.installed(FIRST_ATTEMPT))
        .contains(reply(inRound(1).accepted(40).written(40), Decision.INSTALLED));
    assertThat(receiver.receiving()).isEmpty();
  }

  @Test
  @DisplayName("an empty snapshot is complete as soon as its file is open")
  void empty() {
    var empty = meta(1, new byte[0]);
    receiver.onChunk(SnapshotChunk.of(empty, range(TRANSFER, 0, 0, 0), Bytes.EMPTY));
    receiver.opened(FIRST_ATTEMPT, 0);

    assertThat(receiver.isComplete()).isTrue();
  }

  @Test
  @DisplayName("after a failure, the next probe opens a new file, and chunks in flight are ignored")
  void failure() {
    openedAt(0);
    receiver.onChunk(chunk(0, 0, 10));
    receiver.failed(FIRST_ATTEMPT);

    assertThat(receiver.written(FIRST_ATTEMPT, 10)).isEmpty();
    assertThat(receiver.onChunk(chunk(0, 10, 10))).isInstanceOf(Step.Ignore.class);
    assertThat(receiver.onChunk(probe(TRANSFER, 1))).isEqualTo(new Step.Open(SECOND_ATTEMPT, META));
    assertThat(receiver.opened(SECOND_ATTEMPT, 0))
        .contains(reply(inRound(1).accepted(0).written(0), Decision.ACCEPTED));
  }

  @Test
  @DisplayName(
      "if each write of the follower fails, the leader sends no further chunks before the timeout")
  void faultyDisk() {
    var sender = new SnapshotSender(TRANSFER, META, new SnapshotTransferLimits(10, 20, 3));
    var sent = 0;
    for (var next = sender.next(); next.isPresent() && sent < 100; next = sender.next()) {
      sent++;
      var range = next.get();
      var step = receiver.onChunk(chunk(range.round(), range.offset(), range.size()));
      if (step instanceof Step.Open open) {
        receiver.opened(open.attempt(), 0).ifPresent(sender::onAck);
      } else if (step instanceof Step.Write write) {
        receiver.failed(write.attempt());
      }
    }

    assertThat(sent).as("a probe and one window of chunks").isEqualTo(3);
  }

  @Test
  @DisplayName("a follower that has all entries of a snapshot acknowledges it without receiving it")
  void hasAllEntries() {
    assertThat(SnapshotReceiver.replyInstalled(probe(TRANSFER, 3)))
        .isEqualTo(reply(inRound(3).accepted(40).written(40), Decision.INSTALLED));
  }

  private void openedAt(long offset) {
    receiver.onChunk(probe(TRANSFER, 0));
    receiver.opened(FIRST_ATTEMPT, offset);
  }

  private static SnapshotChunk probe(SnapshotTransfer transfer, long round) {
    return SnapshotChunk.of(META, range(transfer, round, 0, 0), Bytes.EMPTY);
  }

  private static SnapshotChunk chunk(long round, long offset, int size) {
    return SnapshotChunk.of(
        META, range(TRANSFER, round, offset, size), chunkContent(CONTENT, offset, size));
  }

  private static SnapshotSender.ChunkRange range(
      SnapshotTransfer transfer, long round, long offset, int size) {
    return new SnapshotSender.ChunkRange(transfer, round, offset, size);
  }

  private static SnapshotAck reply(AckProgress progress, Decision decision) {
    return progress.toAck(TRANSFER, decision);
  }
}
