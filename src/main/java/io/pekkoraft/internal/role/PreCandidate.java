package io.pekkoraft.internal.role;

import io.pekkoraft.RaftStatus;
import io.pekkoraft.internal.peer.Peer;
import io.pekkoraft.internal.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.protocol.PeerMessage.PreVoteReply;

/**
 * Asks whether it could win an election before it starts one (thesis §9.6). A disconnected peer
 * therefore does not keep increasing its term.
 */
final class PreCandidate extends AbstractCandidate {
  PreCandidate(Peer peer, RoleTransitions become) {
    super(peer, become);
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

  Role count(PreVoteReply reply) {
    return reply.granted() ? count(reply.from()) : this;
  }

  @Override
  Role won() {
    return become.toCandidate();
  }
}
