package io.pekkoraft.internal.node;

import io.pekkoraft.internal.core.common.pekko.RefusedStart;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Builds the node with the actor system, if its {@link Includes} need that. A node must run its
 * replicas even if no persistent actor runs on it, and with the downing provider each member needs
 * a lease. Every actor system loads this class.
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
    if (Includes.hasPersistence(config) && !TestPlugins.areUsedBy(system)) {
      PluginStart.run(system);
      if (NodeEnvironment.of(system).isReal) {
        PekkoHooks.check(system);
      }
    }
    return new Extension() {};
  }
}
