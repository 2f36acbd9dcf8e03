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
 * The leader's part in repairing followers that have lost data. The leader notices when a follower
 * rejects entries that it has already acknowledged, and sends a snapshot to a follower that asks
 * for one.
 *
 * <p>For a follower that may have lost the latest writes of its term, vote or log, the leader
 * appends a <em>repair barrier</em>: a no-op entry that must be committed without that follower's
 * help before the follower may acknowledge entries again. {@link FollowerRepair} explains the
 * protocol.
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
   * Sends {@link EntryMissing} to a follower whose newest reply suggests that its log does not
   * contain entries that it has already acknowledged. The follower itself decides whether it has
   * lost the entries, because reordered messages can give the leader the same impression.
   *
   * <p>A rejection whose previous index is 0 is ignored. It normally means that the follower had
   * too little free memory to accept the entries, and says nothing about the follower's log.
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
   * Handles a follower's request for a repair barrier. For a new request, the leader forgets which
   * entries the follower has acknowledged, because the follower may have lost them, and appends the
   * barrier. The follower keeps repeating the request, and the leader answers a repetition once the
   * barrier is committed.
   */
  private void onRepairRequest(RepairRequest request) {
    if (transfer.isUnderWay()) {
      // Ignore the request for now, because a new entry would make the transfer target fall behind
      // (thesis §3.10).
      return;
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
   * Handles a follower's request for a snapshot. If the leader's snapshot includes the requested
   * index, the leader normally sends it. If the snapshot does not include that index but the leader
   * has applied the index, the leader tries to take a new snapshot, so that it can serve a
   * repetition of the request.
   */
  private void onSnapshotRequest(SnapshotRequest request) {
    if (successors.whyUnfit(request.from()).isPresent()) {
      // Send nothing, because the follower might be unable to load the leader's snapshot. whyUnfit
      // returns a reason if the follower has reported an older version of the state machine than
      // the group requires (see LeaderVersion).
      return;
    }
    if (snapshots.includes(request.index())) {
      replicator.catchUp().sendSnapshot(request.from());
    } else {
      snapshots.takeIfApplied(request.index());
    }
  }
}
