package io.pekkoraft.internal.cluster.downing;

import io.pekkoraft.internal.cluster.downing.rules.MemberState;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import java.util.List;
import java.util.Map;

/**
 * The operations of Pekko Cluster that the downing provider uses to observe and remove members.
 * {@link PekkoMembers} is the production implementation, and the simulator implements the interface
 * with a model of Pekko Cluster.
 */
public interface ClusterMembers {
  NodeIncarnation self();

  /**
   * Returns the members of the cluster in this node's data center, oldest first. The list is empty
   * until this node has joined.
   */
  List<MemberState> states();

  /** Marks a member as down. If the member is this node, the node shuts down. */
  void down(NodeIncarnation member);

  /**
   * Overrides the verdict of Pekko's failure detector on whether the given members are available.
   * The map replaces any earlier overrides, so Pekko's detector decides for all other members.
   */
  void overrideDetector(Map<NodeIncarnation, Boolean> availability);
}
