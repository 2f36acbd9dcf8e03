package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.cluster.placement.LocalPlacement;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.PlacementOperations;
import io.pekkoraft.internal.cluster.placement.StoreSettings;
import io.pekkoraft.internal.cluster.placement.cluster.GossipAccelerator;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.ops.status.RolloutLatch;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.BackupScope;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.rocksdb.RocksDbDependency;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Assembles a node from the lower layers: a {@link ClusterNode}, the {@link EventStore} unless the
 * application runs without the journal, and then backups and status. A plain group needs no such
 * node. Thread-safe.
 */
public final class Node implements Extension {
  /** Only the nodes of the command {@code migrate} have this setting. */
  public static final String MIGRATING = "pekko-raft-migration";

  private static final ExtensionKey<Node> ID = new ExtensionKey<>(Node::new);

  private final ClusterNode cluster;

  /** Both are empty on a node without the journal. */
  private final Optional<EventStore> store;

  private final Optional<StoreMaintenance> maintenance;

  private Node(ActorSystem<?> system) {
    ClusterNode.reportStarting(system);
    var environment = NodeEnvironment.of(system);
    var config = system.settings().config();

    // 1. The checks that need no open file.
    var raft = PeerSettings.create(DataDirectory.settingsOf(system));
    var replicas = StoreSettings.of(system).replicas();
    Optional<EventStore.Settings> storeSettings;
    if (IncludedConfigs.isWithoutJournal(config)) {
      JournalSettingsCheck.run(config);
      storeSettings = Optional.empty();
    } else {
      storeSettings = Optional.of(EventStore.Settings.of(system, raft));
    }
    ClusterNode.checkSettings(system, environment.isReal);
    if (storeSettings.isPresent() && environment.isReal && Placement.hasDataDir(system)) {
      RocksDbDependency.require();
    }
    DataDirectory.requireNoRestore(DataDirectory.of(system), IllegalStateException::new);
    if (!config.hasPath(MIGRATING)) {
      DataDirectory.requireNoMigration(DataDirectory.of(system));
    }

    // 2. The placement, which rejects a data directory that was written with other includes.
    var setup =
        storeSettings
            .map(it -> it.placementSetup(replicas, environment))
            .orElseGet(() -> Placement.Setup.withoutEventGroups(replicas, raft));
    var placement =
        Placement.isClusterNode(system)
            ? environment.clusterPlacement.apply(system, setup)
            : new LocalPlacement(system, setup);
    this.cluster = new ClusterNode(system, placement);

    // 3. The store, which follows the leaders and therefore precedes the peers.
    this.store = storeSettings.map(it -> new EventStore(system, it, placement, environment));
    if (environment.isReal && !config.hasPath(MIGRATING)) {
      DataDirectory.deleteMigrationProgress(DataDirectory.of(system));
    }

    // 4. The peers.
    cluster.startPeers();
    if (environment.isReal && Placement.isClusterNode(system)) {
      GossipAccelerator.start(system);
    }

    // 5. Backups, status and health.
    var temporaryFiles =
        environment.isReal && Placement.hasDataDir(system)
            ? DataDirectory.of(system)
            : System.getProperty("java.io.tmpdir");
    var machines = new MachineSnapshots(system, placement, temporaryFiles);
    this.maintenance = store.map(it -> new StoreMaintenance(system, cluster, it, machines));
    BackupNode.get(system)
        .include(new BackupScope(placement, machines, maintenance.map(it -> it.eventGroups())));
    ClusterMonitor.get(system)
        .include(
            new ClusterMonitor.Placed(
                placement::replicas,
                placement::roster,
                placement.machines(),
                () -> placement.operations().flatMap(PlacementOperations::statusIfKnown),
                maintenance.map(it -> it.monitored())));
    var rollout = new RolloutLatch(system);
    if (placement.hasNewDataDir()) {
      rollout.hold(placement.opened());
    }
    cluster.observeStart(rollout::problems);
  }

  /**
   * Returns the node, and builds it at the first call, which blocks while the WAL opens. After a
   * failed start, the node is not ready, and each call throws the same exception.
   *
   * @throws IllegalArgumentException if a setting is invalid
   * @throws IllegalStateException if the data directory is damaged, or has another format or mode
   */
  public static Node get(ActorSystem<?> system) {
    try {
      return ID.apply(system);
    } catch (RuntimeException e) {
      ClusterNode.reportFailure(system, e);
      throw e;
    }
  }

  /** The node, if it was built. */
  public static Optional<Node> find(ActorSystem<?> system) {
    return system.hasExtension(ID) ? Optional.of(get(system)) : Optional.empty();
  }

  /** See {@link ClusterNode#ready}. */
  public CompletionStage<Done> ready() {
    return cluster.ready();
  }

  public Placement placement() {
    return cluster.placement();
  }

  /**
   * @throws IllegalStateException if this node runs without the journal
   */
  public EventStore store() {
    return store.orElseThrow(() -> new IllegalStateException(IncludedConfigs.NO_JOURNAL));
  }

  /**
   * @throws IllegalStateException if this node runs without the journal
   */
  public StoreMaintenance maintenance() {
    return maintenance.orElseThrow(() -> new IllegalStateException(IncludedConfigs.NO_JOURNAL));
  }

  /** Sends requests to the event store. Throws like {@link #store}. */
  public EventClient client() {
    return store().client();
  }

  /** Empty if the archive is off, as it always is without the journal. */
  public Optional<ArchiveNode> archive() {
    return maintenance.flatMap(it -> it.archive());
  }
}
