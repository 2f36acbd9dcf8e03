package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.cluster.placement.LocalPlacement;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.PlacementOperations;
import io.pekkoraft.internal.cluster.placement.StoreSettings;
import io.pekkoraft.internal.cluster.placement.cluster.GossipAccelerator;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DurableStorage;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.group.PeerDataCheck;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.ops.status.RolloutLatch;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.BackupScope;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * The extension that assembles a node from the lower layers of the library and starts them in the
 * required order: a {@link ClusterNode}, the {@link NodePlugin}, the Raft peers, and finally
 * backups and status reporting. The {@code ClusterNode} runs Raft groups on the Pekko Cluster.
 *
 * <p>{@link NodeExtension} normally creates this extension while the actor system starts. An
 * application that only spawns its own peers with {@code RaftGroup} does not need it. Thread-safe.
 */
public final class Node implements Extension {
  /**
   * The path of a setting that marks a node as started by the {@code migrate} command, which copies
   * data between another Pekko Persistence plugin and the event store. Only such a node may use a
   * data directory (the directory that holds a node's data) in which a copy into the event store is
   * unfinished.
   */
  public static final String MIGRATING = "pekko-raft-migration";

  private static final ExtensionKey<Node> ID = new ExtensionKey<>(Node::new);

  private final ClusterNode cluster;

  private Node(ActorSystem<?> system) {
    ClusterNode.reportStarting(system);
    var environment = NodeEnvironment.of(system);
    var config = system.settings().config();
    var plugin = NodePlugin.of(system);

    // 1. Run the checks that can be made before the write-ahead log and the databases are opened.
    var raft = PeerSettings.create(DataDirectory.settingsOf(system));
    var setup = plugin.configure(StoreSettings.of(system).replicas(), raft);
    ClusterNode.checkSettings(system, environment.isReal);
    var storesData = environment.isReal && Placement.hasDataDir(system);
    if (storesData) {
      plugin.checkStorage();
      DurableStorage.require(system);
    }
    DataDirectory.requireNoRestore(DataDirectory.of(system), IllegalStateException::new);
    if (!config.hasPath(MIGRATING)) {
      DataDirectory.requireNoMigration(DataDirectory.of(system));
    }
    if (storesData) {
      PeerDataCheck.requireLogsInConfiguredJournal(system, PlacementTable.GROUP, raft);
    }

    // 2. Create the placement, which assigns replicas to nodes.
    var placement =
        Placement.isClusterNode(system)
            ? environment.clusterPlacement.apply(system, setup)
            : new LocalPlacement(system, setup);
    this.cluster = new ClusterNode(system, placement);

    // 3. Start the plug-in. It must run before the peers start, so that it is notified of every
    // election.
    plugin.beforePeers(placement);
    if (environment.isReal && !config.hasPath(MIGRATING)) {
      DataDirectory.deleteMigrationProgress(DataDirectory.of(system));
    }

    // 4. Start the Raft peers.
    cluster.startPeers();
    if (environment.isReal && Placement.isClusterNode(system)) {
      GossipAccelerator.start(system);
    }

    // 5. Set up backups, status reporting and health checks.
    var temporaryFiles =
        storesData ? DataDirectory.of(system) : System.getProperty("java.io.tmpdir");
    var machines = new MachineSnapshots(system, placement, temporaryFiles);
    var contributor = plugin.afterPeers(cluster, machines);
    BackupNode.get(system).include(new BackupScope(placement, machines, contributor));
    ClusterMonitor.get(system)
        .include(
            new ClusterMonitor.Placed(
                placement::replicas,
                placement::roster,
                placement.machines(),
                () -> placement.operations().flatMap(PlacementOperations::statusIfKnown),
                placement.eventGroupCount()));
    var rollout = new RolloutLatch(system);
    if (placement.hasNewDataDir()) {
      rollout.hold(placement.opened());
    }
    cluster.observeStart(rollout::problems);
  }

  /**
   * Returns the node of an actor system. The first call creates the node, and blocks while the
   * write-ahead log is opened. If the start fails, the node reports that it is not ready, and every
   * call throws the same exception.
   *
   * @throws RuntimeException if the start fails, for example because a setting is invalid, or
   *     because the data directory is corrupt, has an incompatible format, or was created in a
   *     different mode (single JVM or cluster)
   */
  public static Node get(ActorSystem<?> system) {
    try {
      return ID.apply(system);
    } catch (RuntimeException e) {
      ClusterNode.reportFailure(system, e);
      throw e;
    }
  }

  /**
   * Returns the node of an actor system, or empty if no attempt has been made to create the node.
   */
  public static Optional<Node> find(ActorSystem<?> system) {
    return system.hasExtension(ID) ? Optional.of(get(system)) : Optional.empty();
  }

  /**
   * Returns a stage that completes when this node has finished starting. See {@link
   * ClusterNode#ready} for the exact conditions.
   */
  public CompletionStage<Done> ready() {
    return cluster.ready();
  }

  public Placement placement() {
    return cluster.placement();
  }
}
