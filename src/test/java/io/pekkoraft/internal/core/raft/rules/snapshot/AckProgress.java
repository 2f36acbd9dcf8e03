package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;

/**
 * Builds a {@link SnapshotAck} for tests, so that each of its numbers is named at the call site:
 * {@code inRound(0).accepted(20).written(10)}.
 */
record AckProgress(long round, long acceptedBytes, long writtenBytes) {
  static AckProgress inRound(long round) {
    return new AckProgress(round, 0, 0);
  }

  AckProgress accepted(long bytes) {
    return new AckProgress(round, bytes, writtenBytes);
  }

  AckProgress written(long bytes) {
    return new AckProgress(round, acceptedBytes, bytes);
  }

  SnapshotAck toAck(SnapshotTransfer transfer, Decision decision) {
    return new SnapshotAck(transfer, round, acceptedBytes, writtenBytes, decision);
  }
}
