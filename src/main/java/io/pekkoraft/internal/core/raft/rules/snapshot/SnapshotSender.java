package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.internal.core.common.settings.SnapshotTransferLimits;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import java.util.Optional;

/**
 * The leader's side of one snapshot transfer: decides what to send next (§7). The caller reads each
 * chunk asynchronously, and then sends it if {@link #isCurrent} still holds.
 *
 * <p>Messages may be lost. A transfer starts with a probe, and so does each attempt to resume it
 * after a timeout. The reply to a probe contains the follower's progress.
 */
public final class SnapshotSender {
  private final SnapshotTransfer transfer;
  private final SnapshotMeta meta;
  private final SnapshotTransferLimits limits;
  private State state = State.PROBE;

  /** The offset in bytes of the next chunk to send. */
  private long sent;

  /** The number of bytes that the follower has reported as written; {@code written <= sent}. */
  private long written;

  /** See {@link SnapshotChunk#round}. */
  private long round;

  private long ticksWithoutReply;

  /** Which bytes of the snapshot a chunk carries; a chunk of size 0 is a probe. */
  public record ChunkRange(SnapshotTransfer transfer, long round, long offset, int size) {}

  private enum State {
    /** A probe has to be sent. */
    PROBE,
    /** A probe was sent. Nothing else is sent until it is answered or has timed out. */
    PROBED,
    /** Chunks are sent as far as the window allows. */
    STREAM,
    /** The follower waits for a copy of its data. The next tick asks it again. */
    POSTPONED,
    INSTALLED
  }

  public SnapshotSender(
      SnapshotTransfer transfer, SnapshotMeta meta, SnapshotTransferLimits limits) {
    this.transfer = transfer;
    this.meta = meta;
    this.limits = limits;
  }

  public SnapshotTransfer transfer() {
    return transfer;
  }

  public SnapshotMeta meta() {
    return meta;
  }

  /** Whether the follower has installed the snapshot. */
  public boolean isInstalled() {
    return state == State.INSTALLED;
  }

  /** Whether the follower has answered that it waits for a copy of its data. */
  public boolean isPostponed() {
    return state == State.POSTPONED;
  }

  public long ticksWithoutReply() {
    return ticksWithoutReply;
  }

  /** The fraction of the content that the follower has written, from 0 to 1. */
  public double progress() {
    if (isInstalled()) {
      return 1;
    }
    return meta.length() == 0 ? 0 : (double) written / meta.length();
  }

  /** The range of the next chunk to send. Call this method until the result is empty. */
  public Optional<ChunkRange> next() {
    if (state == State.PROBE) {
      state = State.PROBED;
      return Optional.of(new ChunkRange(transfer, round, 0, 0));
    }
    var space = Math.min(meta.length(), written + limits.windowBytes()) - sent;
    if (state != State.STREAM || space <= 0) {
      return Optional.empty();
    }
    // A chunk is sent only if the window has space for all of it. Otherwise the chunks would become
    // smaller and smaller.
    var size = Math.min(limits.chunkBytes(), meta.length() - sent);
    if (size > space) {
      return Optional.empty();
    }
    var range = new ChunkRange(transfer, round, sent, (int) size);
    sent += size;
    return Optional.of(range);
  }

  /** Whether the chunk with this range should still be sent after it was read. */
  public boolean isCurrent(ChunkRange range) {
    return range.transfer().equals(transfer) && range.round() == round && !isInstalled();
  }

  /**
   * Handles a reply of the follower. A reply of an earlier round is ignored, unless a probe is
   * unanswered or the reply reports INSTALLED.
   */
  public void onAck(SnapshotAck ack) {
    if (!ack.transfer().equals(transfer) || isInstalled()) {
      return;
    }
    if (ack.decision() == Decision.INSTALLED) {
      state = State.INSTALLED;
    } else if (ack.decision() == Decision.BEHIND || ack.decision() == Decision.COPYING) {
      ticksWithoutReply = 0;
      state = State.POSTPONED;
    } else if (isValid(ack) && state == State.PROBED) {
      // Accept the late reply to an earlier probe as well: on a slow link, every reply may arrive
      // after the timeout.
      ticksWithoutReply = 0;
      continueFrom(ack);
      state = State.STREAM;
    } else if (isValid(ack) && state == State.STREAM && ack.round() == round) {
      ticksWithoutReply = 0;
      continueStream(ack);
    }
  }

  private void continueStream(SnapshotAck ack) {
    if (ack.decision() != Decision.GAP) {
      written = Math.max(written, ack.written());
      sent = Math.max(sent, ack.accepted());
    } else if (ack.accepted() >= written) {
      continueFrom(ack);
      // Ignore further replies of this round: each chunk after the gap causes the same reply.
      round++;
    }
    // Otherwise the follower has lost content that it had written. The leader waits for a timeout
    // before it probes again, so that a follower's faulty disk does not cause a tight loop.
  }

  private void continueFrom(SnapshotAck ack) {
    sent = ack.accepted();
    written = ack.written();
  }

  private boolean isValid(SnapshotAck ack) {
    return 0 <= ack.written() && ack.written() <= ack.accepted() && ack.accepted() <= meta.length();
  }

  /**
   * Counts the ticks without a reply, and schedules a new probe after {@code resendAfterHeartbeats}
   * ticks. Call this method about once per heartbeat interval.
   */
  public void tick() {
    ticksWithoutReply++;
    if (state == State.POSTPONED) {
      probeAgain();
    }
    if (ticksWithoutReply % limits.resendAfterHeartbeats() == 0 && !isInstalled()) {
      probeAgain();
    }
  }

  private void probeAgain() {
    round++;
    state = State.PROBE;
  }
}
