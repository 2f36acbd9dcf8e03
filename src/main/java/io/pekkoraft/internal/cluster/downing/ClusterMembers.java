package io.pekkoraft.internal.cluster.downing;

import io.pekkoraft.internal.cluster.downing.rules.MemberState;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import java.util.List;
import java.util.Map;

/** The part of Pekko Cluster that the downing uses. The simulator has a model of it. */
public interface ClusterMembers {
  NodeIncarnation self();

  /** The members, the oldest first; empty until this node has joined. */
  List<MemberState> states();

  /** Downs a member. If it is this node, the node shuts down. */
  void down(NodeIncarnation member);

  /** Decides in place of Pekko's failure detector whether these members are available. */
  void overrideDetector(Map<NodeIncarnation, Boolean> availability);
}
