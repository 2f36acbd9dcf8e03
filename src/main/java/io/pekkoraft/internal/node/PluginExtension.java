package io.pekkoraft.internal.node;

import io.pekkoraft.internal.common.pekko.RefusedStart;
import io.pekkoraft.internal.plugin.Plugins;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Builds the node with the actor system, and connects the plugins to it. {@code
 * pekko-raft-persistence.conf} loads this extension, because a node must run its replicas even if
 * no persistent actor runs on it.
 */
public final class PluginExtension extends ExtensionId<Node> {
  private static final PluginExtension ID = new PluginExtension();

  /** Pekko finds the id by this method. */
  public static PluginExtension getInstance() {
    return ID;
  }

  @Override
  public Node createExtension(ActorSystem<?> system) {
    return RefusedStart.guard(system, () -> start(system));
  }

  private static Node start(ActorSystem<?> system) {
    var plugins = Plugins.get(system); // Checks their settings before a file is created.
    var node = Node.get(system);
    plugins.connect(node.client());
    return node;
  }
}
