package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.node.PekkoHooks;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.StoreSettings;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.pekko.RefusedStart;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Starts the {@link Node}, which runs this library's services, when the actor system starts.
 * Whether a node is needed depends mainly on which of the library's configuration files the
 * application includes (see {@link IncludedConfigs}). {@code reference.conf} lists this class as a
 * library extension, so every actor system normally loads it.
 *
 * <p>Starting the node on first use would not be enough. A node must run its replicas (the members
 * of Raft groups that the library has placed on it) even if no persistent actor runs on it. In
 * addition, with the library's downing provider, each cluster member must keep renewing a member
 * lease, which is its permission to stay in the Pekko Cluster for a few seconds.
 */
public final class NodeExtension extends ExtensionId<Extension> {
  private static final NodeExtension ID = new NodeExtension();

  /**
   * Returns the extension id. Pekko calls this method through reflection when it loads the
   * extension.
   */
  public static NodeExtension getInstance() {
    return ID;
  }

  @Override
  public Extension createExtension(ActorSystem<?> system) {
    return RefusedStart.guard(system, () -> start(system));
  }

  private static Extension start(ActorSystem<?> system) {
    var config = system.settings().config();
    var plugin = NodePlugin.of(system);
    if (plugin.startsWithSystem(runsMachineGroups(system))) {
      plugin.aroundStart(() -> Node.get(system));
      if (config.getBoolean(DataDirectory.TEMPORARY)) {
        awaitIfAlone(system, Node.get(system));
      }
      if (NodeEnvironment.of(system).isReal) {
        PekkoHooks.check(system);
      }
    } else {
      BackupNode.serveOnceConnected(system);
    }
    return new Extension() {};
  }

  /**
   * Returns true if the node is needed for machine groups. A test that uses Pekko's persistence
   * plugins for tests (see {@link TestPlugins}) gets a node only if it has a temporary data
   * directory.
   */
  private static boolean runsMachineGroups(ActorSystem<?> system) {
    var config = system.settings().config();
    return IncludedConfigs.hasCluster(config)
        && (!TestPlugins.areUsedBy(system) || config.getBoolean(DataDirectory.TEMPORARY));
  }

  /**
   * Waits up to 30 seconds for the node to become ready, if it runs alone. This method is called
   * only for a node with a temporary data directory, which is typical of tests. Without the wait,
   * tests could fail, because the first election can take longer than the 3 seconds for which
   * Pekko's test kit waits for a reply.
   *
   * <p>A node runs alone if it does not use Pekko Cluster, or if it has no seed nodes and only one
   * replica per group. In the second case, this method first makes the node form a cluster of its
   * own.
   */
  private static void awaitIfAlone(ActorSystem<?> system, Node node) {
    if (Placement.isClusterNode(system)) {
      var cluster = PekkoCluster.of(system, "");
      if (!cluster.seedNodes().isEmpty() || StoreSettings.of(system).replicas() > 1) {
        return;
      }
      cluster.join(List.of(system.address()));
    }
    node.ready()
        .toCompletableFuture()
        .copy()
        .completeOnTimeout(Done.done(), 30, TimeUnit.SECONDS)
        .join();
  }
}
