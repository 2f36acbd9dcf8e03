package io.pekkoraft.internal.cluster.placement.cluster;

import java.time.Instant;
import java.util.Optional;

/**
 * The state of one node as the reporting node observes it, for the cluster status. The described
 * node may be the reporting node itself.
 *
 * @param address the node's Artery address as {@code host:port}. While the node is unreachable,
 *     this is its last known address
 * @param membership the node's membership state in the Pekko Cluster
 * @param version the release of this library that the node runs, or empty if it is unknown
 * @param appVersion the node's {@code pekko.cluster.app-version}, or empty if it is unknown or not
 *     set
 * @param downSince the time since which the node has been unreachable from the reporting node, or
 *     empty while it is reachable. The time is never earlier than the start of the reporting node
 * @param lastEviction the last {@link Eviction} of the node's current process or of an earlier
 *     process, or empty if no eviction is known. A restart of all nodes evicts former members as a
 *     precaution, in case their processes are still running. Normally these processes have stopped
 *     and nothing has failed, so such an eviction is included only if the evicted process was seen
 *     running afterward
 */
public record NodeInfo(
    String address,
    Membership membership,
    Optional<String> version,
    Optional<String> appVersion,
    Optional<Instant> downSince,
    Optional<Eviction> lastEviction) {

  /** The membership state of a node in the Pekko Cluster. */
  public enum Membership {
    MEMBER,
    /** The node is a member that does not respond, and it has not been downed. */
    UNREACHABLE,
    /**
     * The node is running, but has not joined the cluster yet. Its application cannot serve
     * requests until it has joined.
     */
    JOINING,
    /** The node is unreachable and is not known to be a member of the cluster. */
    NONE,
    /** The node's last known process has been evicted (ordered to leave the cluster). */
    EVICTED,
    /**
     * The node is a member of a Pekko Cluster other than the main one (see {@link
     * ClusterRules#mainCluster}), so shards and singletons may be running twice.
     */
    SECOND_CLUSTER
  }

  /**
   * The library's decision that a node's process must leave the Pekko Cluster, for example because
   * the process has failed or is in a second cluster.
   *
   * @param time when the eviction was decided
   * @param reason a clause that completes the sentence "The node was evicted because"
   */
  public record Eviction(Instant time, String reason) {}
}
