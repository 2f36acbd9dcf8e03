package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The follower's side of snapshot transfers, which decides which chunks to accept and what to reply
 * to the leader (§7). The leader's side is {@link SnapshotSender}. The leader starts a transfer
 * with a <em>probe</em>, an empty chunk that asks for the follower's progress.
 *
 * <p>This class does not access files. For each chunk, {@link #onChunk} returns a {@link Step},
 * such as opening a file or writing to it. The caller ({@code SnapshotInstaller}) executes the
 * steps in order, and reports each result together with the step's {@link Attempt}.
 */
public final class SnapshotReceiver {
  private final LongSupplier attemptNumbers;
  private State state = State.IDLE;
  private Attempt attempt;
  private SnapshotChunk latestChunk;

  /**
   * The number of bytes of the snapshot that have been accepted, including bytes whose write is
   * still pending.
   */
  private long accepted;

  /**
   * The number of bytes that have been written to the file, which never exceeds {@link #accepted}.
   */
  private long written;

  private enum State {
    IDLE,
    OPENING,
    RECEIVING,
    COMPLETE
  }

  /**
   * Identifies one attempt to receive a snapshot. File operations complete asynchronously, so each
   * result carries its attempt, and late results of earlier attempts are ignored.
   */
  public record Attempt(long number) {}

  /**
   * The action that the caller must perform after it has passed a chunk to {@link
   * SnapshotReceiver#onChunk}.
   */
  public sealed interface Step {
    /** The caller must ignore the chunk and send no reply. */
    record Ignore() implements Step {}

    /**
     * The caller must open a file for the snapshot {@code meta}, and then call {@link #opened}.
     * This step starts a new attempt and cancels the previous attempt.
     */
    record Open(Attempt attempt, SnapshotMeta meta) implements Step {}

    /**
     * The caller must write {@code content} to the file at {@code offset}, and then call {@link
     * #written}.
     */
    record Write(Attempt attempt, long offset, Bytes content) implements Step {}

    /** The caller must send {@code ack} to the leader. */
    record Reply(SnapshotAck ack) implements Step {}
  }

  private static final Step IGNORE = new Step.Ignore();

  /**
   * Creates a receiver with no transfer in progress.
   *
   * @param attemptNumbers supplies the number of each new attempt, which must differ from the
   *     numbers of all earlier attempts of this peer
   */
  public SnapshotReceiver(LongSupplier attemptNumbers) {
    this.attemptNumbers = attemptNumbers;
  }

  /**
   * Returns the metadata of the snapshot that is being received, or empty if there is no such
   * snapshot.
   */
  public Optional<SnapshotMeta> receiving() {
    return state == State.IDLE ? Optional.empty() : Optional.of(latestChunk.meta());
  }

  /**
   * Returns true if the whole content of the snapshot has been written, so that the caller can
   * finish the file and install the snapshot.
   */
  public boolean isComplete() {
    return state == State.COMPLETE;
  }

  /**
   * Returns the fraction of the snapshot's content that has been written to the file, from 0 to 1.
   */
  public double progress() {
    if (state != State.RECEIVING) {
      return isComplete() ? 1 : 0;
    }
    return (double) written / latestChunk.meta().length();
  }

  /**
   * Handles a chunk from the leader of the current term, and returns the step that the caller must
   * perform.
   *
   * <p>If the follower does not need the chunk's snapshot, the caller must respond with {@link
   * #replyInstalled} instead of calling this method. Otherwise a late chunk could restart a
   * transfer that has already completed.
   */
  public Step onChunk(SnapshotChunk chunk) {
    var isOutdated = latestChunk != null && latestChunk.transfer().isNewerThan(chunk.transfer());
    // After an attempt has ended, ignore everything except a probe. If the attempt has failed, the
    // chunks that are still in flight must not start the next attempt immediately.
    var isLeftOver = latestChunk != null && state == State.IDLE && !chunk.isProbe();
    if (isOutdated || isLeftOver || !chunk.isValid()) {
      return IGNORE;
    }
    // A later leader may send the same snapshot as a new transfer. Compare the snapshots instead of
    // the transfers, so that the current attempt then continues.
    var sameSnapshot = state != State.IDLE && latestChunk.meta().equals(chunk.meta());
    if (sameSnapshot
        && latestChunk.transfer().equals(chunk.transfer())
        && latestChunk.round() > chunk.round()) {
      return IGNORE;
    }
    latestChunk = chunk;
    if (!sameSnapshot) {
      state = State.OPENING;
      accepted = 0;
      written = 0;
      attempt = new Attempt(attemptNumbers.getAsLong());
      return new Step.Open(attempt, chunk.meta());
    }
    return state == State.OPENING ? IGNORE : accept(chunk);
  }

  private Step accept(SnapshotChunk chunk) {
    if (chunk.isProbe() || chunk.offset() != accepted) {
      return new Step.Reply(reply());
    }
    accepted += chunk.content().size();
    return new Step.Write(attempt, chunk.offset(), chunk.content());
  }

  /** The reply to the latest chunk. */
  private SnapshotAck reply() {
    var gap = !latestChunk.isProbe() && latestChunk.offset() > accepted;
    return reply(gap ? Decision.GAP : Decision.ACCEPTED);
  }

  private SnapshotAck reply(Decision decision) {
    return new SnapshotAck(
        latestChunk.transfer(), latestChunk.round(), accepted, written, decision);
  }

  /**
   * Records that the file has been opened. The file may already contain the beginning of the
   * snapshot from an earlier attempt, in which case this attempt continues after those bytes.
   *
   * @param nextOffset the offset of the next expected byte
   * @return the reply for the leader, or empty if the attempt is outdated
   */
  public Optional<SnapshotAck> opened(Attempt reportedAttempt, long nextOffset) {
    if (state != State.OPENING || !reportedAttempt.equals(attempt)) {
      return Optional.empty();
    }
    state = State.RECEIVING;
    accepted = nextOffset;
    return recordWritten(nextOffset);
  }

  /**
   * Records that the content before {@code endOffset} is written.
   *
   * @return the reply for the leader; empty if the attempt is outdated
   */
  public Optional<SnapshotAck> written(Attempt reportedAttempt, long endOffset) {
    return state == State.RECEIVING && reportedAttempt.equals(attempt)
        ? recordWritten(endOffset)
        : Optional.empty();
  }

  private Optional<SnapshotAck> recordWritten(long offset) {
    written = offset;
    if (written == latestChunk.meta().length()) {
      state = State.COMPLETE;
    }
    return Optional.of(reply());
  }

  /**
   * Records that the snapshot has been installed, which completes its transfer.
   *
   * @return the reply for the leader, or empty if the attempt is outdated
   */
  public Optional<SnapshotAck> installed(Attempt reportedAttempt) {
    return end(reportedAttempt, Decision.INSTALLED);
  }

  /**
   * Records that the received snapshot cannot be installed yet. The next probe that is passed to
   * {@link #onChunk} starts a new attempt.
   *
   * <p>This happens only if the state machine keeps data on disk. Its snapshots do not contain that
   * data, and can be installed only if the follower's data is at least as recent as the snapshot. A
   * follower with older data must first copy the data from another node, outside of Raft.
   *
   * @param isCopying true if the follower is already copying the data, and the copy has not caught
   *     up with its source yet
   * @return the reply for the leader, or empty if the attempt is outdated
   */
  public Optional<SnapshotAck> dataBehind(Attempt reportedAttempt, boolean isCopying) {
    return end(reportedAttempt, isCopying ? Decision.COPYING : Decision.BEHIND);
  }

  private Optional<SnapshotAck> end(Attempt reportedAttempt, Decision decision) {
    if (state != State.COMPLETE || !reportedAttempt.equals(attempt)) {
      return Optional.empty();
    }
    state = State.IDLE;
    return Optional.of(reply(decision));
  }

  /**
   * Records that an attempt has failed. Only a probe starts the next attempt, so that a faulty disk
   * does not cause a tight loop.
   *
   * @return the snapshot that was being received; empty if the attempt is outdated
   */
  public Optional<SnapshotMeta> failed(Attempt reportedAttempt) {
    if (!reportedAttempt.equals(attempt)) {
      return Optional.empty();
    }
    var failedSnapshot = receiving();
    state = State.IDLE;
    return failedSnapshot;
  }

  /**
   * Returns the reply to {@code chunk} for a follower that does not need the snapshot, because it
   * has already committed all entries that the snapshot includes.
   */
  public static SnapshotAck replyInstalled(SnapshotChunk chunk) {
    var length = chunk.meta().length();
    return new SnapshotAck(chunk.transfer(), chunk.round(), length, length, Decision.INSTALLED);
  }

  /**
   * Returns the reply to {@code chunk} for a follower that cannot install the snapshot until it has
   * finished copying its state machine's on-disk data from another node; see {@link #dataBehind}.
   */
  public static SnapshotAck replyCopying(SnapshotChunk chunk) {
    return new SnapshotAck(chunk.transfer(), chunk.round(), 0, 0, Decision.COPYING);
  }
}
