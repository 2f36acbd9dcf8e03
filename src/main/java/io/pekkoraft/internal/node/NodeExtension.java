package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.node.PekkoHooks;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.StoreSettings;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.pekko.RefusedStart;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Builds the node with the actor system, if its {@link IncludedConfigs} need that. A node must run
 * its replicas even if no persistent actor runs on it, and with the downing provider each member
 * needs a lease. Every actor system loads this class.
 */
public final class NodeExtension extends ExtensionId<Extension> {
  private static final NodeExtension ID = new NodeExtension();

  /** Pekko finds the id by this method. */
  public static NodeExtension getInstance() {
    return ID;
  }

  @Override
  public Extension createExtension(ActorSystem<?> system) {
    return RefusedStart.guard(system, () -> start(system));
  }

  private static Extension start(ActorSystem<?> system) {
    var config = system.settings().config();
    if (startsNode(system)) {
      var node =
          IncludedConfigs.hasPersistence(config) ? PluginStart.run(system) : Node.get(system);
      if (config.getBoolean(DataDirectory.TEMPORARY)) {
        awaitIfAlone(system, node);
      }
      if (NodeEnvironment.of(system).isReal) {
        PekkoHooks.check(system);
      }
    }
    return new Extension() {};
  }

  /**
   * Pekko's plugins for tests replace the journal, so such a test needs no node. They do not
   * replace machine groups, so a node without the journal starts if its data is temporary.
   */
  private static boolean startsNode(ActorSystem<?> system) {
    var config = system.settings().config();
    if (IncludedConfigs.isWithoutJournal(config)) {
      return !TestPlugins.areUsedBy(system) || config.getBoolean(DataDirectory.TEMPORARY);
    }
    return IncludedConfigs.hasPersistence(config) && !TestPlugins.areUsedBy(system);
  }

  /** The first election can take longer than the 3 s for which Pekko's test kit awaits a reply. */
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
