package io.pekkoraft.internal.node;

import io.pekkoraft.internal.core.common.util.OptionalDependency;
import io.pekkoraft.internal.store.plugin.PluginServices;
import org.apache.pekko.actor.typed.ActorSystem;

/** Builds the node, and connects the plugins of {@code pekko-raft-persistence} to it. */
final class PluginStart {
  private PluginStart() {}

  static Node run(ActorSystem<?> system) {
    OptionalDependency.PERSISTENCE_QUERY.requireFor("The plugins of pekko-raft-persistence");
    var plugins = PluginServices.get(system); // Checks their settings before a file is created.
    var node = Node.get(system);
    plugins.connect(node.client(), NodeEnvironment.of(system).maxReaderBytes);
    return node;
  }
}
