package io.pekkoraft.internal.cluster.node;

import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.Provider;
import io.pekkoraft.internal.core.common.pekko.MailboxHooks;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Prevents a restarted first seed node, or Cluster Bootstrap, from forming a second Pekko Cluster.
 *
 * <p>Pekko's first seed node forms a new cluster if no other seed node responds. If that node
 * restarts during a network partition, there could be two clusters, and an entity could run in
 * both. With this library's downing provider, the library's placement layer, which assigns replicas
 * to nodes, normally decides instead when a cluster is formed. Pekko could form a cluster before
 * that layer has started, so this class runs first.
 *
 * <p>This class makes the first of several seed nodes try to join the other seed nodes, without
 * falling back to a cluster of its own. It also forbids Cluster Bootstrap to form a cluster if the
 * node has a saved placement table (the record of which nodes hold the replicas), or no disk on
 * which it could have saved one. With a different downing provider, this class does nothing.
 */
public final class RejoinGuard {
  private RejoinGuard() {}

  /**
   * Restricts the ways in which this node can form a Pekko Cluster, if {@link #isDecidedByQuorum}
   * is true. Call this method before any other extension is loaded.
   */
  public static void run(ExtendedActorSystem classic) {
    var system = Adapter.toTyped(classic);
    if (!isDecidedByQuorum(system)) {
      return;
    }
    var cluster = PekkoCluster.of(system, "");
    if (restrictsFirstSeed(system)) {
      // Block, for a limited time, until Pekko has created the actor for its own join attempt. That
      // actor stays idle, because its mailbox, FirstSeedMailbox, discards all messages. The join
      // below then replaces the actor. The order matters: Pekko appends a counter to the names of
      // its join actors, and the configuration assigns the mailbox only to
      // "firstSeedNodeProcess-1". If Pekko's own join ran second, its actor would have another
      // name, and would not be kept idle.
      MailboxHooks.require(
          classic, FirstSeedMailbox.class, "this node could form a second cluster");
      cluster.join(cluster.seedNodes().stream().skip(1).toList());
    }
    cluster.restrictBootstrap(
        !Placement.hasDataDir(system) || ClusterPlacement.hasSavedTable(system));
  }

  /**
   * Returns true if this node is the first of several seed nodes, and Pekko must be prevented from
   * forming a new cluster on it.
   */
  static boolean restrictsFirstSeed(ActorSystem<?> system) {
    var seeds = PekkoCluster.of(system, "").seedNodes();
    return isDecidedByQuorum(system) && seeds.size() > 1 && seeds.get(0).equals(system.address());
  }

  /**
   * Returns true on a cluster node that uses this library's downing provider, unless it runs with
   * Pekko's persistence plugins for tests. On such a node, it is normally the placement layer,
   * instead of Pekko, that decides when the node forms a new cluster.
   */
  static boolean isDecidedByQuorum(ActorSystem<?> system) {
    return Placement.isClusterNode(system)
        && !TestPlugins.areUsedBy(system)
        && PekkoCluster.of(system, "").provider() == Provider.QUORUM;
  }
}
