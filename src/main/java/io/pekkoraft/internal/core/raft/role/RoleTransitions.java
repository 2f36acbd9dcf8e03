package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.rules.election.StaggeredElection;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;

/** Creates the roles, and checks that the transitions between them are legal. */
final class RoleTransitions {
  private final Peer peer;
  private final PeerContext context;
  private final PeerState state;
  private Role current;

  private Optional<RaftEvent.RoleChanged> lastPublished = Optional.empty();

  private long electionStartedAtNanos;
  private Optional<Long> leaderlessSinceNanos = Optional.empty();

  /**
   * When this peer lost its quorum as the leader, in nanoseconds; empty if it has not lost a
   * quorum, or has known a leader since.
   */
  private Optional<Long> quorumLostAt = Optional.empty();

  RoleTransitions(Peer peer) {
    this.peer = peer;
    this.context = peer.context();
    this.state = peer.state();
  }

  /**
   * Every peer starts as a follower (§5.2). If it has promised a lease, it waits for an election
   * timeout even if it is the only voter, because a removed leader may still rely on the promise
   * (thesis §6.4.1).
   */
  Role start() {
    var voters = state.configuration().voters();
    if (peer.leasePromise().isValid()) {
      peer.electionTimer().restart();
    } else if (state.configuration().isQuorum(Set.of(state.id()))) {
      peer.electionTimer().expireNow();
    } else if (state.term().equals(Term.ZERO) && voters.contains(state.id())) {
      peer.electionTimer()
          .restartStaggered(StaggeredElection.place(state.group(), voters, state.id()));
    } else {
      peer.electionTimer().restart();
    }
    return enter(new Follower(peer, this, Optional.empty()), EnumSet.noneOf(RaftStatus.Role.class));
  }

  /**
   * Becomes a follower in a newer term, in which this peer has not voted (§5.1). A running election
   * timer is not restarted. Otherwise a candidate that cannot win could keep all other peers from
   * starting an election, by sending ever newer terms.
   */
  Role toFollower(Term newer) {
    state.startTerm(newer);
    peer.electionTimer().startUnlessRunning();
    return enter(new Follower(peer, this, Optional.empty()), EnumSet.allOf(RaftStatus.Role.class));
  }

  /** Becomes a follower in the current term. The vote is kept. */
  Follower toFollowerOf(Optional<PeerId> leader) {
    peer.electionTimer().restart();
    return enter(
        new Follower(peer, this, leader),
        EnumSet.of(RaftStatus.Role.PRE_CANDIDATE, RaftStatus.Role.CANDIDATE));
  }

  /** Stays a follower in the current term, but forgets the leader. */
  Role toFollowerWithoutLeader() {
    peer.electionTimer().restart();
    return enter(new Follower(peer, this, Optional.empty()), EnumSet.of(RaftStatus.Role.FOLLOWER));
  }

  /** Asks whether this peer could win an election, without changing the term (thesis §9.6). */
  Role toPreCandidate() {
    peer.electionTimer().restart();
    return enter(
            new PreCandidate(peer, this),
            EnumSet.of(
                RaftStatus.Role.FOLLOWER, RaftStatus.Role.PRE_CANDIDATE, RaftStatus.Role.CANDIDATE))
        .begin();
  }

  /** Starts an election: increases the term and votes for itself (§5.2). */
  Role toCandidate() {
    return startElection(false, RaftStatus.Role.PRE_CANDIDATE);
  }

  /** Starts an election at the request of the leader, without a pre-vote (thesis §3.10). */
  Role toCandidateByTransfer() {
    return startElection(true, RaftStatus.Role.FOLLOWER);
  }

  private Role startElection(boolean transfer, RaftStatus.Role allowedFrom) {
    state.startTerm(state.term().next());
    state.voteFor(state.id());
    peer.leaderContact().voted();
    peer.electionTimer().restart();
    context.metrics().electionStarted();
    electionStartedAtNanos = context.nanoTime();
    return enter(new Candidate(peer, this, transfer), EnumSet.of(allowedFrom)).begin();
  }

  /**
   * Steps down in the current term, because no quorum has answered (thesis §6.2).
   *
   * @param silentVoters the voters that have not answered recently
   * @param silence for how long no quorum has answered
   */
  Role toFollowerByQuorumLoss(SortedSet<PeerId> silentVoters, Duration silence) {
    quorumLostAt = Optional.of(context.nanoTime() - silence.toNanos());
    context.publish(
        new RaftEvent.QuorumLost(state.group(), state.id(), state.term(), silentVoters, silence));
    return toFollowerByStepDown();
  }

  Role toFollowerByStepDown() {
    peer.electionTimer().restart();
    return enter(new Follower(peer, this, Optional.empty()), EnumSet.of(RaftStatus.Role.LEADER));
  }

  /** Becomes leader after a quorum has voted for this peer (§5.2). */
  Role toLeader() {
    Invariant.check(
        state.id().equals(state.termAndVote().votedFor().orElse(null)),
        "a leader must have voted for itself in its term");
    peer.electionTimer().cancel();
    var electionNanos = context.nanoTime() - electionStartedAtNanos;
    context.metrics().electionWon(electionNanos);
    // The duration of the election shows how fast the other voters answer.
    peer.leaderContact().recordDelay(electionNanos);
    if (peer.cannotServe()) {
      return enter(new InterimLeader(peer, this), EnumSet.of(RaftStatus.Role.CANDIDATE)).begin();
    }
    return enter(new Leader(peer, this), EnumSet.of(RaftStatus.Role.CANDIDATE)).begin();
  }

  private <R extends Role> R enter(R next, Set<RaftStatus.Role> allowedFrom) {
    if (current != null) {
      if (!allowedFrom.contains(current.name())) {
        throw new IllegalStateException(
            state.id() + " can't change its role from " + current.name() + " to " + next.name());
      }
      current.leave();
    }
    current = next;
    context.peerEventLog().roleChanged(next.name());
    publishRole();
    return next;
  }

  /** Publishes the role, the term and the leader if one of them has changed. */
  void publishRole() {
    var leader = current.leader();
    publish(current.name(), leader);
    peer.polls().onLeader(leader);
    leader.ifPresentOrElse(this::leaderFound, this::leaderLost);
  }

  /** Publishes that a peer which stops no longer leads, campaigns or follows a leader. */
  void publishStopped() {
    publish(RaftStatus.Role.FOLLOWER, Optional.empty());
  }

  private void publish(RaftStatus.Role role, Optional<PeerId> leader) {
    var event = new RaftEvent.RoleChanged(state.group(), state.id(), role, state.term(), leader);
    if (!lastPublished.equals(Optional.of(event))) {
      lastPublished = Optional.of(event);
      context.publish(event);
    }
  }

  /** How long this peer has known no leader; empty if it knows one. */
  Optional<Duration> leaderlessFor() {
    return leaderlessSinceNanos.map(since -> Duration.ofNanos(context.nanoTime() - since));
  }

  private void leaderLost() {
    leaderlessSinceNanos = leaderlessSinceNanos.or(() -> Optional.of(context.nanoTime()));
  }

  private void leaderFound(PeerId leader) {
    peer.transferReply().leaderFound(leader);
    quorumLostAt.ifPresent(
        since -> {
          var timeWithoutQuorum = Duration.ofNanos(context.nanoTime() - since);
          context.publish(
              new RaftEvent.QuorumRegained(
                  state.group(), state.id(), state.term(), leader, timeWithoutQuorum));
        });
    quorumLostAt = Optional.empty();
    leaderlessSinceNanos = Optional.empty();
  }
}
