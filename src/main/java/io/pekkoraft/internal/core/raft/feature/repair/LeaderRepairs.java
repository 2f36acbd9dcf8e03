package io.pekkoraft.internal.core.raft.feature.repair;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.leader.TransferTargets;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.EntryMissing;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RepairReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RepairRequest;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.SnapshotRequest;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Map;
import java.util.TreeMap;

/**
 * The leader's part in the repair of followers that have lost data. {@link FollowerRepair} explains
 * the protocol.
 */
public final class LeaderRepairs implements PeerFeature {
  private final PeerState state;
  private final Outbox outbox;
  private final PeerSnapshots snapshots;
  private final Replicator replicator;
  private final TransferTargets successors;
  private final LeadershipTransfer transfer;
  private final Map<PeerId, Barrier> barriers = new TreeMap<>();

  private record Barrier(long requestNumber, LogIndex index) {}

  public LeaderRepairs(
      PeerState state,
      Outbox outbox,
      PeerSnapshots snapshots,
      Replicator replicator,
      TransferTargets successors,
      LeadershipTransfer transfer) {
    this.state = state;
    this.outbox = outbox;
    this.snapshots = snapshots;
    this.replicator = replicator;
    this.successors = successors;
    this.transfer = transfer;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(RepairRequest.class, this::onRepairRequest);
    handlers.add(SnapshotRequest.class, this::onSnapshotRequest);
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    if (message instanceof AppendRejected reply
        && !replicator.followers().isOutdatedRound(reply.from(), reply.round())) {
      checkRejection(reply);
    }
  }

  /**
   * Tells a follower if its newest reply rejects entries that it has acknowledged. The follower
   * decides whether it has lost them, because messages may be reordered.
   */
  private void checkRejection(AppendRejected reply) {
    var match = replicator.followers().match(reply.from());
    var isForMemory = reply.previous().equals(LogIndex.ZERO);
    if (!isForMemory
        && replicator.followers().rounds().isNewest(reply.from(), reply.round())
        && match.isAfter(reply.hint().index())) {
      outbox.sendNow(
          reply.from(), new EntryMissing(state.id(), state.term(), match, reply.incarnation()));
    }
  }

  /**
   * Appends a barrier for a new request, and forgets what the follower has acknowledged. Answers a
   * repeated request if its barrier is committed.
   */
  private void onRepairRequest(RepairRequest request) {
    if (transfer.isUnderWay()) {
      return; // A new entry would make the successor fall behind (thesis §3.10).
    }
    var barrier = barriers.get(request.from());
    if (barrier == null || barrier.requestNumber() != request.number()) {
      replicator.restartReplication(request.from());
      var index = replicator.append(LogEntry.noOp(state.term()));
      barriers.put(request.from(), new Barrier(request.number(), index));
    } else if (state.log().committed().isAtLeast(barrier.index())) {
      outbox.sendNow(
          request.from(),
          new RepairReply(state.id(), state.term(), request.number(), barrier.index()));
    }
  }

  /**
   * Sends the leader's snapshot, or takes one if it is older than the one that the follower has
   * lost.
   */
  private void onSnapshotRequest(SnapshotRequest request) {
    if (successors.whyUnfit(request.from()).isPresent()) {
      return; // A follower with an outdated state machine could not load this snapshot either.
    }
    if (snapshots.includes(request.index())) {
      replicator.catchUp().sendSnapshot(request.from());
    } else {
      snapshots.takeIfApplied(request.index());
    }
  }
}
