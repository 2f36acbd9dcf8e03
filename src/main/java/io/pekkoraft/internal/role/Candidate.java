package io.pekkoraft.internal.role;

import io.pekkoraft.RaftStatus;
import io.pekkoraft.internal.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.protocol.PeerMessage.VoteReply;

/**
 * Asks for votes in a new term, until it wins, another candidate wins, or the election timer
 * expires (§5.2).
 */
final class Candidate extends AbstractCandidate {
  private final long ownVote;
  private final boolean transfer;

  /**
   * @param transfer whether the previous leader has asked for this election to transfer leadership
   */
  Candidate(Peer peer, RoleTransitions become, boolean transfer) {
    super(peer, become);
    this.transfer = transfer;
    this.ownVote = peer.store().lastStaged();
  }

  @Override
  RaftStatus.Role name() {
    return RaftStatus.Role.CANDIDATE;
  }

  Role begin() {
    // The request implies that this peer has voted for itself, so the vote must be durable first.
    var request = new RequestVote(state.id(), state.term(), state.log().last(), transfer);
    state.otherVoters().forEach(other -> peer.outbox().whenDurable(other, request));
    return this;
  }

  @Override
  Role onDurable() {
    return peer.store().isDurable(ownVote) ? count(state.id()) : this;
  }

  /**
   * Starts no new election while this peer's vote for itself is not on disk. Another election could
   * not succeed either, and would only add another vote to store.
   */
  @Override
  Role onSilence() {
    if (peer.store().isDurable(ownVote)) {
      return super.onSilence();
    }
    peer.electionTimer().restart();
    return this;
  }

  Role onVoteReply(VoteReply reply) {
    return reply.granted() ? count(reply.from()) : this;
  }

  @Override
  Role won() {
    return become.toLeader();
  }
}
