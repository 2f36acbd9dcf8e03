package io.pekkoraft.internal.node;

import io.pekkoraft.internal.core.common.util.OptionalDependency;
import io.pekkoraft.internal.store.plugin.PluginServices;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Starts the {@link Node}, and connects the Pekko Persistence plugins to its event store, which
 * holds the replicated events, snapshots and durable states. {@link NodeExtension} uses this class
 * when it starts the node of an application that includes the {@code pekko-raft-persistence}
 * configuration.
 */
final class PluginStart {
  private PluginStart() {}

  static Node run(ActorSystem<?> system) {
    OptionalDependency.PERSISTENCE_QUERY.requireFor("The plugins of pekko-raft-persistence");
    // Do this first, so that the plugins' settings are validated before the node creates any file.
    var plugins = PluginServices.get(system);
    var node = Node.get(system);
    plugins.connect(node.client(), NodeEnvironment.of(system).maxReaderBytes);
    return node;
  }
}
