package io.pekkoraft.internal.cluster.placement.cluster;

import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.management.cluster.bootstrap.ClusterBootstrapSettings;
import org.apache.pekko.management.cluster.bootstrap.JoinDecider;
import org.apache.pekko.management.cluster.bootstrap.JoinDecision;
import org.apache.pekko.management.cluster.bootstrap.KeepProbing;
import org.apache.pekko.management.cluster.bootstrap.LowestAddressJoinDecider;
import org.apache.pekko.management.cluster.bootstrap.SeedNodesInformation;
import org.apache.pekko.management.cluster.bootstrap.SeedNodesObservation;
import scala.concurrent.Future;

/**
 * The join decider for Pekko Cluster Bootstrap that connects Bootstrap to the library's placement
 * layer, through the {@link BootstrapState}. That layer decides which nodes hold the replicas of
 * each Raft group, and also when this node joins or forms a Pekko Cluster. This class delegates to
 * Pekko's standard decider, and adds two things:
 *
 * <ul>
 *   <li>It passes the discovered node addresses to the placement layer. Pekko Discovery finds only
 *       management ports, but Bootstrap asks each port for the address of its node, even while it
 *       has found too few nodes to form a cluster.
 *   <li>When the placement layer has restricted Bootstrap to joining, it keeps Bootstrap probing
 *       until an existing cluster is found. This prevents a restarted node from forming a second
 *       cluster.
 * </ul>
 *
 * <p>Only Bootstrap loads this class, because Bootstrap is an optional dependency.
 */
public final class BootstrapDecider implements JoinDecider {
  private final JoinDecider standard;
  private final BootstrapState state;

  public BootstrapDecider(ActorSystem system, ClusterBootstrapSettings settings) {
    this.standard = new LowestAddressJoinDecider(system, settings);
    this.state = BootstrapState.ID.apply(Adapter.toTyped(system));
  }

  @Override
  public Future<JoinDecision> decide(SeedNodesInformation information) {
    state.discovered =
        new PekkoCluster.Discovered(
            information.getSeedNodesObservations().stream()
                .map(SeedNodesObservation::sourceAddress)
                .toList(),
            List.copyOf(information.getAllSeedNodes()));
    return state.mayFound || information.hasSeedNodes()
        ? standard.decide(information)
        : KeepProbing.asCompletedFuture();
  }
}
