package io.pekkoraft.internal.core.raft.feature.format;

import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.protocol.NodeUpgrade;

/**
 * Reports the format version of a peer's state to its node. An installed snapshot is reported
 * before the journal refers to it, so the data directory is marked in time.
 */
public record HeldFormat(NodeUpgrade upgrade, ApplierView applier) implements PeerFeature {
  @Override
  public void onStateChanged() {
    var runtime = applier.runtime();
    // Until a new group has applied its first entry, its version is only the default.
    if (runtime.formatVersion() > FormatVersions.OF_0_4_0
        || applier.lastApplied().isAfter(runtime.restoredAt())) {
      upgrade.holds(runtime.formatVersion());
    }
  }
}
