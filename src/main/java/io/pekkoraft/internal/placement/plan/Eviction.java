package io.pekkoraft.internal.placement.plan;

/**
 * The final decision that an incarnation is no longer a member of the Pekko Cluster.
 *
 * @param number counts the evictions of a placement table, from 1
 * @param timeMillis when it was decided, since the epoch; only for operators
 */
public record Eviction(long number, NodeIncarnation node, Reason reason, long timeMillis) {
  /** How many evictions a table keeps; it forgets the oldest. */
  public static final int MAX_KEPT = 64;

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

    /** Completes the sentence "The node was evicted because". */
    public String description() {
      return description;
    }
  }
}
