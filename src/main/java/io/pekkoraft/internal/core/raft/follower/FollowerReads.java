package io.pekkoraft.internal.core.raft.follower;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.ReadReplies;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.rules.read.ReadIndex;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import java.util.Optional;
import org.apache.pekko.pattern.StatusReply;

/**
 * Serves reads on a follower with the read index protocol (thesis §6.4). A follower's state may lag
 * behind the leader's, so the follower first asks its leader for a read index: a log index that
 * covers all writes that completed before the request. Once the follower has applied that index, it
 * answers the reads from its own state.
 *
 * <p>One request serves all reads that are waiting, and at most one request is in flight. Reads
 * that arrive in the meantime wait for the next request.
 */
public final class FollowerReads {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final ApplierView applier;
  private final ReadReplies replies;
  private final ReadIndex<ReadRequest<?>> reads = new ReadIndex<>(1);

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
  }

  /**
   * Returns whether this follower may serve the read with a read index from its leader. The
   * consistency levels {@code Linearizable} and {@code Lease} are excluded, because they are
   * defined as reads that the leader answers. A client that wants the same guarantee from a
   * follower uses the level {@code Follower}.
   *
   * <p>The result is also false while this follower is aware that the group knows it under a
   * different incarnation (the random id that a peer chooses when it starts with an empty disk),
   * for example because the follower has lost its disk.
   */
  public boolean canServe(ReadRequest<?> read) {
    return !(read.consistency() instanceof ReadConsistency.Linearizable)
        && !(read.consistency() instanceof ReadConsistency.Lease)
        && !state.hasIncarnationMismatch();
  }

  /**
   * Queues a read until the next read index is available, or rejects the read if too many reads are
   * pending.
   */
  public void add(ReadRequest<?> read) {
    if (reads.size() >= context.settings().limits().maxPendingReads()) {
      replies.refuseAsOverloaded(read);
    } else if (!replies.refuseIfCommandIsSlow(read)) {
      reads.add(read);
      context.requestFlush();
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
    reads.confirmed(reply.number(), reply.index());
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
    reads.abandon(read -> read.replyTo().tell(StatusReply.error(new NotLeader(leader))));
  }
}
