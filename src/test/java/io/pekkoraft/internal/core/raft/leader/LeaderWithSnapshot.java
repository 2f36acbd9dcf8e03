package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.ack;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.state;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.transfer;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.role.SampleGroup;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotTransfer;

/**
 * Creates a leader of term 2 that has replaced entries 1 to 5 with a snapshot. The leader's no-op
 * is entry 6. The follower p3 has the whole log.
 */
final class LeaderWithSnapshot {
  static final SnapshotMeta SNAPSHOT = snapshot(at(term(1), index(5)), "a,b,c,d,e");

  /** The size of the snapshot's content in bytes. */
  static final int SNAPSHOT_LENGTH = 9;

  static final String SETTINGS =
      "snapshots { min-entries = 3, max-entries = 3, keep-size = 0, chunk-size = 4,"
          + " window-size = 8, resend-after-heartbeats = 2 }";

  private LeaderWithSnapshot() {}

  static PeerUnderTest leader(String settings) {
    var leader =
        given()
            .inTerm(1)
            .withSettings(settings)
            .withSnapshot(SNAPSHOT, state("a,b,c,d,e"), at(term(1), index(5)))
            .leader();
    leader.receives(accepted(P3, 6));
    leader.clearOutput();
    return leader;
  }

  /** A leader whose follower p2 has reported an empty log. */
  static PeerUnderTest leaderWithEmptyFollower() {
    return leaderWithEmptyFollower(SETTINGS);
  }

  static PeerUnderTest leaderWithEmptyFollower(String settings) {
    var leader = leader(settings);
    leader.receives(rejected(P2, 5, at(term(0), index(0))));
    return leader;
  }

  static void commitsThreeCommands(PeerUnderTest leader) {
    for (var i = 0; i < 3; i++) {
      leader.receivesProposal("x" + i);
    }
    leader.receives(accepted(P3, leader.lastIndex()));
  }

  static AppendAccepted accepted(PeerId from, long matched) {
    return SampleGroup.accepted(from, Term.of(2), matched);
  }

  static AppendRejected rejected(PeerId from, long previous, LogPosition hint) {
    return SampleGroup.rejected(from, Term.of(2), previous, hint);
  }

  /** The reply of p2 in transfer number 1, after it has written {@code written} bytes. */
  static InstallSnapshotReply reply(long written, Decision decision) {
    return reply(transfer(1), written, decision);
  }

  static InstallSnapshotReply reply(SnapshotTransfer transfer, long written, Decision decision) {
    return new InstallSnapshotReply(
        P2, Term.of(2), ack(transfer, written, decision), incarnationOf(P2));
  }
}
