package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Decides whether a node reaches enough peers to be ready. Knowing a leader is not enough, because
 * a node may receive messages although it can't send any.
 *
 * <p>A node that reaches most data directories stays ready while some groups have no quorum.
 * Otherwise one such group would take all nodes, and so all groups, out of the load balancer.
 */
final class QuorumCondition {
  private QuorumCondition() {}

  /**
   * @param groups the peers of each group. All peers on a data directory have the same id
   * @param isReachable whether a peer runs on this node, or its node answers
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
   * The condition for a cluster without event groups. A machine group does not count, because it
   * also lacks a quorum while a release adds or removes its machine.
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
