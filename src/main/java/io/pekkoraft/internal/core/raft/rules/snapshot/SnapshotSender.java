package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.internal.core.common.settings.SnapshotTransferLimits;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import java.util.Optional;

/**
 * The leader's side of one snapshot transfer to a follower (§7). This class decides which chunk of
 * the snapshot to send next, and performs no I/O itself. The caller obtains a byte range from
 * {@link #next}, reads that range asynchronously, and then sends the chunk if {@link #isCurrent}
 * still returns true for the range.
 *
 * <p>Chunks and replies may be lost. A transfer starts with a <em>probe</em>, an empty chunk to
 * which the follower replies with the number of bytes that it already has. The leader then streams
 * chunks from that offset, and sends another probe if the follower does not reply in time. The
 * <em>window</em> limits the number of bytes that have been sent but that the follower has not yet
 * written.
 */
public final class SnapshotSender {
  private final SnapshotTransfer transfer;
  private final SnapshotMeta meta;
  private final SnapshotTransferLimits limits;
  private State state = State.PROBE;

  /** The offset in the snapshot of the next chunk to send, in bytes. */
  private long sent;

  /** The number of bytes that the follower has reported as written; {@code written <= sent}. */
  private long written;

  /**
   * The current round, which increases whenever the leader resumes the transfer after a missing
   * chunk or schedules a new probe. Replies repeat the round, so that outdated replies can be
   * recognized. See {@link SnapshotChunk#round}.
   */
  private long round;

  private long ticksWithoutReply;

  /**
   * The range of the snapshot's bytes that one chunk carries. A range of size 0 stands for a probe,
   * which only asks for the follower's progress.
   */
  public record ChunkRange(SnapshotTransfer transfer, long round, long offset, int size) {}

  private enum State {
    /** The leader must send a probe to find out how much of the snapshot the follower has. */
    PROBE,
    /**
     * The leader has sent a probe, and sends nothing else until the follower replies or the probe
     * times out.
     */
    PROBED,
    /**
     * The leader sends chunks as long as they fit into the window, which limits the bytes that the
     * follower has not yet written.
     */
    STREAM,
    /**
     * The follower cannot install the snapshot yet, because its state machine keeps its data on
     * disk and must first copy that data from another node. The next {@link SnapshotSender#tick}
     * schedules a new probe.
     */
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

  /**
   * Returns true if the follower has reported that it has installed the snapshot or does not need
   * it.
   */
  public boolean isInstalled() {
    return state == State.INSTALLED;
  }

  /**
   * Returns true if the follower has replied that it cannot install the snapshot until its state
   * machine has copied its on-disk data from another node. The next {@link #tick} clears this state
   * and schedules a new probe.
   */
  public boolean isPostponed() {
    return state == State.POSTPONED;
  }

  public long ticksWithoutReply() {
    return ticksWithoutReply;
  }

  /** Returns the fraction of the snapshot that the follower has written, from 0 to 1. */
  public double progress() {
    if (isInstalled()) {
      return 1;
    }
    return meta.length() == 0 ? 0 : (double) written / meta.length();
  }

  /**
   * Returns the range of the next chunk to send, or empty if nothing may be sent now. The returned
   * range counts as sent. Call this method repeatedly until the result is empty.
   */
  public Optional<ChunkRange> next() {
    if (state == State.PROBE) {
      state = State.PROBED;
      return Optional.of(new ChunkRange(transfer, round, 0, 0));
    }
    var space = Math.min(meta.length(), written + limits.windowBytes()) - sent;
    if (state != State.STREAM || space <= 0) {
      return Optional.empty();
    }
    // Send a chunk only if the window has space for the whole chunk. Filling the remaining space
    // with a partial chunk would make the chunks smaller and smaller.
    var size = Math.min(limits.chunkBytes(), meta.length() - sent);
    if (size > space) {
      return Optional.empty();
    }
    var range = new ChunkRange(transfer, round, sent, (int) size);
    sent += size;
    return Optional.of(range);
  }

  /**
   * Returns true if the chunk with the given range should still be sent, now that the caller has
   * read its content. The range is outdated if it belongs to another transfer or an earlier round,
   * or if the follower has installed the snapshot in the meantime.
   */
  public boolean isCurrent(ChunkRange range) {
    return range.transfer().equals(transfer) && range.round() == round && !isInstalled();
  }

  /**
   * Handles the follower's reply to a chunk or a probe. A reply that only reports progress is
   * ignored if it belongs to an earlier {@link #round}, unless the leader is waiting for the reply
   * to a probe. A reply that the snapshot is installed ({@link Decision#INSTALLED}) or cannot be
   * installed yet ({@link Decision#BEHIND}, {@link Decision#COPYING}) takes effect regardless of
   * the round.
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
      // Accept a late reply to an earlier probe as well, because on a slow link every reply may
      // arrive after its probe has timed out.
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
      // Start a new round, so that further replies of the old round are ignored. Each chunk that
      // was sent after the missing chunk causes the same GAP reply.
      round++;
    }
    // A GAP reply (a chunk is missing) is ignored if the offset from which it asks to resume,
    // `ack.accepted()`, is below `written`. Such a reply normally means that the follower has lost
    // content that it had reported as written. The leader then waits for the timeout before it
    // probes again, so that a faulty disk on the follower does not cause a tight loop.
  }

  private void continueFrom(SnapshotAck ack) {
    sent = ack.accepted();
    written = ack.written();
  }

  private boolean isValid(SnapshotAck ack) {
    return 0 <= ack.written() && ack.written() <= ack.accepted() && ack.accepted() <= meta.length();
  }

  /**
   * Advances the transfer's timeout by one tick. Schedules a new probe after every {@code
   * resendAfterHeartbeats} ticks without a reply, or immediately if the follower has postponed the
   * installation. Call this method about once per heartbeat interval.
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
