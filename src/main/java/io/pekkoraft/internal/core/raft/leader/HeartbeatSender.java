package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.replication.HeartbeatRounds;
import io.pekkoraft.internal.core.raft.rules.replication.Progress;
import io.pekkoraft.internal.core.raft.rules.replication.QuorumFirst;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Sends a leader's heartbeats, which keep the followers from starting an election (§5.2). A
 * heartbeat is an {@code AppendEntries} message, which carries entries only if the follower is
 * missing some. Heartbeats are sent in numbered <em>rounds</em>. The replies of a quorum to one
 * round prove that this peer was still the leader when the round started (thesis §6.2, §6.4).
 *
 * <p>The leader's timer calls {@link #sendPeriodic}, which sends the <em>regular</em> heartbeat of
 * each interval. The other methods send additional heartbeats, for example to confirm reads, to
 * bypass large entries on a slow link, or to stay on time when the timer's message is delayed in a
 * full mailbox.
 *
 * <p>A busy leader may <em>defer</em> its slowest followers, which then receive new entries later,
 * normally with the next heartbeat at the latest, so that they write fewer and larger batches (see
 * {@link QuorumFirst}).
 */
public final class HeartbeatSender {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final Replicator replicator;
  private final FollowerTracker followers;
  private final HeartbeatRounds rounds;
  private final QuorumFirst quorumFirst;
  private long lastHeartbeatAtNanos;

  /** The last index of the log at the most recent regular heartbeat. */
  private LogIndex lastIndexAtRegularHeartbeat;

  /**
   * The number of the last heartbeat round that started before the most recent regular heartbeat.
   */
  private long roundBeforeRegularHeartbeat;

