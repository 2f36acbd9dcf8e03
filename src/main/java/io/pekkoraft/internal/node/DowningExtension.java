package io.pekkoraft.internal.node;

import io.pekkoraft.internal.common.pekko.RefusedStart;
import io.pekkoraft.internal.common.util.TestPlugins;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Builds the node with the actor system. {@code pekko-raft-downing.conf} loads this extension,
 * because each member needs a lease, even if it never uses the event store.
 */
public final class DowningExtension extends ExtensionId<Extension> {
  private static final DowningExtension ID = new DowningExtension();

  /** Pekko finds the id by this method. */
  public static DowningExtension getInstance() {
    return ID;
  }

  @Override
  public Extension createExtension(ActorSystem<?> system) {
    return TestPlugins.areUsedBy(system)
        ? new Extension() {}
        : RefusedStart.guard(system, () -> Node.get(system));
  }
}
