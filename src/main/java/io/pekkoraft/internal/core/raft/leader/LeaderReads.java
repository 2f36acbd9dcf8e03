package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.ReadReplies;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.read.LeaderLease;
import io.pekkoraft.internal.core.raft.rules.read.ReadIndex;
import io.pekkoraft.internal.core.raft.rules.replication.HeartbeatRounds;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import java.util.Optional;
import org.apache.pekko.pattern.StatusReply;

/**
 * The reads of a leader's clients and of its followers (thesis §6.4). Reads that the leader can't
 * answer at once wait until a quorum has answered a heartbeat round that began after the reads had
 * arrived. This proves that no newer leader had been elected when the reads arrived.
 */
public final class LeaderReads {
  /** The maximum number of unconfirmed rounds for reads. Further reads wait for a later round. */
  private static final int MAX_ROUNDS_IN_FLIGHT = 4;

  /**
   * If a round and the one before it together serve at least this many reads, the round may be sent
   * to only as many followers as a quorum needs, which saves CPU time. Under a lower load, a round
   * is sent to all followers that are not deferred, because latency then matters more, and the
   * fastest replies confirm the round.
   */
  private static final int MIN_READS_FOR_QUORUM_ONLY = 16;

  private static final int READS_PER_HEARTBEAT_CHECK = 64;

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final Applier<?> applier;
  private final ReadReplies replies;
  private final HeartbeatSender heartbeats;
  private final HeartbeatRounds rounds;
  private final LogIndex firstOwnIndex;
  private final ReadIndex<Waiting> reads = new ReadIndex<>(MAX_ROUNDS_IN_FLIGHT);
  private final LeaderLease lease;

  /** Whether a follower's {@code ReadIndexRequest} waits for the next round. */
  private boolean isFollowerWaiting;

  /** The number of reads for which the last round was begun. */
  private int previousRoundReads;

  private sealed interface Waiting {}

  private record ClientRead(ReadRequest<?> read) implements Waiting {}

  private record FollowerRead(ReadIndexRequest request) implements Waiting {}

  public LeaderReads(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      Applier<?> applier,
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
   * Whether the leader should check for a due heartbeat before it handles a read. The check costs
   * more than adding a read to the next round, so most of those reads skip it.
   */
  public boolean needsHeartbeatCheck(ReadConsistency consistency) {
    return !(consistency instanceof ReadConsistency.Linearizable)
        || reads.waiting() % READS_PER_HEARTBEAT_CHECK == 0
        || isFull();
  }

  /**
   * Whether a read with this consistency can be answered at once from the current state.
   *
   * @param successorMayTakeOver whether another peer may take over through a leadership transfer.
   *     The lease is then not safe, because followers vote in a transfer despite their lease
   *     promise
   */
  public boolean isFreshEnough(ReadConsistency consistency, boolean successorMayTakeOver) {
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

  /** The commit index is a read index for the confirmed round, once it is of this term (§8). */
  private void recordFreshness() {
    if (state.log().committed().isAtLeast(firstOwnIndex)) {
      replies.confirmed(rounds.confirmedRoundStart(), state.log().committed());
    }
  }

  /** Lets a client's read wait for the next round, or refuses it if too many reads wait. */
  public void add(ReadRequest<?> read) {
    if (isFull()) {
      replies.refuseAsOverloaded(read);
    } else {
      add(new ClientRead(read));
    }
  }

  /** Drops the request if too many reads wait. The follower repeats it. */
  public void onReadIndexRequest(ReadIndexRequest request) {
    if (!isFull()) {
      isFollowerWaiting = true;
      add(new FollowerRead(request));
    }
  }

  private void add(Waiting read) {
    reads.add(read);
    context.requestFlush();
  }

  /** Begins a round if reads wait for one. */
  public void beginRound() {
    if (reads.needsRound()) {
      var earlierRound = rounds.last();
      // A follower that waits for a read index also needs the commit index, which the round's
      // messages carry. The round is then sent to all followers.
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

  /** Answers the reads whose round is confirmed and whose entries are applied. */
  public void answer() {
    reads.confirmed(rounds.confirmed(), state.log().committed().max(firstOwnIndex));
    reads.applied(
        applier.lastApplied(),
        waiting -> {
          if (waiting instanceof ClientRead read) {
            replies.answer(read.read());
          } else if (waiting instanceof FollowerRead read) {
            reply(read.request());
          }
        });
    beginRound();
  }

  private void reply(ReadIndexRequest request) {
    var index = applier.lastApplied();
    outbox.sendNow(
        request.from(), new ReadIndexReply(state.id(), state.term(), request.number(), index));
  }

  /** Refuses all reads, because this peer no longer leads. */
  public void abandon() {
    recordFreshness();
    refuse(new NotLeader(Optional.empty()));
  }

  /**
   * Refuses all pending reads of clients with {@code reason}, and drops the requests of followers.
   */
  public void refuse(RaftException reason) {
    reads.abandon(
        waiting -> {
          if (waiting instanceof ClientRead read) {
            read.read().replyTo().tell(StatusReply.error(reason));
          }
        });
  }
}