  public HeartbeatSender(
      PeerContext context, PeerState state, Outbox outbox, Replicator replicator) {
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

  /**
   * Sends the heartbeat of this interval to all followers. The transport may delay the messages
   * briefly, to combine them with the heartbeats of other groups.
   */
  public void sendPeriodic() {
    endInterval();
    var busyLinks = followersWithBulkInFlight();
    sendToAll(/* mayCoalesce= */ true);
    busyLinks.forEach(this::sendOutOfBand);
  }

  /** Sends an additional heartbeat to all followers, without any delay. */
  public void sendImmediately() {
    sendToAll(/* mayCoalesce= */ false);
  }

  private void sendToAll(boolean mayCoalesce) {
    lastHeartbeatAtNanos = context.nanoTime();
    // Allow a small probe (the one message that searches for the index at which a follower's log
    // matches) to be sent again, because it may have been lost.
    followers.all().values().forEach(Progress::heartbeat);
    sendRound(followers.all().keySet(), mayCoalesce);
  }

  /**
   * Starts a heartbeat round. Every follower receives the missing entries that can be sent to it
   * now.
   *
   * @param asked the followers from which the leader wants a reply. If one of them receives no
   *     entries, it is sent an empty {@code AppendEntries} instead
   */
  private void sendRound(Set<PeerId> asked, boolean mayCoalesce) {
    followers.beginRound();
    if (asked.containsAll(followers.all().keySet())) {
      rounds.sentToAll();
      quorumFirst.releaseThrough(state.log().lastIndex());
    }
    replicator.stageNewEntries();
    followers
        .all()
        .forEach((follower, progress) -> {
          if (!replicator.sendMissingEntries(follower, progress) && asked.contains(follower)) {
            replicator.sendHeartbeat(follower, progress, mayCoalesce);
          }
        });
    rounds.updateConfirmed(state.configuration()); // The leader alone may be a quorum.
  }

  /**
   * Sends an additional heartbeat round to all followers, to confirm reads or to reach new members.
   * Unlike {@link #sendImmediately}, this method does not postpone the time at which {@link
   * #sendIfOverdue} considers a heartbeat overdue.
   */
  public void sendRound() {
    sendRound(followers.all().keySet(), /* mayCoalesce= */ false);
  }

  /**
   * Starts a heartbeat round that asks only the fastest followers for a reply, as many as form a
   * quorum with the leader. All followers are asked if the fastest are not known yet. If a follower
   * that was asked does not answer, the next regular heartbeat, which goes to all followers, can
   * provide the quorum of replies instead.
   */
  void sendRoundToFastestQuorum() {
    var fastest = rounds.fastestQuorum(state.configuration());
    sendRound(fastest.isEmpty() ? followers.all().keySet() : fastest, /* mayCoalesce= */ false);
  }

  /**
   * Sends a heartbeat round to the followers that {@link QuorumFirst} does not defer. If these
   * followers and the leader are not a quorum, the round goes to all followers. Followers are
   * deferred only while the leader is busy. A round to a deferred follower would carry the entries
   * that the follower is missing, so each round that confirms a read would cause a disk write on
   * that follower. If a follower that was asked does not answer, the next regular heartbeat, which
   * goes to all followers, can provide the quorum of replies instead.
   */
  void sendRoundWithoutDeferredFollowers() {
    var asked = new TreeSet<>(followers.all().keySet());
    asked.removeIf(quorumFirst::isDeferred);
    asked.add(state.id());
    var isQuorum = state.configuration().isQuorum(asked);
    sendRound(isQuorum ? asked : followers.all().keySet(), /* mayCoalesce= */ false);
  }

  /**
   * Records that a heartbeat interval has passed, for the components that measure time in
   * intervals: {@link QuorumFirst}, the snapshot transfers ({@link LeaderSnapshots}) and {@link
   * #keepsUp}.
   */
  private void endInterval() {
    quorumFirst.intervalEnded();
    lastIndexAtRegularHeartbeat = state.log().lastIndex();
    roundBeforeRegularHeartbeat = rounds.last();
    replicator.catchUp().snapshots().tick();
  }

  private List<PeerId> followersWithBulkInFlight() {
    var result = new ArrayList<PeerId>();
    followers
        .all()
        .forEach((follower, progress) -> {
          if (progress.hasBulkInFlight()) {
            result.add(follower);
          }
        });
    return result;
  }

  /**
   * Sends a heartbeat that may overtake large entries on a slow link. The message names index 0 as
   * its preceding entry, so it does not depend on the entries in flight. The ordinary heartbeat
   * waits behind those entries, and could arrive after the follower's election timer has expired.
   */
  private void sendOutOfBand(PeerId follower) {
    outbox.sendNow(follower, replicator.appendEntries(LogPosition.ORIGIN, EntryBatch.EMPTY));
  }

  /**
   * Sends a heartbeat at once if one is overdue. The leader calls this method while it handles
   * client requests, so that heartbeats leave on time even if the timer's message is waiting in a
   * full mailbox.
   */
  public void sendIfOverdue() {
    if (isOverdue()) {
      sendImmediately();
    }
  }

  /**
   * Returns whether a heartbeat interval has passed without a call of {@link #sendPeriodic} or
   * {@link #sendImmediately}. A busy leader that may defer followers (see {@link QuorumFirst})
   * waits half an interval longer for its timer, because each heartbeat causes a disk write on the
   * deferred followers.
   */
  private boolean isOverdue() {
    var interval = context.settings().heartbeatInterval().toNanos();
    return context.nanoTime() - lastHeartbeatAtNanos
        >= interval + (quorumFirst.isActive() ? interval / 2 : 0);
  }

  /**
   * Returns whether {@code follower} lags by at most about one heartbeat interval. This is the case
   * if the follower has answered the last round that started before the most recent regular
   * heartbeat, has all entries that were in the log at that heartbeat, and is not receiving a
   * snapshot.
   */
  boolean keepsUp(PeerId follower) {
    return rounds.answeredBy(follower) >= roundBeforeRegularHeartbeat
        && followers.match(follower).isAtLeast(lastIndexAtRegularHeartbeat)
        && !replicator.catchUp().snapshots().isSendingTo(follower);
  }
}
