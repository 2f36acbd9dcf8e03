package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The readiness condition that checks whether this node can reach a quorum of the peers of the
 * cluster's Raft groups. Having a known leader is not sufficient, because a node may still receive
 * the leader's messages although it cannot send any messages itself.
 *
 * <p>In a cluster with event groups, a node meets the condition if it can reach a quorum of every
 * event group. If that were the only way to meet it, however, a single group without a quorum would
 * remove all nodes from the load balancer, and so make the healthy groups unavailable too. A node
 * therefore also meets the condition if it can reach both a quorum of at least one event group, and
 * a majority of all data directories that hold replicas of event groups. In a network partition,
 * the nodes on a side with only a minority of these directories cannot meet the condition in this
 * second way.
 *
 * <p>A data directory is the storage of one node. An event group is a Raft group that stores a
 * share of the event store's entities, and a machine group is a Raft group that runs a state
 * machine of the application. The placement group is the Raft group that records which nodes hold
 * the replicas.
 */
final class QuorumCondition {
  private QuorumCondition() {}

  /**
   * Returns the readiness problem of a node in a cluster with event groups, or empty if the node
   * can reach enough peers.
   *
   * @param groups the peers of each event group. All peers in one data directory have the same id,
   *     so a peer id also identifies a directory
   * @param isReachable tests whether a peer runs on this node or on a node that responds
   */
  static Optional<Problem> problem(
      List<List<PeerId>> groups, Predicate<PeerId> isReachable, Function<PeerId, String> nodeName) {
    var unavailable = groups.stream().filter(peers -> !isMajority(peers, isReachable)).count();
    var dataDirs = groups.stream().flatMap(List::stream).distinct().sorted().toList();
    if (unavailable == 0 || unavailable < groups.size() && isMajority(dataDirs, isReachable)) {
      return Optional.empty();
    }
    var which = unavailable + " of the " + groups.size() + " event groups";
    return unreachable(which, dataDirs, isReachable, nodeName);
  }

  /**
   * Returns the readiness problem of a node in a cluster without event groups, or empty if the node
   * can reach a quorum of the placement group.
   *
   * <p>Machine groups are not checked. While a rolling deployment adds or removes a state machine,
   * only some nodes run it, so its group may have no quorum. That must not stop the deployment.
   */
  static Optional<Problem> problemOfPlacementGroup(
      List<PeerId> voters, Predicate<PeerId> isReachable, Function<PeerId, String> nodeName) {
    return isMajority(voters, isReachable)
        ? Optional.empty()
        : unreachable("the placement group", voters, isReachable, nodeName);
  }

  private static Optional<Problem> unreachable(
      String groups,
      List<PeerId> dataDirs,
      Predicate<PeerId> isReachable,
      Function<PeerId, String> nodeName) {
    return Optional.of(
        Problem.of(
            Problem.Kind.QUORUM_UNREACHABLE,
            "This node can't reach a quorum of "
                + groups
                + ". Check the nodes "
                + dataDirs.stream().filter(isReachable.negate()).map(nodeName).toList()
                + ", and the network."));
  }

  private static boolean isMajority(List<PeerId> peers, Predicate<PeerId> isReachable) {
    return 2 * peers.stream().filter(isReachable).count() > peers.size();
  }
}
