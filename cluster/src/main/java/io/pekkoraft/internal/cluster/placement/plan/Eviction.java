package io.pekkoraft.internal.cluster.placement.plan;

import com.fasterxml.jackson.annotation.JsonInclude;

/**
 * The final decision that one run of a node (a {@link NodeIncarnation}) is no longer a member of
 * the Pekko Cluster. An eviction is stored in the {@link PlacementTable}, which a Raft group
 * replicates, so the two sides of a network partition cannot make conflicting decisions.
 *
 * @param number the sequence number of this eviction in its placement table, starting at 1
 * @param timeMillis when the eviction was decided, in milliseconds since 1970. The time is only
 *     information for operators
 * @param replacements how many of the evictions so far, including this eviction, were only
 *     precautions because a new Pekko Cluster replaced the former one (see {@link
 *     Reason#isReplacement}). The other evictions count as signs of a failure
 */
public record Eviction(
    long number,
    NodeIncarnation node,
    Reason reason,
    long timeMillis,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) long replacements) {
  /**
   * The maximum number of evictions that the placement table keeps. When the limit is exceeded, the
   * oldest eviction is removed.
   */
  public static final int MAX_KEPT = 64;

  /**
   * Creates a proposed eviction, with {@code replacements} set to 0. The placement table computes
   * the real count when it accepts the proposal.
   */
  public Eviction(long number, NodeIncarnation node, Reason reason, long timeMillis) {
    this(number, node, reason, timeMillis, 0);
  }

  public enum Reason {
    CLUSTER_REPLACED(
        "no member of its Pekko Cluster was reachable, so a new Pekko Cluster replaces that"
            + " cluster"),
    SECOND_CLUSTER("it was in a second Pekko Cluster"),
    PROCESS_ENDED("its process has ended"),
    LEASE_EXPIRED("it has not renewed its lease"),
    DOWNED("Pekko Cluster has marked it as down"),
    LINK_CUT("it and another member could not reach each other");

    private final String description;

    Reason(String description) {
      this.description = description;
    }

    /**
     * Returns true if the node was evicted only as a precaution, because a new Pekko Cluster
     * replaces the node's cluster. For example, the nodes form a new Pekko Cluster after all of
     * them have restarted. The members of the former cluster are then evicted in case one of them
     * is still running, so such an eviction does not indicate a failure.
     */
    public boolean isReplacement() {
      return this == CLUSTER_REPLACED;
    }

    /**
     * Returns the reason as a clause that completes the sentence "The node was evicted because".
     */
    public String description() {
      return description;
    }
  }
}
