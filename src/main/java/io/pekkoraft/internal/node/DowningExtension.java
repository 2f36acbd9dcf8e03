package io.pekkoraft.internal.node;

import io.pekkoraft.internal.common.pekko.RefusedStart;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Builds the node with the actor system. {@code pekko-raft-downing.conf} loads this extension,
 * because each member needs a lease, even if it never uses the event store.
 */
public final class DowningExtension extends ExtensionId<Node> {
  private static final DowningExtension ID = new DowningExtension();

  /** Pekko finds the id by this method. */
  public static DowningExtension getInstance() {
    return ID;
  }

  @Override
  public Node createExtension(ActorSystem<?> system) {
    return RefusedStart.guard(system, () -> Node.get(system));
  }
}
