package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.SampleGroup.GROUP;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.withIncarnations;

import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotSender.ChunkRange;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotTransfer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Creates snapshots whose content is a text, and the messages with which p2, the leader of term 2,
 * transfers them.
 */
public final class SnapshotDsl {
  private static final Term TERM = Term.of(2);

  private SnapshotDsl() {}

  /** A snapshot with the founders' configuration and their incarnations. */
  public static SnapshotMeta snapshot(LogPosition position, String content) {
    return snapshot(position, content, VersionedConfiguration.initial(founders()));
  }

  private static Configuration founders() {
    return withIncarnations(Configuration.of(List.of(P1, P2, P3)));
  }

  public static SnapshotMeta snapshot(
      LogPosition position, String content, VersionedConfiguration configuration) {
    var bytes = bytes(content);
    return new SnapshotMeta(
        position,
        ConfigurationFormat.encode(GROUP, configuration),
        bytes.size(),
        Checksum.of(bytes));
  }

  public static State state(String machineState) {
    return new State(machineState, new SessionTable().encode(), RuntimeState.INITIAL);
  }

  public static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.US_ASCII));
  }

  public static SnapshotTransfer transfer(long number) {
    return new SnapshotTransfer(TERM, number);
  }

  /** The empty chunk with which p2 asks how much of the snapshot p1 has. */
  public static InstallSnapshot probe(SnapshotMeta meta) {
    return chunk(meta, 0, "");
  }

  /** A chunk of transfer number 1. */
  public static InstallSnapshot chunk(SnapshotMeta meta, long offset, String content) {
    return chunk(transfer(1), meta, offset, content);
  }

  public static InstallSnapshot chunk(
      SnapshotTransfer transfer, SnapshotMeta meta, long offset, String content) {
    var range = new ChunkRange(transfer, 0, offset, content.length());
    return new InstallSnapshot(P2, transfer.term(), SnapshotChunk.of(meta, range, bytes(content)));
  }

  /**
   * Acknowledges that the first {@code written} bytes of the snapshot are on the follower's disk.
   */
  public static SnapshotAck ack(SnapshotTransfer transfer, long written, Decision decision) {
    return new SnapshotAck(transfer, 0, written, written, decision);
  }
}
