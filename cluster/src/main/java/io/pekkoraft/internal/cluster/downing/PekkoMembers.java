package io.pekkoraft.internal.cluster.downing;

import io.pekkoraft.internal.cluster.downing.rules.MemberState;
import io.pekkoraft.internal.cluster.downing.rules.MemberState.Status;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.StreamSupport;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;

/** Implements {@link ClusterMembers} with Pekko's cluster extension. */
record PekkoMembers(Cluster cluster) implements ClusterMembers {
  private static final Map<MemberStatus, Status> STATUSES =
      Map.of(
          MemberStatus.joining(), Status.JOINING,
          MemberStatus.weaklyUp(), Status.JOINING,
          MemberStatus.exiting(), Status.EXITING,
          MemberStatus.down(), Status.DOWN);

  @Override
  public NodeIncarnation self() {
    return incarnation(cluster.selfUniqueAddress());
  }

  private static NodeIncarnation incarnation(UniqueAddress node) {
    return NodeIncarnation.of(node.address(), node.longUid());
  }

  @Override
  public List<MemberState> states() {
    var state = cluster.state();
    // Consider only the members of this data center, because Pekko cannot compare the ages of
    // members in different data centers.
    return StreamSupport.stream(state.getMembers().spliterator(), false)
        .filter(member -> member.dataCenter().equals(cluster.selfDataCenter()))
        .sorted(Member.ageOrdering())
        .map(member ->
            new MemberState(
                incarnation(member.uniqueAddress()),
                STATUSES.getOrDefault(member.status(), Status.UP),
                !state.getUnreachable().contains(member),
                cluster.failureDetector().isAvailable(member.address())))
        .toList();
  }

  @Override
  public void down(NodeIncarnation member) {
    cluster.down(member.parsedAddress());
  }

  @Override
  public void overrideDetector(Map<NodeIncarnation, Boolean> availability) {
    var byAddress = new HashMap<String, Boolean>();
    availability.forEach((member, isAvailable) -> byAddress.put(member.address(), isAvailable));
    QuorumFailureDetector.override(cluster.system().eventStream(), byAddress);
  }
}
