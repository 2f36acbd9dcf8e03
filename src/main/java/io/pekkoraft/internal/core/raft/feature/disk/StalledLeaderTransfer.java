package io.pekkoraft.internal.core.raft.feature.disk;

import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.TransferTargets;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckDisk;

/**
 * Transfers leadership as soon as the leader's disk is stalled. The followers could still commit
 * without that disk, but the leader would have to reject commands once too many entries wait for
 * it.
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
