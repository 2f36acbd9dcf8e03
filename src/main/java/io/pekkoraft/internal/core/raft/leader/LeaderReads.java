package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.ReadReplies;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.rules.read.LeaderLease;
import io.pekkoraft.internal.core.raft.rules.read.ReadIndex;
import io.pekkoraft.internal.core.raft.rules.replication.HeartbeatRounds;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import java.util.List;
import java.util.Optional;

/**
 * Serves reads on the leader, both for its own clients and for followers that request a read index
 * (thesis §6.4).
 *
 * <p>A leader may have been deposed without knowing it, and would then return stale data. A read
 * that the leader cannot answer at once therefore waits until a quorum has answered a heartbeat
 * round that started after the read arrived. The replies prove that no newer leader had been
 * elected when the read arrived. One round confirms all reads that were waiting for it.
 */
public final class LeaderReads {
  /**
   * The maximum number of unconfirmed heartbeat rounds that were started for reads. At this limit,
   * further reads wait for a later round.
   */
  private static final int MAX_ROUNDS_IN_FLIGHT = 4;

  /**
   * The load at which a heartbeat round for reads may be sent to only as many followers as a quorum
   * needs, which saves CPU time. The load is the number of reads in this round and the previous
   * round together.
   *
   * <p>Under a lower load, latency matters more. The round is then sent to every follower that is
   * not <em>deferred</em>, and the fastest replies confirm it. A deferred follower is a slow
   * follower to which a busy leader normally sends new entries only with the next heartbeat (see
   * {@code QuorumFirst}).
   */
  private static final int MIN_READS_FOR_QUORUM_ONLY = 16;

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final ApplierView applier;
  private final ReadReplies replies;
  private final HeartbeatSender heartbeats;
  private final HeartbeatRounds rounds;
  private final LogIndex firstOwnIndex;
  private final ReadIndex<Waiting> reads = new ReadIndex<>(MAX_ROUNDS_IN_FLIGHT, Waiting::count);
  private final LeaderLease lease;

  /** True if a follower's {@code ReadIndexRequest} is waiting for the next heartbeat round. */
  private boolean isFollowerWaiting;

  /** The number of reads in the last heartbeat round that was started for reads. */
  private int previousRoundReads;

  private sealed interface Waiting {
    default int count() {
      return this instanceof ClientReads(var list) ? list.size() : 1;
    }
  }

  private record ClientReads(List<ReadRequest<?>> list) implements Waiting {}

  /**
   * A follower's request.
   *
   * @param index the read index at the arrival of the request. The next round tells the follower
   *     that this index is committed, whereas it would learn of a later index only afterward
   */
  private record FollowerRead(ReadIndexRequest request, LogIndex index) implements Waiting {}

