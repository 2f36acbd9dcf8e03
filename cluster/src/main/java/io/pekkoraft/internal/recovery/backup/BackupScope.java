package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.cluster.placement.Placement;
import java.util.Optional;

/**
 * The part of a backup that consists of the Raft groups whose replicas the library assigns to the
 * cluster's nodes. These are the machine groups, which run the application's state machines through
 * {@code ClusterRaft}, and the event groups, which store the event store's entities. A backup
 * covers these groups regardless of which node takes the backup.
 *
 * @param contributor provides the event groups; empty if the node has no plug-in that stores data
 */
public record BackupScope(
    Placement placement, MachineSnapshots machines, Optional<BackupContributor> contributor) {

  /**
   * Throws an {@code IllegalStateException} if this node has not yet learned where the groups are
   * placed (see {@link Placement#placed}). Until then, this node does not know which groups the
   * cluster has.
   */
  static void requirePlaced(Placement placement) {
    if (!placement.placed().toCompletableFuture().isDone()) {
      throw new IllegalStateException("The groups of the cluster have not started on this node.");
    }
  }
}
