package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.ElectionTimeout;
import io.pekkoraft.protocol.RaftMessage;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Asks whether it could win an election before it starts one (thesis §9.6). A disconnected peer
 * therefore does not keep increasing its term.
 */
final class PreCandidate extends AbstractCandidate {
  PreCandidate(Peer peer, RoleTransitions become) {
    super(peer, become);
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            .onMessage(PreVoteReply.class, this::onPreVoteReply)
            .onMessage(FromLeader.class, this::follow)
            .onMessage(ElectionTimeout.class, this::onElectionTimer));
  }

  @Override
  RaftStatus.Role name() {
    return RaftStatus.Role.PRE_CANDIDATE;
  }

  Role begin() {
    var request = new PreVote(state.id(), state.term(), state.log().last());
    state.otherVoters().forEach(other -> peer.outbox().sendNow(other, request));
    return count(state.id());
  }

  /**
   * The voter may be in an older term, so the term of the request decides whether the reply counts.
   */
  private Role onPreVoteReply(PreVoteReply reply) {
    return reply.granted() && reply.requestTerm().equals(state.term()) ? count(reply.from()) : this;
  }

  @Override
  Role won() {
    return become.toCandidate();
  }
}
