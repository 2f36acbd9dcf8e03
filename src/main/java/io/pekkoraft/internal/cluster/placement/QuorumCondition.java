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
    return Optional.of(
        Problem.of(
            Problem.Kind.QUORUM_UNREACHABLE,
            "This node can't reach a quorum of "
                + unavailable
                + " of the "
                + groups.size()
                + " event groups. Check the nodes "
                + dataDirs.stream().filter(isReachable.negate()).map(nodeName).toList()
                + ", and the network."));
  }

  private static boolean isMajority(List<PeerId> peers, Predicate<PeerId> isReachable) {
    return 2 * peers.stream().filter(isReachable).count() > peers.size();
  }
}