  public LeaderReads(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      ApplierView applier,
      ReadReplies replies,
      Replicator replicator,
      HeartbeatSender heartbeats) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.applier = applier;
    this.replies = replies;
    this.heartbeats = heartbeats;
    this.rounds = replicator.followers().rounds();
    this.firstOwnIndex = replicator.firstOwnIndex();
    this.lease =
        new LeaderLease(
            context.settings().reads().leaseDuration(context.settings().electionTimeout()),
            context.settings().reads().maxClockDrift());
  }

  private boolean isFull() {
    return reads.size() >= context.settings().limits().maxPendingReads();
  }

  /**
   * Returns whether a read with this consistency can be answered at once from the current state,
   * without a heartbeat round. A {@code Lease} read relies on the leader's <em>lease</em>: a period
   * during which a quorum has promised not to elect another leader (thesis §6.4.1).
   *
   * @param successorMayTakeOver true if another peer may become the leader through a leadership
   *     transfer. The lease is then not safe, because followers vote for a transfer target despite
   *     their promise
   */
  public boolean isFreshEnough(ReadConsistency consistency, boolean successorMayTakeOver) {
    if (consistency instanceof ReadConsistency.Linearizable) {
      return false;
    }
    var applied = applier.lastApplied();
    if (consistency instanceof ReadConsistency.AtLeast) {
      return replies.isFreshEnough(consistency);
    }
    var hasAppliedAllCommitted =
        applied.isAtLeast(firstOwnIndex) && applied.isAtLeast(state.log().committed());
    var confirmedRoundStart = rounds.confirmedRoundStart();
    if (consistency instanceof ReadConsistency.Stale) {
      recordFreshness();
      return replies.isFreshEnough(consistency);
    }
    return consistency instanceof ReadConsistency.Lease
        && hasAppliedAllCommitted
        && !successorMayTakeOver
        && context.settings().reads().lease()
        && lease.isValidAfter(context.nanoTime() - confirmedRoundStart);
  }

  /**
   * Records that the commit index covers all writes that completed before the start of the last
   * heartbeat round that a quorum has answered. Reads that accept a stale state use this record to
   * determine the age of the state. Nothing is recorded until an entry of this leader's term is
   * committed, because the commit index may be outdated until then (§8).
   */
  private void recordFreshness() {
    if (state.log().committed().isAtLeast(firstOwnIndex)) {
      replies.confirmed(rounds.confirmedRoundStart(), state.log().committed());
    }
  }

  /** Queues the reads of clients for the next heartbeat round, or rejects them. */
  public void add(List<ReadRequest<?>> requests) {
    var admitted = replies.admitToWait(requests, reads.size());
    if (!admitted.isEmpty()) {
      add(new ClientReads(admitted));
    }
  }

  /**
   * Queues a follower's request for a read index for the next heartbeat round. If too many reads
   * are pending, the request is dropped, and the follower resends it later. It is also dropped if
   * another cluster has taken over, which the follower's node may not know.
   */
  public void onReadIndexRequest(ReadIndexRequest request) {
    if (!isFull() && !replies.isClusterOutdated()) {
      isFollowerWaiting = true;
      add(new FollowerRead(request, readIndex()));
    }
  }

  /** Returns an index that covers every entry that any leader has committed so far (§8). */
  private LogIndex readIndex() {
    return state.log().committed().max(firstOwnIndex);
  }

  private void add(Waiting read) {
    reads.add(read);
    context.requestFlush();
  }

  /**
   * Starts a heartbeat round if reads are waiting for one. While an earlier round for reads is
   * unconfirmed, this happens only if many reads are waiting and the limit of rounds in flight
   * allows it (see {@link ReadIndex#needsRound}).
   */
  public void beginRound() {
    if (reads.needsRound()) {
      var earlierRound = rounds.last();
      // If a follower is waiting for a read index, send the round to all followers. That follower
      // also needs the commit index, which the round's messages carry.
      if (isFollowerWaiting) {
        heartbeats.sendRound();
      } else if (previousRoundReads + reads.waiting() >= MIN_READS_FOR_QUORUM_ONLY) {
        heartbeats.sendRoundToFastestQuorum();
      } else {
        heartbeats.sendRoundWithoutDeferredFollowers();
      }
      Invariant.check(
          rounds.last() > earlierRound,
          "reads must wait for a round that begins after they have arrived");
      isFollowerWaiting = false;
      previousRoundReads = reads.waiting();
      reads.begin(rounds.last());
      answer();
    }
  }

  /**
   * Answers the reads whose heartbeat round a quorum has confirmed and whose read index is applied.
   * Then starts the next round if one is due (see {@link #beginRound}).
   */
  public void answer() {
    reads.confirmed(rounds.confirmed(), readIndex());
    reads.applied(
        applier.lastApplied(),
        waiting -> {
          replies.setAppliedByLeader(null);
          switch (waiting) {
            case ClientReads(var list) -> replies.answer(list);
            case FollowerRead(var request, var index) -> reply(request, index);
          }
        });
    beginRound();
  }

  private void reply(ReadIndexRequest request, LogIndex index) {
    // The follower may have applied a skipped command. Its next request gets an index that includes
    // the skip.
    if (state.log().firstSkippedLater(index).isPresent()) {
      return;
    }
    outbox.sendNow(
        request.from(), new ReadIndexReply(state.id(), state.term(), request.number(), index));
  }

  /**
   * Rejects all pending reads of clients with {@code NotLeader}, because this peer no longer leads.
   */
  public void abandon() {
    recordFreshness();
    refuse(new NotLeader(Optional.empty()));
  }

  /**
   * Rejects all pending reads of clients with {@code reason}, and drops the pending read index
   * requests of followers.
   */
  public void refuse(RaftException reason) {
    reads.abandon(waiting -> {
      if (waiting instanceof ClientReads(var list)) {
        ReadReplies.refuseAll(list, reason);
      }
    });
  }
}
