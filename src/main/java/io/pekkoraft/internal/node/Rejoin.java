package io.pekkoraft.internal.node;

import io.pekkoraft.internal.common.util.TestPlugins;
import io.pekkoraft.internal.placement.ClusterPlacement;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.placement.cluster.PekkoCluster.Provider;
import java.time.Duration;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Keeps a restarted first seed node, or Cluster Bootstrap, from forming a second Pekko Cluster
 * before the application has started the event groups. It acts only if the node has saved a
 * placement table or has this library's downing provider, and not with the provider of another
 * library.
 */
final class Rejoin {
  /**
   * The placement forms the cluster instead of the first seed node. So if the application waits for
   * the cluster before it starts the groups, they start by themselves after this time.
   */
  private static final Duration START_GROUPS_AFTER = Duration.ofSeconds(10);

  private Rejoin() {}

  /** Call it before any other extension is loaded. */
  static void run(ExtendedActorSystem classic) {
    var system = Adapter.toTyped(classic);
    if (Placement.isClusterNode(system)) {
      var cluster = PekkoCluster.of(system, "");
      if (restrictsFirstSeed(system)) {
        cluster.join(cluster.seedNodes().stream().skip(1).toList());
      }
      if (rejoins(system, cluster)) {
        leaveFoundingToPlacement(system, cluster);
      }
    }
  }

  /** Whether this is the first seed node, but Pekko must not found a cluster on it. */
  static boolean restrictsFirstSeed(ActorSystem<?> system) {
    var cluster = PekkoCluster.of(system, "");
    return cluster.seedNodes().indexOf(system.address()) == 0
        && (cluster.provider() == Provider.QUORUM && !TestPlugins.areUsedBy(system)
            || rejoins(system, cluster));
  }

  private static boolean rejoins(ActorSystem<?> system, PekkoCluster cluster) {
    return !TestPlugins.areUsedBy(system)
        && ClusterPlacement.hasSavedTable(system)
        && cluster.provider() != Provider.OTHER;
  }

  private static void leaveFoundingToPlacement(ActorSystem<?> system, PekkoCluster cluster) {
    cluster.restrictBootstrap(true);
    system
        .scheduler()
        .scheduleOnce(
            START_GROUPS_AFTER,
            () -> startGroupsUnlessJoined(system, cluster),
            system.dispatchers().lookup(DispatcherSelector.blocking()));
  }

  private static void startGroupsUnlessJoined(ActorSystem<?> system, PekkoCluster cluster) {
    if (cluster.members().isEmpty() && !cluster.isStopping()) {
      Node.get(system);
    }
  }
}
