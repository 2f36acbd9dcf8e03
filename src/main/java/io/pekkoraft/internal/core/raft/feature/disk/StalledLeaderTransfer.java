package io.pekkoraft.internal.core.raft.feature.disk;

import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.TransferTargets;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckDisk;

/**
 * Starts a leadership transfer as soon as the {@link DiskStallDetector} finds that the leader's own
 * disk has stopped completing writes. The group could still commit entries that a majority has
 * stored without the leader's disk, but the leader would have to reject commands once too many
 * entries are waiting to be written.
 */
public record StalledLeaderTransfer(
    DiskStallDetector detector, TransferTargets successors, LeadershipTransfer transfer)
    implements PeerFeature {
  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(CheckDisk.class, this::onCheckDisk);
  }

  private void onCheckDisk(CheckDisk check) {
    if (detector.check()) {
      transfer.start(successors.best(voter -> true), Cause.DISK_STALLED);
    }
  }
}
