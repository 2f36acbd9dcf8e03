package io.pekkoraft.internal.cluster.placement.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/** The part of Pekko Cluster that the placement uses. The simulator has a model of it. */
public interface PekkoCluster {
  /**
   * A member that is neither down nor removed.
   *
   * @param mayHaveDataDir whether the member has the cluster role of the nodes with a data
   *     directory
   */
  record ClusterMember(
      Address address, long uid, boolean isUp, boolean isReachable, boolean mayHaveDataDir) {}

  /**
   * What Cluster Bootstrap has found through Pekko Discovery. It stops looking when this node
   * joins.
   *
   * @param nodes the nodes that have answered; may include this one
   * @param members the members of a cluster that they have named
   */
  record Discovered(List<Address> nodes, List<Address> members) {
    static final Discovered NONE = new Discovered(List.of(), List.of());
  }

  /** The application's downing provider. */
  enum Provider {
    /** The provider of {@code include "pekko-raft"}. */
    QUORUM,
    /** It decides which members stay, so the library founds no cluster, and ends no node. */
    OTHER
  }

  /**
   * @param role the cluster role of the nodes with a data directory; empty if all nodes have a data
   *     directory
   */
  static PekkoCluster of(ActorSystem<?> system, String role) {
    return new ClusterAdapter(system, role);
  }

  long selfUid();

  /** This node's {@code pekko.cluster.app-version}, if it is set. */
  default Optional<String> appVersion() {
    return Optional.empty();
  }

  /** The members, the oldest first; empty until this node has joined. */
  List<ClusterMember> members();

  /** The setting {@code pekko.cluster.seed-nodes}. */
  List<Address> seedNodes();

  Provider provider();

  /**
   * How long a member may still run after its member lease was last renewed; empty if the downing
   * provider has no such leases.
   */
  Optional<Duration> leaseTimeout();

  /**
   * Whether the placement may found a cluster. If not, the first seed node or Cluster Bootstrap
   * does, unless Bootstrap forbids it.
   */
  default boolean mayFound() {
    return provider() != Provider.OTHER;
  }

  /** Whether the application has Cluster Bootstrap, and no seed nodes, which switch it off. */
  default boolean usesBootstrap() {
    return false;
  }

  /** Sets whether Cluster Bootstrap only joins clusters, even if its settings let it found one. */
  default void restrictBootstrap(boolean onlyJoins) {}

  default Discovered discovered() {
    return Discovered.NONE;
  }

  /** Whether this node is shutting down, or has left the cluster. */
  boolean isStopping();

  /** Replaces the current attempt to join. With only its own address, a node forms a cluster. */
  void join(List<Address> nodes);

  /** Shuts this node down gracefully, with the reason of a downed node, so that it is restarted. */
  void shutDown();
}
