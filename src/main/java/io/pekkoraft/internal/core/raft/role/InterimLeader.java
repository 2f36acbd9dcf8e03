package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.core.raft.leader.HeartbeatSender;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckElectionTimer;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * The role of a peer that has won an election but cannot serve as the leader, for example because
 * it has lost its snapshot or runs an outdated version of the state machine's code. This role is
 * not in the Raft paper.
 *
 * <p>The role is needed when such a peer has a more up-to-date log than all peers that can serve.
 * The peer cannot vote for any of them (§5.4.1), so the group might otherwise be unable to elect a
 * leader. The interim leader replicates its log, and then transfers leadership (thesis §3.10). If
 * no peer has taken over within an election timeout, the interim leader steps down. It appends no
 * entries, commits nothing and rejects the client requests that need a leader.
 */
final class InterimLeader extends Role {
  private final Replicator replicator;

  InterimLeader(Peer peer, RoleTransitions become) {
    super(peer, become);
    this.replicator =
        new Replicator(
            context,
            state,
            peer.persistence(),
            outbox,
            peer.snapshots(),
            peer.applier(),
            peer.leaderContact());
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            .onMessage(AppendAccepted.class, this::onAppendAccepted)
            .onMessage(AppendRejected.class, stay(replicator::retryFromEarlierIndex))
            .onMessage(FromLeader.class, this::onOtherLeader)
            .onMessage(CheckElectionTimer.class, ifExpired(become::follower)));
  }

  @Override
  public RaftStatus.Role name() {
    return RaftStatus.Role.LEADER;
  }

  @Override
  public Optional<PeerId> leader() {
    return Optional.of(state.id());
  }

  @Override
  public SortedMap<PeerId, FollowerStatus> followers() {
    return replicator.followers().status();
  }

  @Override
  Role start() {
    become.publishRole();
    electionTimer.restart();
    new HeartbeatSender(context, state, outbox, replicator).sendImmediately();
    return this;
  }

  /**
   * Asks the follower to take over if it has the whole log. Every such follower is asked, because
   * some followers may be unable to lead.
   */
  private Role onAppendAccepted(AppendAccepted reply) {
    replicator.advanceMatchIndex(reply);
    if (reply.matchIndex().equals(state.log().lastIndex())) {
      outbox.sendNow(reply.from(), new TimeoutNow(state.id(), state.term()));
    }
    return this;
  }

  private Role onOtherLeader(FromLeader message) {
    throw twoLeaders(message.from());
  }
}
