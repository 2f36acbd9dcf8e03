package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.transfer.CheckpointService;
import io.pekkoraft.internal.store.transfer.WriterPauses;
import io.pekkoraft.internal.store.writer.EventWriters;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Bundles the components through which a backup or the archive (the continuous backup) accesses the
 * cluster's event groups and machine groups. Event groups are the Raft groups that store the
 * journal's data. Machine groups run the application's own state machines.
 */
public record EventGroups(
    Placement placement,
    EventWriters writers,
    WriterPauses pauses,
    CheckpointService checkpoints,
    MachineSnapshots machines)
    implements BackupContributor {

  public GroupLayout layout() {
    return placement.layout();
  }

  public List<RaftGroup> groups() {
    return placement.groups();
  }

  @Override
  public CompletableFuture<Part> take(SystemClock clock, BooleanSupplier isCancelled) {
    return BackupRetries.patiently(() -> EventGroupFiles.attempt(this, clock), clock, isCancelled)
        .thenApply(files -> files);
  }
}
