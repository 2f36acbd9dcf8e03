package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.TransferReply;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedSet;

/** Publishes the changes of a peer's role and leader, and measures the time without a leader. */
final class RoleEvents {
  private final PeerContext context;
  private final PeerState state;
  private final TransferReply transferReply;
  private Optional<RaftEvent.RoleChanged> lastPublished = Optional.empty();
  private Optional<Long> leaderlessSinceNanos = Optional.empty();

  /**
   * When this peer lost its quorum as the leader, in nanoseconds; empty if it has not lost a
   * quorum, or has known a leader since.
   */
  private Optional<Long> quorumLostAt = Optional.empty();

  RoleEvents(PeerContext context, PeerState state, TransferReply transferReply) {
    this.context = context;
    this.state = state;
    this.transferReply = transferReply;
  }

  /** Publishes the role, the term and the leader if one of them has changed. */
  void publish(RoleStatus role) {
    publish(role.name(), role.leader());
    role.leader().ifPresentOrElse(this::leaderFound, this::leaderLost);
  }

  /** Publishes that a peer which stops no longer leads, campaigns or follows a leader. */
  void stopped() {
    publish(RaftStatus.Role.FOLLOWER, Optional.empty());
  }

  private void publish(RaftStatus.Role role, Optional<PeerId> leader) {
    var event = new RaftEvent.RoleChanged(state.group(), state.id(), role, state.term(), leader);
    if (!lastPublished.equals(Optional.of(event))) {
      lastPublished = Optional.of(event);
      context.publish(event);
    }
  }

  /**
   * Publishes that the leader steps down, because no quorum has answered.
   *
   * @param silentVoters the voters that have not answered recently
   * @param silence for how long no quorum has answered
   */
  void quorumLost(SortedSet<PeerId> silentVoters, Duration silence) {
    quorumLostAt = Optional.of(context.nanoTime() - silence.toNanos());
    context.publish(
        new RaftEvent.QuorumLost(state.group(), state.id(), state.term(), silentVoters, silence));
  }

  /** How long this peer has known no leader; empty if it knows one. */
  Optional<Duration> leaderlessFor() {
    return leaderlessSinceNanos.map(since -> Duration.ofNanos(context.nanoTime() - since));
  }

  private void leaderLost() {
    leaderlessSinceNanos = leaderlessSinceNanos.or(() -> Optional.of(context.nanoTime()));
  }

  private void leaderFound(PeerId leader) {
    transferReply.leaderFound(leader);
    quorumLostAt.ifPresent(
        since -> {
          var timeWithoutQuorum = Duration.ofNanos(context.nanoTime() - since);
          context.publish(
              new RaftEvent.QuorumRegained(
                  state.group(), state.id(), state.term(), leader, timeWithoutQuorum));
        });
    quorumLostAt = Optional.empty();
    leaderlessSinceNanos = Optional.empty();
  }
}
