package io.pekkoraft.internal.placement.cluster;

import io.pekkoraft.internal.placement.cluster.PekkoCluster.ClusterMember;
import java.util.List;
import java.util.Set;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import scala.jdk.javaapi.CollectionConverters;

/** Implements {@link PekkoCluster} with Pekko's cluster extension. */
record ClusterAdapter(ActorSystem<?> system, String role) implements PekkoCluster {
  private Cluster cluster() {
    return Cluster.get(system);
  }

  @Override
  public long selfUid() {
    return cluster().selfUniqueAddress().longUid();
  }

  @Override
  public List<ClusterMember> members() {
    var state = cluster().state();
    var gone = Set.of(MemberStatus.down(), MemberStatus.removed());
    return StreamSupport.stream(state.getMembers().spliterator(), false)
        .filter(member -> !gone.contains(member.status()))
        .sorted(Member.ageOrdering())
        .map(
            member ->
                new ClusterMember(
                    member.address(),
                    member.uniqueAddress().longUid(),
                    member.status().equals(MemberStatus.up()),
                    !state.getUnreachable().contains(member),
                    role.isEmpty() || member.hasRole(role)))
        .toList();
  }

  @Override
  public List<Address> seedNodes() {
    return CollectionConverters.asJava(cluster().settings().SeedNodes());
  }

  @Override
  public boolean hasDowningProvider() {
    return !system.settings().config().getString("pekko.cluster.downing-provider-class").isEmpty();
  }

  @Override
  public boolean downsByQuorum() {
    return system
        .settings()
        .config()
        .getString("pekko.cluster.downing-provider-class")
        .equals("io.pekkoraft.internal.downing.QuorumDowningProvider");
  }

  /** The setting exists only with Bootstrap on the class path. Seed nodes switch Bootstrap off. */
  @Override
  public boolean isFormedByBootstrap() {
    var config = system.settings().config();
    var mayForm = "pekko.management.cluster.bootstrap.new-cluster-enabled";
    return seedNodes().isEmpty() && config.hasPath(mayForm) && config.getBoolean(mayForm);
  }

  @Override
  public boolean isStopping() {
    return cluster().isTerminated()
        || CoordinatedShutdown.get(system).getShutdownReason().isPresent();
  }

  @Override
  public void join(List<Address> nodes) {
    cluster().joinSeedNodes(nodes);
  }

  @Override
  public void down(Address member) {
    cluster().down(member);
  }

  @Override
  public void shutDown() {
    CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.clusterDowningReason());
  }
}
