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

/**
 * Publishes a {@link RaftEvent} when a peer's role, term or known leader changes, and when the peer
 * loses or regains a quorum. This class also measures how long the peer has been without a leader,
 * which {@link PeerInspector} reports.
 *
 * <p>A peer (one member of a Raft group) keeps the same instance across all of its roles.
 */
final class RoleEvents {
  private final PeerContext context;
  private final PeerState state;
  private final TransferReply transferReply;
  private Optional<RaftEvent.RoleChanged> lastPublished = Optional.empty();
  private Optional<Long> leaderlessSinceNanos = Optional.empty();

  /**
   * The time at which this peer, as the leader, lost its quorum, in nanoseconds of the monotonic
   * clock. Empty if the peer has not lost a quorum, or if it has known a leader since then.
   */
  private Optional<Long> quorumLostAt = Optional.empty();

  RoleEvents(PeerContext context, PeerState state, TransferReply transferReply) {
    this.context = context;
    this.state = state;
    this.transferReply = transferReply;
  }

  /**
   * Publishes a {@code RoleChanged} event if the peer's role, term or leader differs from the last
   * published event. Also publishes {@code QuorumRegained} if the peer had lost its quorum and now
   * knows a leader again.
   */
  void publish(RoleStatus role) {
    publish(role.name(), role.leader());
    role.leader().ifPresentOrElse(this::leaderFound, this::leaderLost);
  }

  /**
   * Publishes a final {@code RoleChanged} event for a peer that is stopping, unless it would repeat
   * the last event. The event reports a follower without a leader, because a stopped peer no longer
   * leads, campaigns or follows a leader.
   */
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
   * Publishes a {@code QuorumLost} event, which reports that the leader is stepping down because it
   * has not received responses from a quorum.
   *
   * @param silentVoters the voters that have not responded recently
   * @param silence how long the leader has been without responses from a quorum
   */
  void quorumLost(SortedSet<PeerId> silentVoters, Duration silence) {
    quorumLostAt = Optional.of(context.nanoTime() - silence.toNanos());
    context.publish(
        new RaftEvent.QuorumLost(state.group(), state.id(), state.term(), silentVoters, silence));
  }

  /**
   * Returns how long this peer has been without a known leader, or empty if the peer knows a
   * leader.
   */
  Optional<Duration> leaderlessFor() {
    return leaderlessSinceNanos.map(since -> Duration.ofNanos(context.nanoTime() - since));
  }

  private void leaderLost() {
    leaderlessSinceNanos = leaderlessSinceNanos.or(() -> Optional.of(context.nanoTime()));
  }

  private void leaderFound(PeerId leader) {
    transferReply.leaderFound(leader);
    quorumLostAt.ifPresent(since -> {
      var timeWithoutQuorum = Duration.ofNanos(context.nanoTime() - since);
      context.publish(
          new RaftEvent.QuorumRegained(
              state.group(), state.id(), state.term(), leader, timeWithoutQuorum));
    });
    quorumLostAt = Optional.empty();
    leaderlessSinceNanos = Optional.empty();
  }
}
