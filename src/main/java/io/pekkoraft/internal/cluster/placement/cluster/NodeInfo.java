package io.pekkoraft.internal.cluster.placement.cluster;

import java.time.Instant;
import java.util.Optional;

/**
 * What one node knows about the process of another, or about its own.
 *
 * @param address Artery's {@code host:port}; the last known one while the node is down
 * @param membership its place in the Pekko Cluster
 * @param version the release of this library; empty if it is unknown
 * @param appVersion {@code pekko.cluster.app-version}; empty if it is unknown or not set
 * @param downSince since when the observing node has missed it, which is not before the observer's
 *     own start; empty while it answers
 * @param lastEviction the last eviction of its current process or of an earlier one; empty if none
 *     is known. A restart of all nodes does not count as one
 */
public record NodeInfo(
    String address,
    Membership membership,
    Optional<String> version,
    Optional<String> appVersion,
    Optional<Instant> downSince,
    Optional<Eviction> lastEviction) {

  /** A node's place in the Pekko Cluster. */
  public enum Membership {
    MEMBER,
    /** It does not answer, and has not been downed. */
    UNREACHABLE,
    /** It runs, and its application can't serve until it has joined. */
    JOINING,
    /** It is down, and no member. */
    NONE,
    /** The library's downing provider has evicted its last known process. */
    EVICTED,
    /** It is a member of another Pekko Cluster, so shards and singletons may run twice. */
    SECOND_CLUSTER
  }

  /**
   * The removal of a process from the cluster by the library's downing provider.
   *
   * @param time when the eviction was decided
   * @param reason completes the sentence "The node was evicted because"
   */
  public record Eviction(Instant time, String reason) {}
}
