package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.core.raft.leader.Heartbeats;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.ElectionTimeout;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * An elected peer that has lost its snapshot, or whose state machine is outdated. Its log is newer
 * than that of the peers that can serve, so it could not vote for them (§5.4.1). It replicates that
 * log, and transfers leadership (thesis §3.10) or steps down after an election timeout. It appends,
 * commits and serves nothing.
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
            peer.outbox(),
            peer.snapshots(),
            peer.leaderContact());
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            .onMessage(AppendAccepted.class, this::onAppendAccepted)
            .onMessage(AppendRejected.class, stay(replicator::rejected))
            .onMessage(FromLeader.class, this::onOtherLeader)
            .onMessage(ElectionTimeout.class, this::onElectionTimer));
  }

  @Override
  RaftStatus.Role name() {
    return RaftStatus.Role.LEADER;
  }

  @Override
  Optional<PeerId> leader() {
    return Optional.of(state.id());
  }

  @Override
  SortedMap<PeerId, FollowerStatus> followers() {
    return replicator.followers().status();
  }

  Role begin() {
    peer.electionTimer().restart();
    new Heartbeats(context, state, peer.outbox(), replicator).sendNow();
    return this;
  }

  /** Asks each peer with the whole log to take over, because some of them may be unable to lead. */
  private Role onAppendAccepted(AppendAccepted reply) {
    replicator.accepted(reply);
    if (reply.matchIndex().equals(state.log().lastIndex())) {
      peer.outbox().sendNow(reply.from(), new TimeoutNow(state.id(), state.term()));
    }
    return this;
  }

  @Override
  Role onElectionTimeout() {
    return become.toFollowerByStepDown();
  }

  @Override
  Role onOwnIncarnationMismatch() {
    return become.toFollowerByStepDown();
  }
}
