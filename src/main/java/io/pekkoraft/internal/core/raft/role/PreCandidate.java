package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckElectionTimer;
import io.pekkoraft.internal.core.raft.rules.election.VoteTally;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * The role of a peer that asks the other voters whether it could win an election, before it starts
 * the election (pre-vote, thesis §9.6). Without this step, a disconnected peer would keep
 * increasing its term, and would depose the leader when it reconnects. A pre-vote request does not
 * change the term or the vote of any peer.
 */
final class PreCandidate extends Role {
  private final VoteTally tally;

  PreCandidate(Peer peer, RoleTransitions become) {
    super(peer, become);
    this.tally = new VoteTally(state.configuration());
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            .onMessage(PreVoteReply.class, this::onPreVoteReply)
            .onMessage(FromLeader.class, this::follow)
            .onMessage(CheckElectionTimer.class, ifExpired(this::onElectionTimeout)));
  }

  @Override
  Role start() {
    become.publishRole();
    electionTimer.restart();
    // The request carries the current term, because only a real election increments the term.
    var request = new PreVote(state.id(), state.term(), state.log().last());
    state.otherVoters().forEach(other -> outbox.sendNow(other, request));
    return count(state.id());
  }

  /**
   * Counts a granted pre-vote. The voter may be in an older term, so the reply is matched by the
   * term of the request rather than by the voter's term.
   */
  private Role onPreVoteReply(PreVoteReply reply) {
    return reply.granted() && reply.requestTerm().equals(state.term()) ? count(reply.from()) : this;
  }

  /** Records a pre-vote, and starts the real election once a quorum has granted its pre-votes. */
  private Role count(PeerId voter) {
    var hasQuorum = tally.add(voter);
    return hasQuorum ? become.candidate(/* isTransfer= */ false) : this;
  }

  /** Returns to the follower role, because the current term has a leader after all. */
  private Behavior<RaftMessage> follow(FromLeader message) throws Exception {
    return become.followerOf(Optional.of(message.from())).handle(message);
  }

  private Role onElectionTimeout() {
    return shouldCampaign() ? become.preCandidate() : become.follower();
  }

  @Override
  public RaftStatus.Role name() {
    return RaftStatus.Role.PRE_CANDIDATE;
  }

  @Override
  public Optional<SortedSet<PeerId>> votes() {
    return Optional.of(tally.granted());
  }
}
