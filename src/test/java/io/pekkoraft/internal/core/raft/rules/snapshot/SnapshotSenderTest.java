package io.pekkoraft.internal.core.raft.rules.snapshot;

import static io.pekkoraft.internal.core.raft.rules.snapshot.AckProgress.inRound;
import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.content;
import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.meta;
import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.transfer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.settings.SnapshotTransferLimits;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotSender.ChunkRange;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SnapshotSenderTest {
  private static final SnapshotTransfer TRANSFER = transfer(Term.of(4), 1);

  /** Sends 100 bytes in chunks of 10 bytes, with a window of 30 bytes and a timeout of 2 ticks. */
  private final SnapshotSender sender =
      new SnapshotSender(TRANSFER, meta(9, content(100)), new SnapshotTransferLimits(10, 30, 2));

  @Test
  @DisplayName("a transfer starts with a probe, and no chunk is sent before the reply")
  void probesFirst() {
    assertThat(takeRanges()).containsExactly(new ChunkRange(TRANSFER, 0, 0, 0));
    assertThat(takeRanges()).isEmpty();
  }

  @Test
  @DisplayName("the transfer continues from the follower's offset, one window at a time")
  void resumes() {
    startAt(40);
    assertThat(takeOffsets()).containsExactly(40L, 50L, 60L);

    reply(inRound(0).accepted(70).written(50), Decision.ACCEPTED);
    assertThat(takeOffsets()).containsExactly(70L);
    assertThat(sender.progress()).isEqualTo(0.5);
  }

  @ParameterizedTest
  @EnumSource(names = {"BEHIND", "COPYING"})
  @DisplayName("a follower that waits for a copy gets no chunk, and is asked again at each tick")
  void postponed(Decision decision) {
    takeRanges();
    for (var round = 0; round < 3; round++) {
      reply(inRound(round).accepted(0).written(0), decision);
      assertThat(takeRanges()).isEmpty();
      sender.tick();
      assertThat(takeRanges()).containsExactly(new ChunkRange(TRANSFER, round + 1, 0, 0));
      assertThat(sender.ticksWithoutReply()).isOne();
    }
  }

  @Test
  @DisplayName("the last chunk contains the remaining bytes")
  void lastChunk() {
    startAt(95);
    assertThat(takeRanges()).containsExactly(new ChunkRange(TRANSFER, 0, 95, 5));
    assertThat(takeRanges()).isEmpty();
  }

  @Test
  @DisplayName(
      "after a gap, chunks are resent from the gap, but only once if several replies report the"
          + " same gap")
  void gap() {
    startAt(0);
    takeRanges();
    reply(inRound(0).accepted(10).written(0), Decision.GAP);
    assertThat(takeRanges())
        .containsExactly(new ChunkRange(TRANSFER, 1, 10, 10), new ChunkRange(TRANSFER, 1, 20, 10));

    reply(inRound(0).accepted(10).written(0), Decision.GAP);
    assertThat(takeRanges()).isEmpty();
  }

  @Test
  @DisplayName(
      "after a timeout the follower is probed again, and chunks that were read before the timeout"
          + " are dropped")
  void silentFollower() {
    startAt(0);
    var read = takeRanges();
    sender.tick();
    assertThat(takeRanges()).isEmpty();

    sender.tick();
    assertThat(takeRanges()).containsExactly(new ChunkRange(TRANSFER, 1, 0, 0));
    assertThat(read).noneMatch(sender::isCurrent);

    reply(inRound(1).accepted(20).written(10), Decision.ACCEPTED);
    assertThat(takeOffsets()).containsExactly(20L, 30L);
  }

  @Test
  @DisplayName("a late reply to an earlier probe is accepted")
  void slowReplies() {
    takeRanges();
    sender.tick();
    sender.tick();
    takeRanges();
    reply(inRound(0).accepted(0).written(0), Decision.ACCEPTED);

    assertThat(takeOffsets()).containsExactly(0L, 10L, 20L);
  }

  @Test
  @DisplayName("if a follower lost the written chunks, the transfer starts again after a timeout")
  void startsOver() {
    startAt(50);
    takeRanges();
    reply(inRound(0).accepted(0).written(0), Decision.GAP);
    assertThat(takeRanges()).isEmpty();

    sender.tick();
    sender.tick();
    assertThat(takeRanges()).hasSize(1);

    reply(inRound(1).accepted(0).written(0), Decision.ACCEPTED);
    assertThat(takeOffsets()).containsExactly(0L, 10L, 20L);
    assertThat(sender.progress()).isZero();
  }

  @Test
  @DisplayName("replies to an earlier transfer and replies with invalid offsets are ignored")
  void ignoresInvalidReplies() {
    takeRanges();
    sender.onAck(new SnapshotAck(transfer(Term.of(4), 0), 0, 100, 100, Decision.INSTALLED));
    sender.onAck(new SnapshotAck(transfer(Term.of(3), 1), 0, 10, 10, Decision.ACCEPTED));
    reply(inRound(0).accepted(101).written(0), Decision.ACCEPTED);
    reply(inRound(0).accepted(10).written(20), Decision.ACCEPTED);
    reply(inRound(0).accepted(10).written(-1), Decision.ACCEPTED);

    assertThat(takeRanges()).isEmpty();
    assertThat(sender.isInstalled()).isFalse();
  }

  @Test
  @DisplayName(
      "a transfer ends when the follower has installed the snapshot, even if that reply is late")
  void endsWhenInstalled() {
    startAt(100);
    assertThat(takeRanges()).isEmpty();
    assertThat(sender.isInstalled()).isFalse();

    sender.tick();
    sender.tick();
    takeRanges();
    reply(inRound(0).accepted(100).written(100), Decision.INSTALLED);
    assertThat(sender.isInstalled()).isTrue();
    assertThat(sender.progress()).isEqualTo(1);

    sender.tick();
    sender.tick();
    assertThat(takeRanges()).isEmpty();
  }

  @Test
  @DisplayName("a window that is smaller than one chunk is rejected")
  void invalidLimits() {
    assertThatThrownBy(() -> new SnapshotTransferLimits(10, 9, 1))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private void startAt(long offset) {
    takeRanges();
    reply(inRound(0).accepted(offset).written(offset), Decision.ACCEPTED);
  }

  private void reply(AckProgress progress, Decision decision) {
    sender.onAck(progress.toAck(TRANSFER, decision));
  }

  private List<Long> takeOffsets() {
    return takeRanges().stream().map(ChunkRange::offset).toList();
  }

  private List<ChunkRange> takeRanges() {
    var ranges = new ArrayList<ChunkRange>();
    for (var next = sender.next(); next.isPresent(); next = sender.next()) {
      ranges.add(next.get());
    }
    return ranges;
  }
}
