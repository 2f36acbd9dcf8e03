package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.Placement;
import java.util.function.BiFunction;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The dependencies of a {@link Node} that differ between production and simulation, such as the
 * connection to Pekko Cluster.
 *
 * <p>In production, the node uses the real environment. The simulator passes its own instance to
 * the actor system as a {@link Setup}, together with the setups that replace the clock, the
 * connections and the storage in the lower layers.
 */
public final class NodeEnvironment extends Setup {
  final BiFunction<ActorSystem<?>, Placement.Setup, ClusterPlacement> clusterPlacement;
  final boolean isReal;

  /**
   * Creates an environment.
   *
   * @param clusterPlacement creates the placement, which assigns replicas to nodes, and connects it
   *     to Pekko Cluster and to the disk
   * @param isReal false in a simulation. The node then skips some checks and services that need a
   *     real Pekko Cluster, RocksDB or a real file system
   */
  public NodeEnvironment(
      BiFunction<ActorSystem<?>, Placement.Setup, ClusterPlacement> clusterPlacement,
      boolean isReal) {
    this.clusterPlacement = clusterPlacement;
    this.isReal = isReal;
  }

  static NodeEnvironment of(ActorSystem<?> system) {
    return system.settings().setup().get(NodeEnvironment.class).orElseGet(NodeEnvironment::real);
  }

  private static NodeEnvironment real() {
    return new NodeEnvironment(ClusterPlacement::new, true);
  }
}
