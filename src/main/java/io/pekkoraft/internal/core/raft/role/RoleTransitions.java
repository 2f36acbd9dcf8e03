package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.feature.PeerFeatures;
import io.pekkoraft.internal.core.raft.identity.SenderCheck;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerFeature.Action;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import java.util.Optional;

/**
 * Changes the role of a peer (Figure 4). Each method ends the current role, creates the next role
 * with its {@link PeerFeatures}, and starts it. The rules of Figure 2 are in the roles, and not
 * here.
 */
final class RoleTransitions {
  private final Peer peer;
  private final PeerFeatures features;
  private final SenderCheck senderCheck;
  private final RoleEvents events;
  private final PeerInspector inspector;
  private final OtherHandlers otherHandlers;
  private Role current;

  /**
   * @param recovered the state that the peer has read from its journal
   */
  RoleTransitions(Peer peer, Recovered recovered) {
    this.peer = peer;
    this.features = new PeerFeatures(peer, recovered);
    this.senderCheck = new SenderCheck(peer.context(), peer.state(), peer.outbox());
    this.events = new RoleEvents(peer.context(), peer.state(), peer.transferReply());
    this.inspector =
        new PeerInspector(
            peer, peer.state(), features, senderCheck.otherGroups(), events, this::current);
    this.otherHandlers = new OtherHandlers(peer, features, this, inspector);
  }

  /** Every peer starts as a follower (§5.2). */
  Role start() {
    var follower = follower();
    features.onPeerStart();
    return follower;
  }

  /** Makes the peer a follower that does not know the leader of its term yet. */
  Role follower() {
    return followerOf(Optional.empty());
  }

  /** Makes the peer a follower in its current term. The peer keeps its vote. */
  Role followerOf(Optional<PeerId> leader) {
    var follower = new Follower(peer, this, leader);
    return enter(
        follower,
        features.ofFollower(this::follower, follower::mayBeInterimLeader, this::preCandidate));
  }

  Role preCandidate() {
    Invariant.check(current.name() != RaftStatus.Role.LEADER, "a leader must not campaign");
    return enter(new PreCandidate(peer, this), features.ofAnyRole());
  }

  /**
   * @param isTransfer whether the leader has asked for this election (thesis §3.10)
   */
  Role candidate(boolean isTransfer) {
    Invariant.check(
        current.name() == (isTransfer ? RaftStatus.Role.FOLLOWER : RaftStatus.Role.PRE_CANDIDATE),
        "only a pre-vote or a transfer may start an election");
    return enter(new Candidate(peer, this, isTransfer), features.ofAnyRole());
  }

  /** Makes the winner of an election the leader, or an {@link InterimLeader} if it cannot serve. */
  Role leader() {
    var state = peer.state();
    Invariant.check(
        current.name() == RaftStatus.Role.CANDIDATE
            && state.termAndVote().votedFor().equals(Optional.of(state.id())),
        "a leader must have been a candidate that voted for itself in this term");
    if (current.features.forbids(Action.LEAD)) {
      return enter(new InterimLeader(peer, this), features.ofAnyRole());
    }
    var parts = LeaderParts.of(peer, () -> current.features);
    var leaderFeatures = features.ofLeader(parts);
    return enter(
        new Leader(peer, this, parts, () -> PeerInspector.leaderFacts(parts, leaderFeatures)),
        leaderFeatures.all());
  }

  private Role enter(Role next, PeerFeature nextFeatures) {
    if (current != null) {
      current.features.onRoleEnd();
      current.leave();
    }
    current = next;
    next.features = nextFeatures;
    peer.context().peerEventLog().roleChanged(next.name());
    return next.start();
  }

  /** Reports the current role, term and leader to the event stream and to the features. */
  void publishRole() {
    events.publish(current);
    current.features.onRoleChanged(current.leader());
  }

  Role current() {
    return current;
  }

  // The objects that all roles of the peer share, besides those of Peer.

  SenderCheck senderCheck() {
    return senderCheck;
  }

  RoleEvents events() {
    return events;
  }

  OtherHandlers otherHandlers() {
    return otherHandlers;
  }
}
