package io.pekkoraft.internal.cluster.downing;

import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.DowningProvider;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/**
 * A downing provider for Pekko Cluster that lets a Raft quorum decide which members stay in the
 * cluster. The configuration files {@code pekko-raft-cluster} and {@code pekko-raft} select this
 * provider. It starts a {@link DowningActor}; see {@code DowningNode} for the algorithm.
 */
public final class QuorumDowningProvider extends DowningProvider {
  private final ActorSystem system;

  public QuorumDowningProvider(ActorSystem system) {
    this.system = system;
  }

  /**
   * Returns {@code pekko.cluster.down-removal-margin}, which is zero by default. No margin is
   * needed, because the {@link RemovalMailbox} keeps a member in the cluster until it has stopped.
   */
  @Override
  public FiniteDuration downRemovalMargin() {
    return Cluster.get(system).settings().DownRemovalMargin();
  }

  @Override
  public Option<Props> downingActorProps() {
    return Option.apply(DowningActor.props(this::connect));
  }

  private ClusterMembers connect() {
    StopDeadline.enforce(system);
    LeaveDeadline.enforce(system);
    return new PekkoMembers(Cluster.get(system));
  }
}
