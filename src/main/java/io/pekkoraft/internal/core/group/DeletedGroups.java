package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.outside.ClientAccess;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Removes a deleted group from the tables of this node, so that an application can create and
 * delete groups indefinitely. A new table that is keyed by group belongs here. One that is keyed by
 * peer belongs in {@link PeerStorage#erase}, which also runs when a replica moves to another node.
 */
public final class DeletedGroups {
  private DeletedGroups() {}

  /** Call this method once the node has neither a running peer of the group nor its data. */
  public static void forget(ActorSystem<?> system, String group) {
    RaftNode.find(system).ifPresent(node -> node.forget(group));
    ClientAccess.get(system).forget(group);
    LocalManualTimePeers.forget(system, group);
    GroupNames.get(system).release(group);
  }
}
