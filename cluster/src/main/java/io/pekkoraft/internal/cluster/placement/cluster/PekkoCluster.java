package io.pekkoraft.internal.cluster.placement.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The operations of Pekko Cluster that the library's placement layer uses. That layer decides which
 * nodes hold the replicas of each Raft group, and also when this node joins or forms a Pekko
 * Cluster. {@link ClusterAdapter} implements this interface with the real cluster extension, and
 * the simulator in the tests implements it with a model.
 */
public interface PekkoCluster {
  /**
   * A cluster member whose status is neither Down nor Removed.
   *
   * @param mayHaveDataDir true if the member has the cluster role of the nodes with a data
   *     directory (the storage for replicas), or if no such role is configured
   */
  record ClusterMember(
      Address address, long uid, boolean isUp, boolean isReachable, boolean mayHaveDataDir) {}

  /**
   * The nodes that Cluster Bootstrap has found through Pekko Discovery. Bootstrap stops searching
   * when this node joins a cluster.
   *
   * @param nodes the nodes that have responded to Bootstrap's probes, possibly including this node
   * @param members the members of an existing cluster that these nodes have named as seed nodes
   */
  record Discovered(List<Address> nodes, List<Address> members) {
    static final Discovered NONE = new Discovered(List.of(), List.of());
  }

  /** The kind of downing provider that the application has configured. */
  enum Provider {
    /**
     * The library's own downing provider, which decides by a Raft quorum. {@code include
     * "pekko-raft"} enables it.
     */
    QUORUM,
    /**
     * Any other downing provider. That provider decides which members stay in the cluster, so the
     * placement layer does not form a new cluster, and the library does not down members.
     */
    OTHER
  }

  /**
   * Returns the implementation that uses the cluster extension of the given actor system.
   *
   * @param role the cluster role of the nodes with a data directory, or an empty string to assume
   *     that any node may have a data directory
   */
  static PekkoCluster of(ActorSystem<?> system, String role) {
    return new ClusterAdapter(system, role);
  }

  long selfUid();

  /** Returns this node's {@code pekko.cluster.app-version}, or empty if it is not set. */
  default Optional<String> appVersion() {
    return Optional.empty();
  }

  /**
   * Returns the cluster members in this node's data center, oldest first. The list is empty until
   * this node has joined.
   */
  List<ClusterMember> members();

  /**
   * Returns true if later calls of {@link #members} list all members that this node knows of. When
   * a node joins, Pekko adds the members to the node's view one at a time. For a moment, the view
   * may therefore contain only this node, as if it had formed a cluster of its own.
   */
  default boolean hasCompleteView() {
    return true;
  }

  /** Returns the addresses in the setting {@code pekko.cluster.seed-nodes}. */
  List<Address> seedNodes();

  Provider provider();

  /**
   * Returns the longest time for which a member may keep running after the last renewal of its
   * member lease. A member lease is the time-limited permission to keep running that the library's
   * downing provider requires. The result is empty with any other provider.
   */
  Optional<Duration> leaseTimeout();

  /** Returns {@link DowningSettings#trustRefusedConnections}. */
  boolean trustsRefusedConnections();

  /**
   * Returns true if the placement layer may form a new Pekko Cluster. That requires the library's
   * own downing provider. If Cluster Bootstrap is used, its settings must also allow new clusters
   * and name the library's join decider. If the result is false, forming a cluster is left to the
   * first seed node, Bootstrap or the application, according to Pekko's own rules.
   */
  default boolean mayFound() {
    return provider() != Provider.OTHER;
  }

  /**
   * Returns true if Cluster Bootstrap is on the class path and no seed nodes are configured. Seed
   * nodes disable Bootstrap.
   */
  default boolean usesBootstrap() {
    return false;
  }

  /**
   * Sets whether Cluster Bootstrap may only join an existing cluster, even if its settings would
   * allow it to form a new cluster.
   */
  default void restrictBootstrap(boolean onlyJoins) {}

  default Discovered discovered() {
    return Discovered.NONE;
  }

  /** Returns true if this node is shutting down or has left the cluster. */
  boolean isStopping();

  /**
   * Tries to join a cluster through the given nodes, replacing any attempt in progress. If the list
   * contains only this node's own address, the node forms a new cluster.
   */
  void join(List<Address> nodes);

  /**
   * Shuts this node down gracefully. The shutdown has the same Coordinated Shutdown reason as that
   * of a downed node, so the application's settings for that reason, such as the exit code, also
   * apply here.
   */
  void shutDown();
}
