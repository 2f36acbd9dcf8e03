package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.store.replica.ReplicaStateMachine;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * What a {@link Node} takes from its machine. The simulator passes its own to the actor system,
 * beside the setups of the lower layers for clock, connections and storage.
 */
public final class NodeEnvironment extends Setup {
  final BiFunction<ActorSystem<?>, Placement.Setup, ClusterPlacement> clusterPlacement;
  final Supplier<MovableStateMachine<?>> replica;
  final int cores;
  final long maxReaderBytes;
  final boolean isReal;

  /**
   * @param clusterPlacement connects the placement to Pekko Cluster and to the disk
   * @param replica creates the state machine of an event group
   * @param maxReaderBytes limits what queries read ahead, below their share of the memory budget
   * @param isReal false leaves out the checks that need the real Pekko Cluster
   */
  public NodeEnvironment(
      BiFunction<ActorSystem<?>, Placement.Setup, ClusterPlacement> clusterPlacement,
      Supplier<MovableStateMachine<?>> replica,
      int cores,
      long maxReaderBytes,
      boolean isReal) {
    this.clusterPlacement = clusterPlacement;
    this.replica = replica;
    this.cores = cores;
    this.maxReaderBytes = maxReaderBytes;
    this.isReal = isReal;
  }

  static NodeEnvironment of(ActorSystem<?> system) {
    return system.settings().setup().get(NodeEnvironment.class).orElseGet(NodeEnvironment::real);
  }

  private static NodeEnvironment real() {
    var cores = Runtime.getRuntime().availableProcessors();

    return new NodeEnvironment(
        ClusterPlacement::new, ReplicaStateMachine::new, cores, Long.MAX_VALUE, true);
  }
}
