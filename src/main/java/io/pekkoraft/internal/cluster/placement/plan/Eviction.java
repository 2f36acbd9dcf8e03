package io.pekkoraft.internal.cluster.placement.plan;

import com.fasterxml.jackson.annotation.JsonInclude;

/**
 * The final decision that an incarnation is no longer a member of the Pekko Cluster.
 *
 * @param number counts the evictions of a placement table, from 1
 * @param timeMillis when it was decided, since the epoch; only for operators
 * @param replacements how many evictions up to this one are {@linkplain Reason#isReplacement
 *     replacements}
 */
public record Eviction(
    long number,
    NodeIncarnation node,
    Reason reason,
    long timeMillis,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) long replacements) {
  /** How many evictions a table keeps; it forgets the oldest. */
  public static final int MAX_KEPT = 64;

  /** A proposal. The table counts the replacements when it accepts it. */
  public Eviction(long number, NodeIncarnation node, Reason reason, long timeMillis) {
    this(number, node, reason, timeMillis, 0);
  }

  public enum Reason {
    CLUSTER_REPLACED("no member of its Pekko Cluster was reachable, so a new one replaces it"),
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
     * Whether the eviction is only a precaution. Each start of all nodes evicts the former members,
     * in case one of them still runs. That is no sign of a failure.
     */
    public boolean isReplacement() {
      return this == CLUSTER_REPLACED;
    }

    /** Completes the sentence "The node was evicted because". */
    public String description() {
      return description;
    }
  }
}
