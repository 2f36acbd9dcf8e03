package io.pekkoraft.internal.core.raft.feature.disk;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.leader.TransferTargets;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiskNearlyFull;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides how a leader reacts when its own disk or the disk of a follower is nearly full. This
 * feature applies to state machines that keep their data on disk, such as that of the event store
 * (this library's replicated Pekko Persistence journal). Followers report their disks through
 * {@link FullDiskReports}.
 *
 * <p>While the peers that respond and have free space form a quorum, the leader stops sending
 * entries to followers with a full disk, and transfers leadership if its own disk is full. If a
 * quorum needs a peer with a full disk, the group's writer (the event store's actor that proposes
 * all writes) rejects writes that add data, but still accepts deletions. For an application's state
 * machine, {@code CommandAdmission} rations the commands instead. The followers with a full disk
 * then receive entries again, because they can free space only by applying the entries that delete
 * data.
 */
public final class FullDisks implements PeerFeature {
  /**
   * The number of heartbeats after which a follower's report of a full disk expires. If the
   * follower has not repeated the report by then, it is assumed to have free space again.
   */
  private static final int VALID_HEARTBEATS = 20;

  /**
   * The minimum number of heartbeats between two attempts to transfer leadership. Attempts are
   * spaced out because the leader accepts no commands during a transfer, even if the transfer fails
   * in the end.
   */
  private static final int TRANSFER_BACKOFF_HEARTBEATS = 200;

  private final PeerContext context;
  private final PeerState state;
  private final Replicator replicator;
  private final TransferTargets successors;
  private final LeadershipTransfer transfer;
  private final SortedMap<PeerId, Integer> remainingHeartbeats = new TreeMap<>();
  private int heartbeatsUntilTransfer;

  public FullDisks(
      PeerContext context,
      PeerState state,
      Replicator replicator,
      TransferTargets successors,
      LeadershipTransfer transfer) {
    this.context = context;
    this.state = state;
    this.replicator = replicator;
    this.successors = successors;
    this.transfer = transfer;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(DiskNearlyFull.class, this::onDiskNearlyFull);
  }

  private void onDiskNearlyFull(DiskNearlyFull report) {
    if (remainingHeartbeats.put(report.from(), VALID_HEARTBEATS) == null) {
      update();
    }
  }

  /**
   * Expires the followers' reports that have not been repeated in time. May start a leadership
   * transfer if the leader's own disk is full and a quorum still has free space.
   */
  @Override
  public void onHeartbeat() {
    remainingHeartbeats.replaceAll((follower, heartbeats) -> heartbeats - 1);
    remainingHeartbeats.values().removeIf(heartbeats -> heartbeats == 0);
    update();
    heartbeatsUntilTransfer = Math.max(0, heartbeatsUntilTransfer - 1);
    if (!context.isDiskFull() || heartbeatsUntilTransfer > 0 || !blockingWrites().isEmpty()) {
      return;
    }
    var successor = successors.best(this::canTakeOver);
    successor.ifPresent(to -> heartbeatsUntilTransfer = TRANSFER_BACKOFF_HEARTBEATS);
    transfer.start(successor, Cause.DISK_FULL);
  }

  private boolean canTakeOver(PeerId follower) {
    return !isFull(follower)
        && !replicator.catchUp().isRefilling(follower)
        && replicator
            .followers()
            .match(follower)
            .isAtLeast(state.log().committed().max(replicator.firstOwnIndex()));
  }

  /** Returns true if no peer is known to have a full disk. */
  private boolean isEmpty() {
    return remainingHeartbeats.isEmpty() && !context.isDiskFull();
  }

  private boolean isFull(PeerId peer) {
    return peer.equals(state.id()) ? context.isDiskFull() : remainingHeartbeats.containsKey(peer);
  }

  /**
   * Returns the voters with a full disk if no quorum can be formed without them, in which case
   * writes must be rejected. Otherwise returns an empty set.
   */
  public SortedSet<PeerId> blockingWrites() {
    var full = new TreeSet<PeerId>();
    if (!isEmpty() && !hasQuorumWithRoom()) {
      state.configuration().allVoters().stream().filter(this::isFull).forEach(full::add);
    }
    return full;
  }

  private boolean hasQuorumWithRoom() {
    var peers = replicator.followers().ableToAppend();
    peers.removeIf(this::isFull);
    return state.configuration().isQuorum(peers);
  }

  private void update() {
    context
        .diskState()
        .ifPresent(disk -> {
          var blocking = blockingWrites();
          disk.refuseWrites(blocking);
          replicator
              .followers()
              .pauseOnly(blocking.isEmpty() ? remainingHeartbeats.keySet() : Set.of());
        });
  }

  @Override
  public void onRoleEnd() {
    context.diskState().ifPresent(disk -> disk.refuseWrites(Set.of()));
  }
}
