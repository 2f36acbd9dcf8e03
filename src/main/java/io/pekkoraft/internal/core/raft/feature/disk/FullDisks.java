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
 * The leader's rules for nearly full disks. While a quorum has room, full followers get no entries
 * and a full leader transfers leadership. Otherwise the group's writer refuses all but deletions,
 * and the full followers get entries again, because only those deletions free their disks.
 */
public final class FullDisks implements PeerFeature {
  /** A follower has room again when it has not repeated its report for this many heartbeats. */
  private static final int VALID_HEARTBEATS = 20;

  /** The heartbeats between two transfers, because a transfer that fails delays all commands. */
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

  /** Expires the reports of the followers, and transfers leadership if the own disk is full. */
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

  /** Whether no peer is known to have a full disk. */
  private boolean isEmpty() {
    return remainingHeartbeats.isEmpty() && !context.isDiskFull();
  }

  private boolean isFull(PeerId peer) {
    return peer.equals(state.id()) ? context.isDiskFull() : remainingHeartbeats.containsKey(peer);
  }

  /** The full voters if a write would need one of them; otherwise empty. */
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
        .ifPresent(
            disk -> {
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
