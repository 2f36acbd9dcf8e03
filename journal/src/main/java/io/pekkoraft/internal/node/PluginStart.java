package io.pekkoraft.internal.node;

import io.pekkoraft.internal.core.common.util.OptionalDependency;
import io.pekkoraft.internal.store.plugin.PluginServices;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Starts the {@link Node}, and connects the Pekko Persistence plugins to its event store, which
 * holds the replicated events, snapshots and durable states. This class starts the node of an
 * application that includes the {@code pekko-raft-persistence} configuration.
 */
public final class PluginStart {
  private PluginStart() {}

  public static void run(ActorSystem<?> system, Runnable startNode) {
    OptionalDependency.PERSISTENCE_QUERY.requireFor("The plugins of pekko-raft-persistence");
    // Do this first, so that the plugins' settings are validated before the node creates any file.
    var plugins = PluginServices.get(system);
    startNode.run();
    plugins.connect(JournalNode.get(system).client(), JournalEnvironment.of(system).maxReaderBytes);
  }
}
