package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.cluster.placement.Placement;
import java.util.Optional;

/**
 * The groups of the placement, which a backup from any node contains.
 *
 * @param eventGroups empty in a cluster without the journal
 */
public record BackupScope(
    Placement placement, MachineSnapshots machines, Optional<EventGroups> eventGroups) {

  /** Until the groups are placed, this node does not know which groups the cluster has. */
  static void requirePlaced(Placement placement) {
    if (!placement.placed().toCompletableFuture().isDone()) {
      throw new IllegalStateException("The groups of the cluster have not started on this node.");
    }
  }

  public static BackupScope of(EventGroups eventGroups) {
    return new BackupScope(
        eventGroups.placement(), eventGroups.machines(), Optional.of(eventGroups));
  }
}
