package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.ElectionTimeout;
import io.pekkoraft.protocol.RaftMessage;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Asks for votes in a new term, until it wins, another candidate wins, or the election timer
 * expires (§5.2). The numbers are those of the rules for candidates in Figure 2.
 */
final class Candidate extends AbstractCandidate {
  /** The number of the peer event that holds this peer's vote for itself. */
  private final long ownVoteEvent;

  private final boolean transfer;

  /**
   * @param transfer whether the previous leader has asked for this election to transfer leadership
   */
  Candidate(Peer peer, RoleTransitions become, boolean transfer) {
    super(peer, become);
    this.transfer = transfer;
    this.ownVoteEvent = peer.persistence().lastStagedEvent();
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            // 2. The votes of a quorum make it leader.
            .onMessage(VoteReply.class, this::onVoteReply)
            // 3. A message of another winner makes it a follower.
            .onMessage(FromLeader.class, this::follow)
            // 4. When the election timer expires, it tries again, beginning with a pre-vote.
            .onMessage(ElectionTimeout.class, this::onElectionTimer));
  }

  @Override
  RaftStatus.Role name() {
    return RaftStatus.Role.CANDIDATE;
  }

  /**
   * 1. Asks the other voters for their votes. {@link RoleTransitions} has begun the next term,
   * voted for this peer and restarted the election timer.
   */
  Role begin() {
    // The request implies that this peer has voted for itself, so the vote must be durable first.
    var request = new RequestVote(state.id(), state.term(), state.log().last(), transfer);
    state.otherVoters().forEach(other -> peer.outbox().sendWhenDurable(other, request));
    return this;
  }

  private Role onVoteReply(VoteReply reply) {
    return reply.granted() ? count(reply.from()) : this;
  }

  /** This peer's own vote counts like any other: when it is durable. */
  @Override
  Role onDurable() {
    return peer.persistence().isDurable(ownVoteEvent) ? count(state.id()) : this;
  }

  @Override
  Role won() {
    return become.toLeader();
  }

  /**
   * Starts no new election while this peer's vote for itself is not on disk. Another election could
   * not succeed either, and would only add another vote to store.
   */
  @Override
  Role onElectionTimeout() {
    if (peer.persistence().isDurable(ownVoteEvent)) {
      return super.onElectionTimeout();
    }
    peer.electionTimer().restart();
    return this;
  }
}
