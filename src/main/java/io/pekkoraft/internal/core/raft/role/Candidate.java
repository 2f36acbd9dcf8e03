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
 * The role of a peer that requests votes in a new term. The peer normally remains a candidate until
 * it wins the election, another candidate wins, or the election timer expires (§5.2). The four
 * numbered sections of this class follow the four rules for candidates in Figure 2.
 */
final class Candidate extends Role {
  private final boolean isTransfer;
  private final VoteTally tally;
  private final long startedAtNanos;

  /** The number of the {@code PeerEvent} that persists this peer's vote for itself. */
  private long ownVoteEvent;

  /**
   * Creates the candidate role. The election begins when {@link #start} is called.
   *
   * @param isTransfer true if the leader has requested this election in order to transfer its
   *     leadership (thesis §3.10)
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

  /**
   * Counts the candidate's own vote once it is durable, which is the same condition that applies to
   * the votes of other peers.
   */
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
    // Adapt the election timeout to the duration of this election, which shows how quickly the
    // other voters respond.
    peer.leaderContact().recordDelay(electionNanos);
    return become.leader();
  }

  // 3. A message from another peer that has won this term makes the candidate a follower.

  private Behavior<RaftMessage> follow(FromLeader message) throws Exception {
    return become.followerOf(Optional.of(message.from())).handle(message);
  }

  // 4. When the election timer expires, the candidate starts a new election, with a pre-vote first.
  // A peer that should no longer campaign becomes a follower instead.

  private Role onElectionTimeout() {
    if (!peer.persistence().isDurable(ownVoteEvent)) {
      // Keep waiting, because no vote request has been sent yet: the requests wait until this
      // peer's own vote is durable. A new election would only add another vote to write.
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
