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
   * needed, because this provider waits until it considers another member stopped before it downs
   * that member. {@code DowningNode} describes the cases in which such a member may still be
   * running.
   */
  @Override
  public FiniteDuration downRemovalMargin() {
    return Cluster.get(system).settings().DownRemovalMargin();
  }

  @Override
  public Option<Props> downingActorProps() {
    return Option.apply(DowningActor.props(() -> new PekkoMembers(Cluster.get(system))));
  }
}
