package io.pekkoraft.internal.cluster.downing;

import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.DowningProvider;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/** The downing provider of the includes {@code pekko-raft-cluster} and {@code pekko-raft}. */
public final class QuorumDowningProvider extends DowningProvider {
  private final ActorSystem system;

  public QuorumDowningProvider(ActorSystem system) {
    this.system = system;
  }

  /** Zero by default, because a member has stopped before it is downed. */
  @Override
  public FiniteDuration downRemovalMargin() {
    return Cluster.get(system).settings().DownRemovalMargin();
  }

  @Override
  public Option<Props> downingActorProps() {
    return Option.apply(DowningActor.props(() -> new PekkoMembers(Cluster.get(system))));
  }
}
