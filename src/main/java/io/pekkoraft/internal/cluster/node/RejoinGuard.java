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
 * Keeps a restarted first seed node, or Cluster Bootstrap, from forming a second Pekko Cluster
 * before the placement has started. With the downing provider of another library, it does nothing.
 */
public final class RejoinGuard {
  private RejoinGuard() {}

  /** Call it before any other extension is loaded. */
  public static void run(ExtendedActorSystem classic) {
    var system = Adapter.toTyped(classic);
    if (!isDecidedByQuorum(system)) {
      return;
    }
    var cluster = PekkoCluster.of(system, "");
    if (restrictsFirstSeed(system)) {
      // This also lets Pekko's own join go first. As the second, its actor would have another name.
      MailboxHooks.require(
          classic, FirstSeedMailbox.class, "this node could form a second cluster");
      cluster.join(cluster.seedNodes().stream().skip(1).toList());
    }
    cluster.restrictBootstrap(ClusterPlacement.hasSavedTable(system));
  }

  /** Whether this is the first of several seed nodes, but Pekko must not found a cluster on it. */
  static boolean restrictsFirstSeed(ActorSystem<?> system) {
    var seeds = PekkoCluster.of(system, "").seedNodes();
    return isDecidedByQuorum(system) && seeds.size() > 1 && seeds.get(0).equals(system.address());
  }

  /** Whether the placement decides when this node founds a cluster, instead of Pekko. */
  static boolean isDecidedByQuorum(ActorSystem<?> system) {
    return Placement.isClusterNode(system)
        && !TestPlugins.areUsedBy(system)
        && PekkoCluster.of(system, "").provider() == Provider.QUORUM;
  }
}
