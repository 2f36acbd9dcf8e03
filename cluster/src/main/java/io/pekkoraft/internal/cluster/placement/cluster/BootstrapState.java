package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import org.apache.pekko.actor.typed.Extension;

/**
 * The state that Pekko Cluster Bootstrap shares with the library's placement layer. That layer
 * decides which nodes hold the replicas of each Raft group, and also when this node joins or forms
 * a Pekko Cluster. Bootstrap accesses the state through the {@link BootstrapDecider}, and the
 * placement layer accesses it through the {@link ClusterAdapter}. Each field is written by one side
 * and read by the other:
 *
 * <ul>
 *   <li>{@link #discovered} holds the nodes that Bootstrap has discovered. The decider writes this
 *       field, and the placement layer reads it to find nodes to contact and to join.
 *   <li>{@link #mayFound} is true if the library allows Bootstrap to form a new Pekko Cluster, and
 *       false if Bootstrap may only join an existing cluster. The placement layer writes this
 *       field, as does {@code RejoinGuard} at startup, and the decider reads it. The value false
 *       keeps a restarted node from forming a second cluster.
 * </ul>
 *
 * The state is an actor system extension, because either Bootstrap or the placement layer may start
 * first. Thread-safe.
 */
final class BootstrapState implements Extension {
  static final ExtensionKey<BootstrapState> ID = new ExtensionKey<>(system -> new BootstrapState());

  volatile PekkoCluster.Discovered discovered = PekkoCluster.Discovered.NONE;
  volatile boolean mayFound = true;
}
