package io.pekkoraft.internal.node.journal;

import io.micrometer.core.instrument.MeterRegistry;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.PluginStart;
import io.pekkoraft.internal.node.http.JournalRoutes;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.ops.metrics.JournalMeters;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import io.pekkoraft.internal.ops.plugin.PluginUsage;
import io.pekkoraft.internal.ops.status.QueryUsage;
import io.pekkoraft.internal.projection.admin.ProjectionMonitor;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import io.pekkoraft.internal.recovery.backup.BackupContributor;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.rocksdb.RocksDbDependency;
import io.pekkoraft.internal.store.scrub.ScrubStatus;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Makes the replicated journal a part of the node. The plug-in is loaded whenever the journal
 * module is on the class path. If the application includes only {@code pekko-raft-cluster}, the
 * plug-in starts nothing, and rejects requests for the journal with an explanation.
 */
public final class JournalPlugin implements NodePlugin {
  private final ActorSystem<?> system;

  public JournalPlugin(ActorSystem<?> system) {
    this.system = system;
  }

  private JournalNode journal() {
    return JournalNode.current(system);
  }

  private boolean isIncluded() {
    return IncludedConfigs.hasPersistence(system.settings().config());
  }

  /**
   * This differs from {@code !isIncluded()}: without any include, the journal starts on first use.
   */
  private boolean isOff() {
    return IncludedConfigs.isWithoutJournal(system.settings().config());
  }

  /** Pekko's persistence plugins for tests replace the journal, so such a test needs no node. */
  @Override
  public boolean startsWithSystem(boolean byDefault) {
    return isIncluded() ? !TestPlugins.areUsedBy(system) : byDefault;
  }

  @Override
  public void aroundStart(Runnable startNode) {
    if (isIncluded()) {
      PluginStart.run(system, startNode);
    } else {
      startNode.run();
    }
  }

  @Override
  public Placement.Setup configure(int replicas, PeerSettings raft) {
    return journal().configure(replicas, raft);
  }

  @Override
  public void checkStorage() {
    if (!isOff()) {
      RocksDbDependency.require();
    }
  }

  @Override
  public void beforePeers(Placement placement) {
    journal().startStore(placement);
  }

  @Override
  public Optional<BackupContributor> afterPeers(ClusterNode cluster, MachineSnapshots machines) {
    return journal().startMaintenance(cluster, machines);
  }

  @Override
  public PluginUsage usage() {
    if (isOff()) {
      return PluginUsage.NONE;
    }
    ScrubStatus scrub = ScrubStatus.get(system);
    return new PluginUsage(
        QueryUsage.of(system),
        scrub.disputed(),
        scrub.late(),
        journal().viewsBlockingErasure(),
        journal().returnedData());
  }

  @Override
  public Disk disk(Disk measured) {
    if (isOff()) {
      return measured;
    }
    Optional<NodeStore> store = NodeStore.ifUsed(system);
    return new Disk(
        measured.dataBytes(),
        store.map(NodeStore::retainedBytes).orElse(0L),
        measured.freeBytes(),
        measured.totalBytes(),
        store.filter(NodeStore::isDiskFull).isPresent(),
        ScrubStatus.get(system).damage(),
        ScrubStatus.get(system).outvoted());
  }

  @Override
  public Optional<ArchiveStatus> archive() {
    return journal().archive().map(ArchiveNode::status);
  }

  @Override
  public CompletionStage<List<Problem>> problems() {
    return journal()
        .projections()
        .map(ProjectionMonitor::problems)
        .orElse(CompletableFuture.completedStage(List.of()));
  }

  @Override
  public List<Supplier<CompletionStage<Runnable>>> registerMeters(MeterRegistry registry) {
    return new JournalMeters(system, registry, journal()::projections).polls();
  }

  @Override
  public List<Route> routes() {
    return new JournalRoutes(system).routes();
  }

  @Override
  public Set<String> pathsWithOwnBodyLimit() {
    return Set.of(JournalRoutes.UNDELETE_PATH);
  }

  @Override
  public CompletionStage<?> checkRecovery(RecoveryPlan plan) {
    if (plan.eventGroups().isEmpty()) {
      return CompletableFuture.completedStage(plan);
    }
    JournalNode journal = JournalNode.get(system);
    journal.archive().ifPresent(ArchiveNode::requireUnusedLocation);
    return journal.store().recoveryGuard().check(plan);
  }
}
