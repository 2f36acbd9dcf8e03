package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.ops.erasure.ClusterErasure;
import io.pekkoraft.internal.ops.erasure.NodeErasure;
import io.pekkoraft.internal.ops.erasure.OutvotedFiles;
import io.pekkoraft.internal.projection.admin.ProjectionMonitor;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import io.pekkoraft.internal.recovery.backup.EventGroups;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.transfer.WriterPauses;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Creates and holds those services of an {@link EventStore} that {@link Node} starts after it has
 * started the Raft peers. These services are the access to the store's groups for backups, the
 * archive (the cluster's continuous backup), erasure (the physical removal of deleted data from the
 * files), the cleanup of outvoted files (the old files of a replica whose data differed from the
 * majority of its group), and the monitoring of projections. Thread-safe.
 */
public final class StoreMaintenance {
  private final EventGroups eventGroups;

  private final Optional<ArchiveNode> archive;
  private final ClusterErasure erasure;
  private final OutvotedFiles outvotedFiles;
  private final ProjectionMonitor projections;

  StoreMaintenance(
      ActorSystem<?> system, ClusterNode cluster, EventStore store, MachineSnapshots machines) {
    var placement = cluster.placement();
    var client = store.client();
    this.eventGroups =
        new EventGroups(
            placement,
            store.writers(),
            new WriterPauses(system, placement.node(), store.writers()),
            store.checkpoints(),
            machines);
    store.replicas().ifPresent(NodeStore::deleteFormerScratchSpace);
    this.archive =
        store
            .settings()
            .archive()
            .map(settings ->
                new ArchiveNode(
                    system, settings, eventGroups, client, store.durableGate(), cluster.ready()));

    var withFiles = store.replicas().filter(NodeStore::hasFiles);
    var ownErasure = NodeErasure.get(system);
    withFiles.ifPresent(
        own -> ownErasure.start(own, client, store.scrub().orElseThrow(), store.checkpoints()));
    this.erasure =
        new ClusterErasure(
            placement,
            withFiles.map(own -> ownErasure),
            archive,
            client,
            system.settings().config(),
            SystemClock.of(system));
    this.outvotedFiles =
        new OutvotedFiles(
            placement,
            store.replicas().map(NodeStore::quarantine),
            RaftDispatchers.blocking(system));
    this.projections = new ProjectionMonitor(system, placement, client);
  }

  EventGroups eventGroups() {
    return eventGroups;
  }

  public ProjectionMonitor projections() {
    return projections;
  }

  /** Returns this node's part of the continuous archive, or empty if the archive is off. */
  public Optional<ArchiveNode> archive() {
    return archive;
  }

  public ClusterErasure erasure() {
    return erasure;
  }

  public OutvotedFiles outvotedFiles() {
    return outvotedFiles;
  }
}
