package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.core.raft.follower.SnapshotInstaller;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * The part of a peer's status that depends on its current role, such as the votes of a candidate or
 * the replication progress that a leader tracks. Each role overrides the methods that apply to it,
 * and {@link PeerInspector} includes the results in the peer's status and diagnosis.
 */
interface RoleStatus {
  RaftStatus.Role name();

  /** Returns the leader of the current term, or empty if this peer does not know the leader. */
  default Optional<PeerId> leader() {
    return Optional.empty();
  }

  /**
   * Returns the peers that have granted this peer a vote or pre-vote, or empty if this peer is not
   * requesting votes.
   */
  default Optional<SortedSet<PeerId>> votes() {
    return Optional.empty();
  }

  /**
   * Returns the object that receives and installs the leader's snapshots on this peer, or empty if
   * this peer is not a follower.
   */
  default Optional<SnapshotInstaller> snapshotInstaller() {
    return Optional.empty();
  }

  /**
   * Returns the diagnostic information that only a leader has, or empty in the other roles,
   * including {@link InterimLeader}.
   */
  default Optional<PeerFacts.LeaderFacts> leaderFacts() {
    return Optional.empty();
  }

  /** Returns the problem that a leader reports until its group's upgrade is finalized. */
  default Optional<Problem> pendingUpgrade() {
    return Optional.empty();
  }

  /**
   * Returns the replication progress of each follower. The map is empty if this peer is not a
   * leader.
   */
  default SortedMap<PeerId, FollowerStatus> followers() {
    return new TreeMap<>();
  }
}
