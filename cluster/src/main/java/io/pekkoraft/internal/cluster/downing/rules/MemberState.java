package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;

/**
 * The state of a member of the Pekko Cluster, as this node sees it. {@link DowningNode} bases its
 * decisions on these states.
 *
 * @param isReachable true unless Pekko Cluster on this node currently lists the member as
 *     unreachable, based on the gossip between the members
 * @param answers true if this node's own failure detector considers the member available, normally
 *     because the member responds to this node's heartbeats
 */
public record MemberState(
    NodeIncarnation node, Status status, boolean isReachable, boolean answers) {
  public enum Status {
    /** The member is joining or weakly up. */
    JOINING,
    /** The member is up, preparing or ready for shutdown, or leaving. */
    UP,
    EXITING,
    DOWN
  }

  long uid() {
    return node.uid();
  }
}
