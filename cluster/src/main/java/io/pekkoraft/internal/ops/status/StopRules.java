package io.pekkoraft.internal.ops.status;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.internal.core.raft.rules.diagnosis.SameProblems;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Replica;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides from the cluster status whether a node can be stopped safely, for example during a
 * rolling update. Once the groups are known, a node may be stopped if both of these conditions
 * hold:
 *
 * <ul>
 *   <li>Each Raft group with a replica on the node has a quorum of healthy replicas on other nodes.
 *   <li>The node has no damaged data, which might prevent it from starting again. If the replicas
 *       of a group hold different data and no majority of them agrees, this condition fails for all
 *       their nodes, because each node may have either the damaged data or the only correct data.
 * </ul>
 */
public final class StopRules {
  private StopRules() {}

  /**
   * Returns a message for the operator that explains why the node must not be stopped now. The
   * result is empty if the node may be stopped, and normally also if it is already down.
   */
  public static Optional<String> whyNotStop(ClusterStatus cluster, String node) {
    if (cluster.groups().isEmpty()
        || cluster.groups().stream().anyMatch(group -> group.replicas().isEmpty())) {
      return Optional.of("Node " + cluster.self() + " does not know the groups yet.");
    }
    var damage =
        Stream.of(Kind.DATA_DAMAGED, Kind.REPLICAS_DIFFER)
            .flatMap(kind -> cluster.problems(kind).stream())
            .filter(it -> it.nodes().contains(node))
            .findFirst();
    damage = damage.or(() -> stateDifference(cluster, node));
    var isDown = downNodes(cluster).anyMatch(node::equals);
    if (damage.isPresent() && !isDown) {
      return damage.map(Problem::description);
    }
    var needing = cluster.groups().stream().filter(group -> needs(group, node)).toList();
    return needing.isEmpty() || isDown
        ? Optional.empty()
        : Optional.of("Without " + node + ", " + describe(cluster, needing));
  }

  /**
   * Returns the reason why a rolling update must not continue yet, or empty if it may continue. The
   * status must have been collected by a node that has just started with a new data directory (the
   * directory in which a node stores its replicas). That node is called "this node" below. See
   * {@link RolloutLatch}.
   *
   * <p>The replicas in this node's former directory may be gone. The update therefore has to wait
   * if a group could lose its quorum when one more node stops. This check ignores a group in three
   * cases:
   *
   * <ul>
   *   <li>The application, and not the library, chooses the nodes of the group. The library does
   *       not replace a missing replica of such a group, so the wait might never end.
   *   <li>This node already has a healthy replica of the group, so any remaining problem of the
   *       group is on another node.
   *   <li>The group is healthy, with at least as many replicas as it is configured to have, even if
   *       that is too few to tolerate the loss of a replica. Waiting would not add a replica.
   * </ul>
   */
  static Optional<String> whyHoldRollout(ClusterStatus cluster) {
    var waiting =
        cluster.groups().stream()
            .filter(group -> group.placed() && group.state() != GroupState.HEALTHY)
            .filter(group -> healthyNodes(group.replicas()).noneMatch(cluster.self()::equals))
            .filter(group ->
                group.replicas().isEmpty()
                    || group.allVoters().anyMatch(replica -> needs(group, replica.node())))
            .toList();
    if (!waiting.isEmpty()) {
      return Optional.of(
          "If one more node stopped, " + describe(cluster, waiting) + remedy(cluster));
    }
    // Also wait while a replica is being moved away from this node. The status names the source of
    // a move by node name, so this includes a move from the data directory that this node had
    // before its restart. The check above is not enough for such a move: during a joint
    // configuration, the group counts as healthy as soon as its new voters are, although a quorum
    // of the old voters is still required.
    var self = Optional.of(cluster.self());
    return cluster.moves().stream()
        .filter(move -> move.from().equals(self))
        .findFirst()
        .map(move -> "A replica of " + move.group() + " is still being replaced.");
  }

  /**
   * Returns the nodes that the status reports as down. The stream is empty while the reporting node
   * has just started, because a node that has not responded yet may still be running.
   */
  private static Stream<String> downNodes(ClusterStatus cluster) {
    return cluster.problems(Kind.NODES_DOWN).stream().flatMap(problem -> problem.nodes().stream());
  }

  /** Until an operator has chosen, any replica of a group may have the only right state. */
  private static Optional<Problem> stateDifference(ClusterStatus cluster, String node) {
    var groupsOfNode =
        cluster.groups().stream()
            .filter(group -> group.allVoters().anyMatch(replica -> replica.node().equals(node)))
            .map(Group::name)
            .toList();
    return cluster.problems(Kind.STATE_DIVERGED).stream()
        .filter(problem -> problem.groups().stream().anyMatch(groupsOfNode::contains))
        .findFirst();
  }

  private static boolean needs(Group group, String node) {
    return group.allVoters().anyMatch(replica -> replica.node().equals(node))
        && group.voterSets().stream().anyMatch(voters -> !hasMajorityWithout(node, voters));
  }

  private static boolean hasMajorityWithout(String node, List<Replica> voters) {
    return 2 * healthyNodes(voters).filter(other -> !other.equals(node)).count() > voters.size();
  }

  private static Stream<String> healthyNodes(List<Replica> voters) {
    return voters.stream().filter(replica -> replica.problem().isEmpty()).map(Replica::node);
  }

  private static String describe(ClusterStatus cluster, List<Group> groups) {
    var problems =
        groups.stream().flatMap(Group::allVoters).flatMap(replica -> replica.problem().stream());
    var causes =
        SameProblems.merge(problems).stream()
            .map(it -> " " + it.description())
            .collect(Collectors.joining());
    var machines =
        cluster.problems(Kind.MACHINE_WAITING).stream()
            .filter(it -> groups.stream().anyMatch(group -> it.groups().contains(group.name())))
            .map(it -> " " + it.description())
            .collect(Collectors.joining());
    return groups.size()
        + " of "
        + cluster.groups().size()
        + " groups would have no quorum."
        + causes
        + machines;
  }

  private static String remedy(ClusterStatus cluster) {
    if (cluster.paused()) {
      return " Moves are paused: run `pekko-raft ctl placement resume`.";
    }
    var replaced = cluster.moves().stream().flatMap(move -> move.from().stream()).toList();
    return downNodes(cluster).allMatch(replaced::contains)
        ? " `pekko-raft ctl placement` shows the progress."
        : " Start the nodes that are down, or, if they are gone permanently, declare them lost with"
            + " `pekko-raft ctl declare-lost`.";
  }
}
