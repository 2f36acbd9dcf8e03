package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The follower's side of snapshot transfers: decides which chunks to accept and what to reply (§7).
 * It accesses no files. The caller executes the returned steps in order, and reports each result
 * together with the step's {@link Attempt}.
 */
public final class SnapshotReceiver {
  private final LongSupplier attemptNumbers;
  private State state = State.IDLE;
  private Attempt attempt;
  private SnapshotChunk latestChunk;

  /** The number of bytes that were accepted for writing. */
  private long accepted;

  /** The number of bytes in the file; {@code written <= accepted}. */
  private long written;

  private enum State {
    IDLE,
    OPENING,
    RECEIVING,
    COMPLETE
  }

  /** An attempt to receive a snapshot. Late results of earlier attempts are ignored. */
  public record Attempt(long number) {}

  /** The next action of the caller, after a chunk was received. */
  public sealed interface Step {
    /** Do nothing. */
    record Ignore() implements Step {}

    /**
     * Open a file for {@code meta}, and then call {@link #opened}. This ends the previous attempt.
     */
    record Open(Attempt attempt, SnapshotMeta meta) implements Step {}

    /** Write the content, and then call {@link #written}. */
    record Write(Attempt attempt, long offset, Bytes content) implements Step {}

    /** Send the reply to the leader. */
    record Reply(SnapshotAck ack) implements Step {}
  }

  private static final Step IGNORE = new Step.Ignore();

  /**
   * @param attemptNumbers returns a number that no earlier attempt of this peer had
   */
  public SnapshotReceiver(LongSupplier attemptNumbers) {
    this.attemptNumbers = attemptNumbers;
  }

  /** The snapshot that is being received; empty if there is none. */
  public Optional<SnapshotMeta> receiving() {
    return state == State.IDLE ? Optional.empty() : Optional.of(latestChunk.meta());
  }

  /** Whether the whole content is written, so that the snapshot can be committed. */
  public boolean isComplete() {
    return state == State.COMPLETE;
  }

  /** The written fraction of the content, from 0 to 1. */
  public double progress() {
    if (state != State.RECEIVING) {
      return isComplete() ? 1 : 0;
    }
    return (double) written / latestChunk.meta().length();
  }

  /**
   * Handles a chunk from the leader of the current term. If the follower has already committed all
   * entries that the chunk's snapshot includes, the caller must answer with {@link #replyInstalled}
   * instead. Otherwise a late chunk would restart a transfer that has ended.
   */
  public Step onChunk(SnapshotChunk chunk) {
    var isOutdated = latestChunk != null && latestChunk.transfer().isNewerThan(chunk.transfer());
    // After a failure, chunks that are still in flight must not start the next attempt at once.
    var isLeftOver = latestChunk != null && state == State.IDLE && !chunk.isProbe();
    if (isOutdated || isLeftOver || !chunk.isValid()) {
      return IGNORE;
    }
    // A later leader may continue with the same snapshot.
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
   * Records that the file is open and its existing content is valid.
   *
   * @param nextOffset the offset of the next expected byte
   * @return the reply for the leader; empty if the attempt is outdated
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
   * Records that the snapshot is installed, which ends its transfer.
   *
   * @return the reply for the leader; empty if the attempt is outdated
   */
  public Optional<SnapshotAck> installed(Attempt reportedAttempt) {
    return end(reportedAttempt, Decision.INSTALLED);
  }

  /**
   * Records that the data on disk is older than the snapshot. The next probe starts a new attempt.
   *
   * @return the reply for the leader; empty if the attempt is outdated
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
   * The reply to {@code chunk} if the follower has already committed all entries that the snapshot
   * includes.
   */
  public static SnapshotAck replyInstalled(SnapshotChunk chunk) {
    var length = chunk.meta().length();
    return new SnapshotAck(chunk.transfer(), chunk.round(), length, length, Decision.INSTALLED);
  }

  /** The reply to a {@code chunk} that has to wait for a copy of the data. */
  public static SnapshotAck replyCopying(SnapshotChunk chunk) {
    return new SnapshotAck(chunk.transfer(), chunk.round(), 0, 0, Decision.COPYING);
  }
}
