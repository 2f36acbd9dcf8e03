package io.pekkoraft.internal.core.raft.follower;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.ReadReplies;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.read.ReadIndex;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import java.util.Optional;
import org.apache.pekko.pattern.StatusReply;

/**
 * The reads of a follower (thesis §6.4). The follower asks its leader for a read index, once for
 * all reads that are waiting, and answers them from its own state when it has applied that index.
 */
public final class FollowerReads {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final Applier<?> applier;
  private final ReadReplies replies;
  private final ReadIndex<ReadRequest<?>> reads = new ReadIndex<>(1);

  /** When the current request to the leader was first sent, in nanoseconds. */
  private long firstSentAt;

  /** When the current request was last sent, in nanoseconds. */
  private long lastSentAt;

  public FollowerReads(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      Applier<?> applier,
      ReadReplies replies) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.applier = applier;
    this.replies = replies;
  }

  /** Returns whether a follower can serve the read with a read index from its leader. */
  public boolean canServe(ReadRequest<?> read) {
    return !(read.consistency() instanceof ReadConsistency.Linearizable)
        && !(read.consistency() instanceof ReadConsistency.Lease)
        && !state.hasIncarnationMismatch();
  }

  /** Lets a read wait for the next read index, or rejects it if too many reads wait. */
  public void add(ReadRequest<?> read) {
    if (reads.size() >= context.settings().limits().maxPendingReads()) {
      replies.refuseAsOverloaded(read);
    } else {
      reads.add(read);
      context.requestFlush();
    }
  }

  /** Uses the leader's heartbeats as the timer for requests that must be repeated. */
  public void onAppendEntries(AppendEntries request) {
    repeatRequest(request.from());
    refresh(request);
  }

  /** Asks the leader for a read index if reads wait for one. */
  public void requestIndex(Optional<PeerId> leader) {
    if (leader.isPresent() && reads.needsRound()) {
      beginRound(leader.get());
    }
  }

  /**
   * Asks for a read index now and then, although no read waits. The peer then knows the age of its
   * state when it loses its leader. The event store has no stale reads.
   */
  private void refresh(AppendEntries message) {
    var interval = context.settings().limits().readIndexRefresh();
    if (!reads.isRoundInProgress()
        && !interval.isZero()
        && context.diskState().isEmpty()
        && !replies.freshness().wasConfirmedWithin(interval, context.nanoTime())) {
      beginRound(message.from());
    }
  }

  private void beginRound(PeerId leader) {
    reads.begin(context.nextNumber());
    firstSentAt = context.nanoTime();
    send(leader);
  }

  /** Repeats the request after a heartbeat interval, because it may have been lost. */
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
    // The reply may answer the first of several copies of the request, so the age of the index
    // counts from when the first copy was sent.
    replies.confirmed(firstSentAt, reply.index());
    reads.confirmed(reply.number(), reply.index());
    requestIndex(leader);
    answerApplied();
  }

  /** Answers the reads whose read index is applied. */
  public void answerApplied() {
    reads.applied(applier.lastApplied(), replies::answer);
  }

  /**
   * Refuses all waiting reads with {@code NotLeader}, and names {@code leader} as the peer to ask.
   */
  public void abandon(Optional<PeerId> leader) {
    reads.abandon(read -> read.replyTo().tell(StatusReply.error(new NotLeader(leader))));
  }
}
