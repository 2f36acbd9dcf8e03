package io.pekkoraft.internal.core.raft.follower;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.ReadReplies;
import io.pekkoraft.internal.core.raft.protocol.OwnPeerRead;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.rules.read.FollowerLag;
import io.pekkoraft.internal.core.raft.rules.read.ReadIndex;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Serves reads on a follower with the read index protocol (thesis §6.4). A follower's state may lag
 * behind the leader's, so the follower first asks its leader for a read index: a log index that
 * covers all writes that completed before the request. Once the follower has applied that index, it
 * answers the reads from its own state.
 *
 * <p>One request serves all reads that are waiting, and at most one request is in flight. Reads
 * that arrive in the meantime wait for the next request.
 *
 * <p>An {@link OwnPeerRead} is served only to save work, so it is sent back to its caller, who then
 * asks the leader, whenever this follower {@linkplain #isBehind is behind}.
 */
public final class FollowerReads {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final ApplierView applier;
  private final ReadReplies replies;
  private final FollowerLag lag;

  /** In each list, either all reads are an {@link OwnPeerRead} or none is. */
  private final ReadIndex<List<ReadRequest<?>>> reads = new ReadIndex<>(1, List::size);

  /**
   * The time at which the current read index request was first sent to the leader, in nanoseconds.
   */
  private long firstSentAt;

  /**
   * The time at which the current read index request was most recently sent or resent, in
   * nanoseconds.
   */
  private long lastSentAt;

  public FollowerReads(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      ApplierView applier,
      ReadReplies replies) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.applier = applier;
    this.replies = replies;
    this.lag = new FollowerLag(context.settings().heartbeatInterval().toNanos());
  }

  /**
   * Queues reads until the next read index is available. The levels {@code Lease} and {@code
   * Linearizable} need the leader, except for an {@link OwnPeerRead}. All reads need another peer
   * while the group knows this follower under a different incarnation, for example because the
   * follower has lost its disk.
   *
   * @return the reads that the caller must redirect to the leader
   */
  public List<ReadRequest<?>> add(List<ReadRequest<?>> requests) {
    if (state.hasIncarnationMismatch()) {
      return requests;
    }
    var isBehind = isBehind();
    var ofOwnNode = new ArrayList<ReadRequest<?>>(requests.size());
    var forAnyPeer = new ArrayList<ReadRequest<?>>();
    var forLeader = new ArrayList<ReadRequest<?>>();
    for (var read : requests) {
      if (OwnPeerRead.isMarked(read) && !isBehind) {
        ofOwnNode.add(read);
      } else if (read.consistency() instanceof ReadConsistency.Linearizable
          || read.consistency() instanceof ReadConsistency.Lease) {
        forLeader.add(read);
      } else {
        forAnyPeer.add(read);
      }
    }
    queue(ofOwnNode);
    queue(forAnyPeer);
    return forLeader;
  }

  /** Returns true if a read is waiting for its read index, or for the entries up to it. */
  public boolean isPending() {
    return reads.size() > 0;
  }

  private void queue(List<ReadRequest<?>> requests) {
    var admitted = requests.isEmpty() ? requests : replies.admitToWait(requests, reads.size());
    if (!admitted.isEmpty()) {
      reads.add(admitted);
      context.requestFlush();
    }
  }

  /**
   * Returns true if this follower lacks committed entries, if its handlers have kept entries or
   * reads waiting for a heartbeat interval, or if its request for a read index is overdue.
   */
  private boolean isBehind() {
    var now = context.nanoTime();
    return lag.isBehind(state.log().committed(), applier.lastApplied(), now)
        || replies.hasWaitedSince(now - context.settings().heartbeatInterval().toNanos())
        || (reads.isRoundInProgress() && replies.isOverdue(firstSentAt));
  }

  /**
   * Sends each pending {@link OwnPeerRead} back if this follower is behind. Called after a message
   * in which the leader has named {@code announced} as committed.
   */
  public void checkLag(PeerId leader, LogIndex announced) {
    lag.update(announced, state.log().committed(), applier.lastApplied(), context.nanoTime());
    if (isBehind()) {
      var redirect = new NotLeader(Optional.of(leader));
      for (var list : reads.remove(it -> OwnPeerRead.isMarked(it.getFirst()))) {
        ReadReplies.refuseAll(list, redirect);
      }
      replies.refuseOwnPeerReads(redirect);
    }
  }

  /**
   * Resends an unanswered read index request, or starts a periodic request, if either is due. The
   * leader's heartbeats serve as the timer for both.
   */
  public void onAppendEntries(AppendEntries request) {
    repeatRequest(request.from());
    refresh(request);
  }

  /**
   * Asks the leader for a read index if the leader is known, reads are waiting for an index, and no
   * request is in flight.
   */
  public void requestIndex(Optional<PeerId> leader) {
    if (leader.isPresent() && reads.needsRound()) {
      beginRound(leader.get());
    }
  }

  /**
   * Requests a read index periodically, even if no read is waiting. If the peer later loses its
   * leader, it then knows how old its state is, and can still answer reads with the consistency
   * level {@code Stale}. Peers of the event store (this library's replicated Pekko Persistence
   * journal), which keep their data on disk, skip these requests, because the event store does not
   * use that level.
   */
  private void refresh(AppendEntries message) {
    var interval = context.settings().limits().readIndexRefresh();
    if (!reads.isRoundInProgress()
        && !interval.isZero()
        && !context.isWriteThrough()
        && !replies.freshness().wasConfirmedWithin(interval, context.nanoTime())) {
      beginRound(message.from());
    }
  }

  private void beginRound(PeerId leader) {
    reads.begin(context.nextNumber());
    firstSentAt = context.nanoTime();
    send(leader);
  }

  /**
   * Resends the read index request if it has been unanswered for a heartbeat interval, because the
   * request or its reply may have been lost.
   */
  private void repeatRequest(PeerId leader) {
    var timeout = context.settings().heartbeatInterval().toNanos();
    if (reads.isRoundInProgress() && context.nanoTime() - lastSentAt > timeout) {
      send(leader);
    }
  }

  private void send(PeerId leader) {
    lastSentAt = context.nanoTime();
    outbox.sendNow(leader, new ReadIndexRequest(state.id(), state.term(), reads.lastRound()));
  }

  public void onReadIndexReply(ReadIndexReply reply, Optional<PeerId> leader) {
    if (!reads.isRoundInProgress() || reply.number() != reads.lastRound()) {
      return;
    }
    // Measure the age of the read index from the time at which the request was first sent, because
    // the request may have been resent and this reply may answer the first copy.
    replies.confirmed(firstSentAt, reply.index());
    replies.setAppliedByLeader(reply);
    reads.confirmed(reply.number(), reply.index());
    checkLag(reply.from(), reply.index());
    requestIndex(leader);
    answerApplied();
  }

  /** Answers the reads whose read index this peer has applied. */
  public void answerApplied() {
    reads.applied(applier.lastApplied(), replies::answer);
  }

  /**
   * Rejects all pending reads with {@code NotLeader}. The error names {@code leader} as the peer
   * that the client should ask instead.
   */
  public void abandon(Optional<PeerId> leader) {
    reads.abandon(list -> ReadReplies.refuseAll(list, new NotLeader(leader)));
  }
}
