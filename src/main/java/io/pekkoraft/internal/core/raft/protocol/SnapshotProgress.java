package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.digest.StateFingerprint;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver.Attempt;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotSender.ChunkRange;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * The result of an operation on the peer's state or its snapshots (§7). The peer's child actors
 * {@code SnapshotWriter} and {@code SnapshotReader} execute these operations, because the
 * operations would block the peer.
 */
public sealed interface SnapshotProgress extends SelfMessage {
  /**
   * The content of a snapshot: the state of the state machine, the serialized client sessions, and
   * the runtime state. The runtime state includes the timestamp of the last applied entry, and the
   * state machine's version and pending timers (commands that it has scheduled for later).
   */
  record State(Object machineState, Bytes sessions, RuntimeState runtime) {
    /** Returns this content as the state after the entry at {@code position}. */
    public CapturedState at(LogPosition position) {
      return new CapturedState(position, machineState, sessions, runtime);
    }
  }

  /**
   * During recovery, the snapshot that the journal refers to has been loaded. For a {@code
   * DiskStateMachine}, {@code meta} may be another snapshot, which has to replace it.
   */
  record Loaded(SnapshotMeta meta, State state) implements SnapshotProgress {}

  /** During recovery, the snapshot that the journal refers to was missing or could not be read. */
  record NotLoaded(String reason) implements SnapshotProgress {}

  /** The result of taking a snapshot of the peer's own state. */
  sealed interface TakeResult extends SnapshotProgress {}

  /** The peer's new snapshot is on disk and has been verified. */
  record Taken(SnapshotMeta meta) implements TakeResult {}

  /** The snapshot at {@code position} could not be taken, or turned out to be unusable. */
  record NotTaken(LogPosition position, String reason) implements TakeResult {}

  /** A message about the exports of a {@code DiskStateMachine}; see {@code SnapshotExports}. */
  sealed interface ExportMessage extends SnapshotProgress {}

  /** Asks for an export of all entries that the peer has applied. The reply is its position. */
  record ExportForBackup(ActorRef<StatusReply<LogPosition>> replyTo) implements ExportMessage {}

  record Exported(SnapshotMeta meta) implements ExportMessage {}

  record NotExported(LogPosition position, String reason) implements ExportMessage {}

  /** A timer's message, at which the peer deletes the exports that are no longer used. */
  record DeleteExports() implements ExportMessage {}

  /** The result of a step in receiving a leader's snapshot. */
  sealed interface ReceiveResult extends SnapshotProgress {
    Attempt attempt();
  }

  /**
   * The file for the incoming snapshot is open.
   *
   * @param next the offset of the next expected byte
   */
  record Opened(Attempt attempt, long next) implements ReceiveResult {}

  /**
   * A chunk of the incoming snapshot was written to its file.
   *
   * @param writtenBytes the number of bytes of the snapshot that have been written so far
   */
  record Appended(Attempt attempt, long writtenBytes) implements ReceiveResult {}

  /** The snapshot is complete, valid and on disk, and {@code state} has been read from it. */
  record Received(Attempt attempt, SnapshotMeta meta, State state) implements ReceiveResult {}

  /**
   * The snapshot was received completely, but cannot be installed yet. The data that the state
   * machine keeps on disk is older than the snapshot, and must first be copied from another node;
   * see {@code DiskState}.
   */
  record DataBehind(Attempt attempt) implements ReceiveResult {}

  /** The snapshot could not be received. */
  record NotReceived(Attempt attempt, String reason) implements ReceiveResult {}

  /**
   * The digest of the peer's own state after the entry at {@code index}.
   *
   * @param fingerprint empty if no digest could be computed
   */
  record Digested(LogIndex index, Optional<StateFingerprint> fingerprint)
      implements SnapshotProgress {}

  /** The fingerprint that the peer saved last, or empty if there is no readable one. */
  record FingerprintLoaded(Optional<Bytes> content) implements SnapshotProgress {}

  /**
   * The peer's state was serialized in memory and read back successfully, so a snapshot of it is
   * expected to succeed.
   *
   * @param bytes the size of the serialized state
   */
  record Restorable(long bytes) implements SnapshotProgress {}

  /**
   * The peer's state after the entry at {@code index} cannot be serialized and read back correctly,
   * as a trial in memory or a real snapshot has shown.
   */
  record NotRestorable(LogIndex index, String reason) implements SnapshotProgress {}

  /**
   * The trial serialization of the peer's state gave no result, because the state is too large to
   * check in memory, or because of a failure that the state did not cause, such as a lack of
   * memory.
   */
  record NotChecked() implements SnapshotProgress {}

  /** The result of reading a chunk of a snapshot for a follower. */
  sealed interface ReadResult extends SnapshotProgress {
    ChunkRange range();
  }

  /** The chunk was read, and {@code content} contains its bytes. */
  record ChunkRead(ChunkRange range, Bytes content) implements ReadResult {}

  /** The chunk could not be read. */
  record ChunkNotRead(ChunkRange range, String reason) implements ReadResult {}
}
