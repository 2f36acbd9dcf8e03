package io.pekkoraft.internal.cluster.placement.cluster;

import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.address;

import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.ClusterMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * A stub for Pekko Cluster that records a node's requests to join and to shut down. Nodes 1 to 3
 * are the seed nodes.
 */
final class RecordingCluster implements PekkoCluster {
  final List<List<Address>> joins = new ArrayList<>();
  List<Address> unreachable = List.of();
  Provider provider = Provider.QUORUM;
  boolean mayFound = true;
  boolean trustsRefusedConnections;
  boolean isStopping;
  boolean bootstrapOnlyJoins;

  @Override
  public long selfUid() {
    return 0;
  }

  @Override
  public List<ClusterMember> members() {
    return unreachable.stream()
        .map(address -> new ClusterMember(address, 0, true, false, true))
        .toList();
  }

  @Override
  public List<Address> seedNodes() {
    return List.of(address(1), address(2), address(3));
  }

  @Override
  public Provider provider() {
    return provider;
  }

  @Override
  public boolean trustsRefusedConnections() {
    return trustsRefusedConnections;
  }

  @Override
  public Optional<Duration> leaseTimeout() {
    return Optional.of(Duration.ofSeconds(8)).filter(lease -> provider == Provider.QUORUM);
  }

  @Override
  public boolean mayFound() {
    return mayFound;
  }

  @Override
  public void restrictBootstrap(boolean onlyJoins) {
    bootstrapOnlyJoins = onlyJoins;
  }

  @Override
  public boolean isStopping() {
    return isStopping;
  }

  @Override
  public void join(List<Address> nodes) {
    joins.add(nodes);
  }

  @Override
  public void shutDown() {
    isStopping = true;
  }
}
