package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckElectionTimer;
import io.pekkoraft.internal.core.raft.rules.election.VoteTally;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Asks for votes in a new term, until it wins, another candidate wins, or the election timer
 * expires (§5.2). The four numbered sections follow the four rules for candidates in Figure 2.
 */
final class Candidate extends Role {
  private final boolean isTransfer;
  private final VoteTally tally;
  private final long startedAtNanos;

  /** The number of the journal event that holds this peer's vote for itself. */
  private long ownVoteEvent;

  /**
   * @param isTransfer whether the leader has asked for this election (thesis §3.10)
   */
  Candidate(Peer peer, RoleTransitions become, boolean isTransfer) {
    super(peer, become);
    this.isTransfer = isTransfer;
    this.tally = new VoteTally(state.configuration());
    this.startedAtNanos = context.nanoTime();
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            .onMessage(VoteReply.class, this::onVoteReply)
            .onMessage(FromLeader.class, this::follow)
            .onMessage(CheckElectionTimer.class, ifExpired(this::onElectionTimeout)));
  }

  // 1. A candidate increments its term, votes for itself, restarts its election timer, and sends
  // RequestVote to all other voters.

  @Override
  Role start() {
    state.startTerm(state.term().next());
    state.voteFor(state.id());
    ownVoteEvent = peer.persistence().lastStagedEvent();
    peer.leaderContact().voted();
    electionTimer.restart();
    become.publishRole();
    // The request implies that this peer has voted for itself, so the vote must be durable first.
    var request = new RequestVote(state.id(), state.term(), state.log().last(), isTransfer);
    state.otherVoters().forEach(other -> outbox.sendWhenDurable(other, request));
    context.metrics().electionStarted();
    return this;
  }

  // 2. The votes of a quorum make the candidate the leader.

  private Role onVoteReply(VoteReply reply) {
    return reply.granted() ? count(reply.from()) : this;
  }

  /** The candidate's own vote counts like any other vote: when it is durable. */
  @Override
  Role onDurable() {
    return peer.persistence().isDurable(ownVoteEvent) ? count(state.id()) : this;
  }

  private Role count(PeerId voter) {
    var hasQuorum = tally.add(voter);
    if (!hasQuorum) {
      return this;
    }
    var electionNanos = context.nanoTime() - startedAtNanos;
    context.metrics().electionWon(electionNanos);
    // The duration of the election shows how fast the other voters answer.
    peer.leaderContact().recordDelay(electionNanos);
    return become.leader();
  }

  // 3. A message from another peer that has won this term makes the candidate a follower.

  private Behavior<RaftMessage> follow(FromLeader message) throws Exception {
    return become.followerOf(Optional.of(message.from())).handle(message);
  }

  // 4. When the election timer expires, the candidate starts a new election, with a pre-vote first.

  private Role onElectionTimeout() {
    if (!peer.persistence().isDurable(ownVoteEvent)) {
      // No request has been sent yet. A new election would only add another vote to store.
      electionTimer.restart();
      return this;
    }
    return shouldCampaign() ? become.preCandidate() : become.follower();
  }

  @Override
  public RaftStatus.Role name() {
    return RaftStatus.Role.CANDIDATE;
  }

  @Override
  public Optional<SortedSet<PeerId>> votes() {
    return Optional.of(tally.granted());
  }
}
