package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.core.raft.follower.SnapshotInstaller;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/** The facts about a peer that only its current role knows. {@link PeerInspector} reports them. */
interface RoleStatus {
  RaftStatus.Role name();

  /** The leader of the current term, or empty if this peer does not know it. */
  default Optional<PeerId> leader() {
    return Optional.empty();
  }

  /** The peers that have granted a vote or pre-vote; empty if this peer is not asking for votes. */
  default Optional<SortedSet<PeerId>> votes() {
    return Optional.empty();
  }

  /** The transfer of the leader's snapshot to this peer; empty if this peer is not a follower. */
  default Optional<SnapshotInstaller> snapshotInstaller() {
    return Optional.empty();
  }

  /** The facts that only a leader knows; empty in other roles. */
  default Optional<PeerFacts.LeaderFacts> leaderFacts() {
    return Optional.empty();
  }

  /** The progress of each follower; empty if this peer is not a leader. */
  default SortedMap<PeerId, FollowerStatus> followers() {
    return new TreeMap<>();
  }
}
