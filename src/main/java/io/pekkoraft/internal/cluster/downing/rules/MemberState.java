package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;

/**
 * A member of the Pekko Cluster, as this node sees it.
 *
 * @param isReachable whether it answers the heartbeats of all members, according to Pekko's gossip
 * @param answers whether it answers the heartbeats of this node
 */
public record MemberState(
    NodeIncarnation node, Status status, boolean isReachable, boolean answers) {
  public enum Status {
    /** Includes weakly up. */
    JOINING,
    /** Includes leaving. */
    UP,
    EXITING,
    DOWN
  }

  long uid() {
    return node.uid();
  }
}
