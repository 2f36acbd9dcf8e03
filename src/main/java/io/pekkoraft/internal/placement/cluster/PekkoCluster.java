package io.pekkoraft.internal.placement.cluster;

import java.util.List;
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
   * @param role the cluster role of the nodes with a data directory; empty if all nodes have a data
   *     directory
   */
  static PekkoCluster of(ActorSystem<?> system, String role) {
    return new ClusterAdapter(system, role);
  }

  long selfUid();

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

  /** Whether Cluster Bootstrap runs on this node, and may form a new cluster. */
  default boolean isFormedByBootstrap() {
    return false;
  }

  /** Whether this node is shutting down, or has left the cluster. */
  boolean isStopping();

  /** Replaces the current attempt to join. With only its own address, a node forms a cluster. */
  void join(List<Address> nodes);

  void down(Address member);

  /** Shuts this node down gracefully, with the reason of a downed node, so that it is restarted. */
  void shutDown();
}
