package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.StoreSettings;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.OptionalDependency;
import io.pekkoraft.internal.store.plugin.Plugins;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/** Builds the node, and connects the plugins of {@code pekko-raft-persistence} to it. */
final class PluginStart {
  private PluginStart() {}

  static void run(ActorSystem<?> system) {
    OptionalDependency.PERSISTENCE_QUERY.requireFor("The plugins of pekko-raft-persistence");
    var plugins = Plugins.get(system); // Checks their settings before a file is created.
    var node = Node.get(system);
    plugins.connect(node.client(), NodeEnvironment.of(system).maxReaderBytes);
    if (system.settings().config().getBoolean(DataDirectory.TEMPORARY)) {
      awaitIfAlone(system, node);
    }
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
