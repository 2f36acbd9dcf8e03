package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;

/**
 * A follower's replies to {@code AppendEntries}. The leader builds its commits and its lease on
 * them, so each waits until what it promises is durable.
 */
final class AppendReplies {
  private final PeerState state;
  private final Outbox outbox;
  private final PeerEventWriter persistence;
  private final int machineVersion;

  /** The last heartbeat round that was answered at once. */
  private long answeredRound;

  AppendReplies(PeerState state, Outbox outbox, PeerEventWriter persistence, int machineVersion) {
    this.state = state;
    this.outbox = outbox;
    this.persistence = persistence;
    this.machineVersion = machineVersion;
  }

  /** Acknowledges the entries of a request, which the log contains now. */
  void accept(AppendEntries request) {
    if (!answerRound(request)) {
      // The leader counts this reply towards a quorum, so it must not leave before the entries
      // are durable (thesis §10.2.1).
      outbox.sendWhenDurable(request.from(), acceptance(request, request.lastIndex()));
    }
  }

  /**
   * Answers the first request of a new heartbeat round at once, and acknowledges only the entries
   * that are already durable. Otherwise a slow disk would look to the leader like a follower that
   * is down.
   *
   * @return whether a reply was sent that acknowledges all entries of the request
   */
  private boolean answerRound(AppendEntries request) {
    if (request.round() <= answeredRound || !persistence.isDurable(state.replyBarrier())) {
      return false;
    }
    answeredRound = request.round();
    var onDisk = request.lastIndex().min(persistence.durableIndex());
    outbox.sendNow(request.from(), acceptance(request, onDisk));
    return onDisk.equals(request.lastIndex());
  }

  private AppendAccepted acceptance(AppendEntries request, LogIndex matched) {
    return new AppendAccepted(
        state.id(), state.term(), matched, request.round(), state.incarnation(), machineVersion);
  }

  /** Rejects a request whose previous position the log does not contain. */
  void reject(AppendEntries request) {
    send(request.from(), rejection(state, request, request.round()));
  }

  /**
   * Creates a rejection of {@code request}. The rejection names the last position at which this
   * peer's log could match the leader's.
   */
  static AppendRejected rejection(PeerState state, AppendEntries request, long round) {
    var previous = request.previous();
    return new AppendRejected(
        state.id(),
        state.term(),
        previous.index(),
        state.log().lastThatCouldMatch(previous),
        round,
        state.incarnation());
  }

  /**
   * Rejects the entries for lack of memory. The rejection names index 0. Every log contains that
   * index, so the leader sees no conflict and leaves the follower's progress unchanged.
   */
  void rejectForMemory(AppendEntries request) {
    send(
        request.from(),
        new AppendRejected(
            state.id(),
            state.term(),
            LogIndex.ZERO,
            LogPosition.ORIGIN,
            request.round(),
            state.incarnation()));
  }

  /**
   * Sends a rejection once the term, the vote and the lease promise are durable, because the
   * leader's lease may depend on this reply.
   */
  private void send(PeerId leader, AppendRejected rejection) {
    if (persistence.isDurable(state.replyBarrier())) {
      outbox.sendNow(leader, rejection);
    } else {
      outbox.sendWhenDurable(leader, rejection);
    }
  }
}
