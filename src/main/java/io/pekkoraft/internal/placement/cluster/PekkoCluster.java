package io.pekkoraft.internal.placement.cluster;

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

  /** Whether the application has configured a downing provider. */
  boolean hasDowningProvider();

  /** Whether that provider is the one of {@code include "pekko-raft-downing"}. */
  default boolean downsByQuorum() {
    return false;
  }

  /**
   * Whether another provider decides which members stay. The library then founds no cluster, and
   * ends no node.
   */
  default boolean hasOtherDowningProvider() {
    return hasDowningProvider() && !downsByQuorum();
  }

  /**
   * With {@link #downsByQuorum}: how long a member may still run after its lease was last renewed.
   */
  default Duration leaseTimeout() {
    return Duration.ZERO;
  }

  /**
   * Whether Cluster Bootstrap runs on this node, and either forbids a new cluster or founds it
   * itself.
   */
  default boolean leavesFoundingToBootstrap() {
    return false;
  }

  /** Sets whether Cluster Bootstrap only joins clusters, even if its settings let it found one. */
  default void restrictBootstrap(boolean onlyJoins) {}

  default Discovered discovered() {
    return Discovered.NONE;
  }

  /**
   * Whether the application serves only on members: it uses Cluster Sharding, or a downing
   * provider.
   */
  default boolean needsMembership() {
    return hasDowningProvider();
  }

  /** Whether this node is shutting down, or has left the cluster. */
  boolean isStopping();

  /** Replaces the current attempt to join. With only its own address, a node forms a cluster. */
  void join(List<Address> nodes);

  void down(Address member);

  /** Shuts this node down gracefully, with the reason of a downed node, so that it is restarted. */
  void shutDown();
}
