package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;

/** Answers vote requests in all roles (§5.2, §5.4.1; pre-vote: thesis §9.6). */
record VoteHandler(PeerState state, Outbox outbox) {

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
   * The receiver's rules for RequestVote in Figure 2. They hold in all roles, because candidates
   * and leaders have voted for themselves.
   *
   * @return whether this peer has granted its vote
   */
  boolean answer(RequestVote request) {
    // 1. A request of an older term is refused (§5.1): TermCheck has done that.
    // 2. The peer votes for one candidate in a term (§5.2), and only for one whose log is at least
    // as up to date as its own (§5.4.1).
    var granted =
        state.termAndVote().mayVoteFor(request.from())
            && request.last().isAtLeastAsUpToDateAs(state.log().last())
            // Beyond the paper: a peer that has lost data may have forgotten a vote or an entry.
            && state.mayVote();
    var reply = new VoteReply(state.id(), state.term(), granted, state.incarnation());
    if (!granted) {
      outbox.sendNow(request.from(), reply);
      return false;
    }
    state.voteFor(request.from());
    // The vote must be durable first, or the peer could vote for another candidate after a crash.
    outbox.sendWhenDurable(request.from(), reply);
    return true;
  }
}
