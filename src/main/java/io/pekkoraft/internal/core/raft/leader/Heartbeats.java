package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.replication.HeartbeatRounds;
import io.pekkoraft.internal.core.raft.rules.replication.Progress;
import io.pekkoraft.internal.core.raft.rules.replication.QuorumFirst;
import java.util.ArrayList;
import java.util.Set;

/**
 * Sends a leader's heartbeats. A heartbeat is an {@code AppendEntries} message, which carries
 * entries only if the follower lacks some. Heartbeats keep the followers from starting an election
 * (§5.2). They are sent in numbered rounds, and the replies of a quorum to one round prove that
 * this peer was still the leader when the round began (thesis §6.2, §6.4).
 */
public final class Heartbeats {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final Replicator replicator;
  private final Followers followers;
  private final HeartbeatRounds rounds;
  private final QuorumFirst quorumFirst;
  private long lastHeartbeatAtNanos;

  /** The last index of the log at the most recent regular heartbeat. */
  private LogIndex lastIndexAtRegularHeartbeat;

  /** The last round that began before the most recent regular heartbeat. */
  private long roundBeforeRegularHeartbeat;

  public Heartbeats(PeerContext context, PeerState state, Outbox outbox, Replicator replicator) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.replicator = replicator;
    this.followers = replicator.followers();
    this.rounds = followers.rounds();
    this.quorumFirst = replicator.quorumFirst();
    this.lastHeartbeatAtNanos = context.nanoTime();
    this.lastIndexAtRegularHeartbeat = state.log().lastIndex();
  }

  /** Sends a heartbeat to all followers at once. */
  public void sendNow() {
    send(/* mayCoalesce= */ false);
  }

  /**
   * Sends a regular heartbeat, which may wait briefly to be combined with those of other groups.
   */
  public void sendToAllFollowers() {
    quorumFirst.intervalEnded(
        state.log().lastIndex().value() - lastIndexAtRegularHeartbeat.value());
    lastIndexAtRegularHeartbeat = state.log().lastIndex();
    roundBeforeRegularHeartbeat = rounds.last();
    replicator.catchUp().snapshots().tick();
    var behindBulk = new ArrayList<PeerId>();
    for (var follower : followers.all().entrySet()) {
      if (follower.getValue().hasBulkInFlight()) {
        behindBulk.add(follower.getKey());
      }
    }
    send(/* mayCoalesce= */ true);
    behindBulk.forEach(this::sendOutOfBand);
  }

  /** See {@link AppendEntries#mayOvertake}. */
  private void sendOutOfBand(PeerId follower) {
    outbox.sendNow(follower, replicator.appendEntries(LogPosition.ORIGIN, EntryBatch.EMPTY));
  }

  /** A follower that is being probed is probed again, in case the last probe was lost. */
  private void send(boolean mayCoalesce) {
    lastHeartbeatAtNanos = context.nanoTime();
    followers.all().values().forEach(Progress::heartbeat);
    beginRound(followers.all().keySet(), mayCoalesce);
  }

  /** Begins a round with all followers, which does not count as their next heartbeat. */
  void beginRound() {
    beginRound(followers.all().keySet(), /* mayCoalesce= */ false);
  }

  /**
   * Begins a round and asks only the fastest followers that make up a quorum, if they are known. If
   * one of these peers does not answer, the replies to the next heartbeat can confirm the round.
   */
  void beginRoundWithFastestQuorum() {
    var fastest = rounds.fastestQuorum(state.configuration());
    beginRound(fastest.isEmpty() ? followers.all().keySet() : fastest, /* mayCoalesce= */ false);
  }

  private void beginRound(Set<PeerId> asked, boolean mayCoalesce) {
    followers.beginRound();
    if (asked.containsAll(followers.all().keySet())) {
      rounds.sentToAll();
      quorumFirst.releaseThrough(state.log().lastIndex());
    }
    replicator.sendEntriesOrHeartbeat(asked, mayCoalesce);
    rounds.updateConfirmed(state.configuration()); // The leader alone may be a quorum.
  }

  /** Sends heartbeats on time even if the timer's message waits in a full mailbox. */
  public void sendIfOverdue() {
    if (isDue()) {
      sendNow();
    }
  }

  /**
   * Whether a heartbeat must not wait for the timer. The timer is always a little late, and a
   * second heartbeat just before it would cost each deferred follower another write.
   */
  private boolean isDue() {
    var interval = context.settings().heartbeatInterval().toNanos();
    return context.nanoTime() - lastHeartbeatAtNanos
        >= interval + (quorumFirst.isActive() ? interval / 2 : 0);
  }

  /**
   * Whether a follower lags by at most about one heartbeat interval: it has answered the last round
   * that began before the most recent regular heartbeat, and has all entries that were in the log
   * at that heartbeat.
   */
  boolean keepsUp(PeerId follower) {
    return rounds.answeredBy(follower) >= roundBeforeRegularHeartbeat
        && followers.match(follower).isAtLeast(lastIndexAtRegularHeartbeat)
        && !replicator.catchUp().snapshots().isSendingTo(follower);
  }
}
