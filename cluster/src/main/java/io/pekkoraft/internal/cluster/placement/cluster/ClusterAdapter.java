package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.ClusterMember;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.util.Version;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The production implementation of {@link PekkoCluster}, which delegates to Pekko's cluster
 * extension.
 *
 * @param role the cluster role of the nodes with a data directory (the storage for replicas), or an
 *     empty string to assume that any node may have a data directory
 */
record ClusterAdapter(ActorSystem<?> system, String role) implements PekkoCluster {
  private static final String BOOTSTRAP = "pekko.management.cluster.bootstrap.";

  // These classes are referenced by name, because BootstrapDecider needs optional dependencies, and
  // because the package of QuorumDowningProvider depends on this package.
  private static final String DECIDER =
      "io.pekkoraft.internal.cluster.placement.cluster.BootstrapDecider";
  private static final String PROVIDER =
      "io.pekkoraft.internal.cluster.downing.QuorumDowningProvider";

  private Cluster cluster() {
    return Cluster.get(system);
  }

  @Override
  public long selfUid() {
    return cluster().selfUniqueAddress().longUid();
  }

  @Override
  public Optional<String> appVersion() {
    return Optional.of(cluster().selfMember().appVersion())
        .filter(version -> !version.equals(Version.Zero()))
        .map(Version::version);
  }

  @Override
  public List<ClusterMember> members() {
    var state = cluster().state();
    var gone = Set.of(MemberStatus.down(), MemberStatus.removed());
    return StreamSupport.stream(state.getMembers().spliterator(), false)
        .filter(member -> !gone.contains(member.status()))
        // Omit the members of other data centers, because Pekko cannot compare the ages of members
        // in different data centers.
        .filter(member -> member.dataCenter().equals(cluster().selfDataCenter()))
        .sorted(Member.ageOrdering())
        .map(member ->
            new ClusterMember(
                member.address(),
                member.uniqueAddress().longUid(),
                member.status().equals(MemberStatus.up()),
                !state.getUnreachable().contains(member),
                role.isEmpty() || member.hasRole(role)))
        .toList();
  }

  @Override
  public boolean hasCompleteView() {
    // Pekko publishes the leader after all members.
    return cluster().state().leader().isDefined();
  }

  @Override
  public List<Address> seedNodes() {
    return CollectionConverters.asJava(cluster().settings().SeedNodes());
  }

  @Override
  public Provider provider() {
    var name = system.settings().config().getString("pekko.cluster.downing-provider-class");
    return name.equals(PROVIDER) ? Provider.QUORUM : Provider.OTHER;
  }

  @Override
  public boolean trustsRefusedConnections() {
    return DowningSettings.of(system.settings().config()).trustRefusedConnections();
  }

  @Override
  public Optional<Duration> leaseTimeout() {
    if (provider() != Provider.QUORUM) {
      return Optional.empty();
    }
    var settings = DowningSettings.of(system.settings().config());
    return Optional.of(Duration.ofNanos(settings.nanosUntilStopped(settings.maxLeaseNanos())));
  }

  @Override
  public boolean mayFound() {
    var config = system.settings().config();
    return provider() == Provider.QUORUM
        && (!usesBootstrap()
            || config.getBoolean(BOOTSTRAP + "new-cluster-enabled")
                && config.getString(BOOTSTRAP + "join-decider.class").equals(DECIDER));
  }

  @Override
  public boolean usesBootstrap() {
    // These settings exist only if Cluster Bootstrap and Pekko Discovery are on the class path.
    var config = system.settings().config();
    return seedNodes().isEmpty()
        && config.hasPath(BOOTSTRAP + "new-cluster-enabled")
        && config.hasPath("pekko.discovery");
  }

  @Override
  public void restrictBootstrap(boolean onlyJoins) {
    BootstrapState.ID.apply(system).mayFound = !onlyJoins;
  }

  @Override
  public Discovered discovered() {
    return BootstrapState.ID.apply(system).discovered;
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
  public void shutDown() {
    CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.clusterDowningReason());
  }
}
