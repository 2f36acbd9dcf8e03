package io.pekkoraft.internal.cluster.downing;

import io.pekkoraft.internal.cluster.downing.rules.MemberState;
import io.pekkoraft.internal.cluster.downing.rules.MemberState.Status;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.core.common.pekko.ClusterTask;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.StreamSupport;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;

/** Implements {@link Members} with Pekko's cluster extension. */
final class PekkoMembers implements Members {
  private static final Map<MemberStatus, Status> STATUSES =
      Map.of(
          MemberStatus.joining(), Status.JOINING,
          MemberStatus.weaklyUp(), Status.JOINING,
          MemberStatus.exiting(), Status.EXITING,
          MemberStatus.down(), Status.DOWN);

  private final Cluster cluster;
  private final Optional<Runnable> updateReachability;
  private final Optional<Runnable> leaderActions;

  PekkoMembers(Cluster cluster) {
    this.cluster = cluster;
    this.updateReachability = ClusterTask.UPDATE_REACHABILITY.triggerIn(cluster.system());
    this.leaderActions = ClusterTask.LEADER_ACTIONS.triggerIn(cluster.system());
  }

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
    // Pekko can't compare the ages of members in different data centers.
    return StreamSupport.stream(state.getMembers().spliterator(), false)
        .filter(member -> member.dataCenter().equals(cluster.selfDataCenter()))
        .sorted(Member.ageOrdering())
        .map(
            member ->
                new MemberState(
                    incarnation(member.uniqueAddress()),
                    statusOf(member),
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

  @Override
  public void actOnChanges() {
    var state = cluster.state();
    if (cluster.isTerminated() || state.unreachable().isEmpty() && areAllUpAndAvailable(state)) {
      return;
    }
    updateReachability.ifPresent(Runnable::run);
    // Pekko counts the leader actions that find no convergence, to measure the time until a joining
    // member is weakly up. Further runs in that state would shorten the time.
    if (mayHaveConverged(state) || cluster.selfMember().status().equals(MemberStatus.down())) {
      leaderActions.ifPresent(Runnable::run);
    }
  }

  private boolean areAllUpAndAvailable(CurrentClusterState state) {
    return state
        .members()
        .forall(
            member ->
                member.status().equals(MemberStatus.up())
                    && cluster.failureDetector().isAvailable(member.address()));
  }

  /** Whether all members for which Pekko's leader waits have seen the current state. */
  private boolean mayHaveConverged(CurrentClusterState state) {
    return state
        .members()
        .forall(
            member ->
                statusOf(member) != Status.UP
                    || !member.dataCenter().equals(cluster.selfDataCenter())
                    || state.seenBy().contains(member.address()));
  }

  private static Status statusOf(Member member) {
    return STATUSES.getOrDefault(member.status(), Status.UP);
  }
}
