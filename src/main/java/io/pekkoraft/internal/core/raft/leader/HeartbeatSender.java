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
 * Sends a leader's heartbeats. A heartbeat is an {@code AppendEntries} message, which carries
 * entries only if the follower lacks some. Heartbeats keep the followers from starting an election
 * (§5.2). They are sent in numbered rounds, and the replies of a quorum to one round prove that
 * this peer was still the leader when the round began (thesis §6.2, §6.4).
 *
 * <p>The leader's timer calls {@link #sendPeriodic}. The other methods serve reads, slow links and
 * full mailboxes.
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

  /** The last round that began before the most recent regular heartbeat. */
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
    followers.all().values().forEach(Progress::heartbeat); // Lets a lost probe be sent again.
    sendRound(followers.all().keySet(), mayCoalesce);
  }

  /** Sends each follower in {@code asked} the entries that it lacks, or else an empty message. */
  private void sendRound(Set<PeerId> asked, boolean mayCoalesce) {
    followers.beginRound();
    if (asked.containsAll(followers.all().keySet())) {
      rounds.sentToAll();
      quorumFirst.releaseThrough(state.log().lastIndex());
    }
    replicator.stageNewEntries();
    followers
        .all()
        .forEach(
            (follower, progress) -> {
              if (!replicator.sendMissingEntries(follower, progress) && asked.contains(follower)) {
                replicator.sendHeartbeat(follower, progress, mayCoalesce);
              }
            });
    rounds.updateConfirmed(state.configuration()); // The leader alone may be a quorum.
  }

  /** Sends a round to all followers, for reads or new members. It does not replace a heartbeat. */
  void sendRound() {
    sendRound(followers.all().keySet(), /* mayCoalesce= */ false);
  }

  /**
   * Sends a round only to the fastest followers that make up a quorum, if they are known. If one of
   * these peers does not answer, the replies to the next heartbeat can confirm the round.
   */
  void sendRoundToFastestQuorum() {
    var fastest = rounds.fastestQuorum(state.configuration());
    sendRound(fastest.isEmpty() ? followers.all().keySet() : fastest, /* mayCoalesce= */ false);
  }

  /**
   * Sends a round to the followers that {@link QuorumFirst} does not defer, which are all followers
   * unless the leader is busy. A round to a deferred follower would carry its entries, so each read
   * would make that follower write. If an asked follower does not answer, the replies to the next
   * heartbeat can confirm the round.
   */
  void sendRoundWithoutDeferredFollowers() {
    var asked = new TreeSet<>(followers.all().keySet());
    asked.removeIf(quorumFirst::isDeferred);
    asked.add(state.id());
    var isQuorum = state.configuration().isQuorum(asked);
    sendRound(isQuorum ? asked : followers.all().keySet(), /* mayCoalesce= */ false);
  }

  /** Updates the bookkeeping that counts time in heartbeat intervals. */
  private void endInterval() {
    quorumFirst.intervalEnded(
        state.log().lastIndex().value() - lastIndexAtRegularHeartbeat.value());
    lastIndexAtRegularHeartbeat = state.log().lastIndex();
    roundBeforeRegularHeartbeat = rounds.last();
    replicator.catchUp().snapshots().tick();
  }

  private List<PeerId> followersWithBulkInFlight() {
    var result = new ArrayList<PeerId>();
    followers
        .all()
        .forEach(
            (follower, progress) -> {
              if (progress.hasBulkInFlight()) {
                result.add(follower);
              }
            });
    return result;
  }

  /**
   * Sends a heartbeat that may overtake large entries on a slow link. The ordinary heartbeat waits
   * behind those entries, and could arrive after the follower's election timer has expired.
   */
  private void sendOutOfBand(PeerId follower) {
    outbox.sendNow(follower, replicator.appendEntries(LogPosition.ORIGIN, EntryBatch.EMPTY));
  }

  /** Sends heartbeats on time even if the timer's message waits in a full mailbox. */
  public void sendIfOverdue() {
    if (isOverdue()) {
      sendImmediately();
    }
  }

  /**
   * Returns whether a heartbeat interval has passed without a heartbeat. A leader that defers
   * followers waits half an interval longer for its timer, because each heartbeat makes those
   * followers write.
   */
  private boolean isOverdue() {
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
