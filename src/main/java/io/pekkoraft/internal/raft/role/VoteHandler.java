package io.pekkoraft.internal.raft.role;

import io.pekkoraft.internal.raft.peer.Outbox;
import io.pekkoraft.internal.raft.peer.PeerState;
import io.pekkoraft.internal.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.raft.protocol.PeerMessage.VoteReply;

/** Answers vote requests in all roles (§5.2, §5.4.1; pre-vote: thesis §9.6). */
final class VoteHandler {
  private final PeerState state;
  private final Outbox outbox;

  VoteHandler(PeerState state, Outbox outbox) {
    this.state = state;
    this.outbox = outbox;
  }

  /**
   * Answers a pre-vote request. A newer term in the request does not change this peer's term
   * (thesis §9.6).
   *
   * @param electionWouldDisrupt whether an election could disrupt a working leader
   */
  void answer(PreVote request, boolean electionWouldDisrupt) {
    var granted =
        !electionWouldDisrupt
            && state.mayVote()
            && !state.term().isNewerThan(request.term())
            && request.last().isAtLeastAsUpToDateAs(state.log().last());
    outbox.sendNow(
        request.from(),
        new PreVoteReply(state.id(), state.term(), request.term(), granted, state.incarnation()));
  }

  /**
   * Answers a vote request (§5.2, §5.4.1). The same rule holds for all roles, because candidates
   * and leaders have voted for themselves.
   *
   * @return whether this peer has granted its vote
   */
  boolean answer(RequestVote request) {
    var granted =
        state.mayVote()
            && state.termAndVote().mayVoteFor(request.from())
            && request.last().isAtLeastAsUpToDateAs(state.log().last());
    var reply = new VoteReply(state.id(), state.term(), granted, state.incarnation());
    if (!granted) {
      outbox.sendNow(request.from(), reply);
      return false;
    }
    state.voteFor(request.from());
    outbox.sendWhenDurable(request.from(), reply);
    return true;
  }
}
