package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.feature.PeerFeatures;
import io.pekkoraft.internal.core.raft.identity.SenderCheck;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.peer.ApplyLoop;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerFeature.Action;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Optional;

/**
 * Moves a peer from one role to the next: follower, candidate or leader (Figure 4 of the Raft
 * paper), or pre-candidate. Each transition method creates the next role, exits the current role,
 * and then starts and returns the next role. The roles call these methods, because the rules that
 * decide when to change the role (Figure 2) are implemented in the roles themselves.
 *
 * <p>Each new role is also given its <em>features</em>, which {@link PeerFeatures} creates. A
 * feature adds behavior beyond the core Raft algorithm, such as the state machine's timers
 * (commands that are scheduled for later) or the detection of a stalled disk.
 */
final class RoleTransitions implements ApplyLoop.Listener {
  private final Peer peer;
  private final PeerFeatures features;
  private final SenderCheck senderCheck;
  private final RoleEvents events;
  private final PeerInspector inspector;
  private final OtherHandlers otherHandlers;
  private Role current;

  /**
   * Creates the objects that all roles of the peer share. The peer has no role until {@link #start}
   * is called.
   *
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

  /** Starts the peer's first role. Every peer starts as a follower (§5.2). */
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
   * Makes the peer a candidate, which starts an election.
   *
   * @param isTransfer true if the leader has requested this election in order to transfer
   *     leadership to this peer (thesis §3.10)
   */
  Role candidate(boolean isTransfer) {
    Invariant.check(
        current.name() == (isTransfer ? RaftStatus.Role.FOLLOWER : RaftStatus.Role.PRE_CANDIDATE),
        "only a pre-vote or a transfer may start an election");
    return enter(new Candidate(peer, this, isTransfer), features.ofAnyRole());
  }

  /**
   * Makes the peer the leader after it has won an election. The peer may be unable to serve as the
   * leader, for example because its log requires a newer version of the state machine's code. It
   * then becomes an {@link InterimLeader} instead, which only replicates its log and hands over
   * leadership.
   */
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

  /**
   * Publishes the current role, term and leader on the event stream if they have changed, and
   * notifies the features of the current role.
   */
  void publishRole() {
    events.publish(current);
    current.features.onRoleChanged(current.leader());
  }

  Role current() {
    return current;
  }

  // The results of a batch go to the role that the peer has when they arrive.

  @Override
  public void applied(LogIndex index, LogEntry entry, Outcome outcome) {
    current.onApplied(index, entry, outcome);
  }

  @Override
  public void attemptEnded(boolean hasFailed) {
    current.afterApplying(hasFailed);
  }

  // Accessors for the objects that all roles of the peer share, in addition to the objects in Peer.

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
