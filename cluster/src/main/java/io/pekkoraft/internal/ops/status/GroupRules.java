package io.pekkoraft.internal.ops.status;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Check;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Replica;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Derives the state of one Raft group (healthy, under-replicated or unavailable) for the cluster
 * status. The input is one {@link Explanation} for each peer that {@link StatusCollector} has
 * queried. An explanation contains the Raft status of the peer, if the peer responded, and the
 * problems that were found.
 */
final class GroupRules {
  private final String name;
  private final Map<PeerId, Explanation> peers = new LinkedHashMap<>();
  private final Map<PeerId, RaftStatus> answers = new HashMap<>();
  private final Optional<RaftStatus> leader;
  private final Function<PeerId, String> nodeOf;

  /**
   * Creates the rules for one group from the responses of its peers.
   *
   * @param id the id that the group has on this node, or {@code GroupId.NONE} if that id is not
   *     known, for example because the group has no peer here. A peer that reports a different id
   *     belongs to another group with the same name
   * @param asked the explanations for all peers that were queried. If no peer has responded that it
   *     is the leader, a voter or a learner of the group, the group's configuration is unknown. All
   *     queried peers are then assumed to be voters
   * @param nodeOf returns the name of the node on which a peer runs
   */
  GroupRules(String name, GroupId id, List<Explanation> asked, Function<PeerId, String> nodeOf) {
    this.name = name;
    this.nodeOf = nodeOf;
    asked.forEach(it -> peers.put(it.peer(), isOfOtherGroup(it, id) ? ofOtherGroup(it) : it));
    peers.forEach((peer, it) -> it.status().ifPresent(status -> answers.put(peer, status)));
    this.leader = GroupPeers.leaderAmong(answers.values());
  }

  private static boolean isOfOtherGroup(Explanation peer, GroupId id) {
    var its = peer.status().map(RaftStatus::groupId).orElse(GroupId.NONE);
    return !id.equals(GroupId.NONE) && !its.equals(GroupId.NONE) && !its.equals(id);
  }

  /**
   * Returns the explanation to use for a peer that belongs to another group with the same name. The
   * Raft status of the peer is discarded, because its role, term and configuration do not apply to
   * this group.
   */
  private Explanation ofOtherGroup(Explanation peer) {
    var problems =
        new ArrayList<>(
            List.of(Problem.of(Kind.WRONG_GROUP, "belongs to another group with this name")));
    peer.problems().stream()
        .filter(it -> it.kind() == Kind.GROUP_NOT_JOINED)
        .forEach(problems::add);
    return new Explanation(name, peer.peer(), Optional.empty(), problems);
  }

  /**
   * Returns the state of the group and of its replicas.
   *
   * @param placedReplicas the number of replicas that the library normally maintains for a group,
   *     or empty if the library does not place this group on nodes
   */
  Group group(OptionalInt placedReplicas) {
    var configuration =
        leader
            .or(() ->
                answers.values().stream()
                    .filter(RaftStatus::isMember)
                    .max(Comparator.comparing(status -> status.configuration().version())))
            .map(status -> status.configuration().configuration());
    var voters = configuration.<Set<PeerId>>map(Configuration::voters).orElse(peers.keySet());
    // Count the leader as serving only if a quorum has responded, because a leader that has lost
    // its quorum steps down only after an election timeout.
    var serving =
        leader
            .filter(it -> configuration.orElseThrow().isQuorum(answers.keySet()))
            .map(RaftStatus::id);
    var replicas = replicasOf(voters, serving);
    var outgoing = configuration.map(it -> replicasOf(it.outgoing(), serving)).orElse(List.of());
    var wanted = Math.max(voters.size(), placedReplicas.orElse(0));
    var healthy = replicas.stream().filter(replica -> replica.problem().isEmpty()).count();
    var replication = healthy < wanted ? GroupState.UNDER_REPLICATED : GroupState.HEALTHY;
    return new Group(
        name,
        serving.isPresent() ? replication : GroupState.UNAVAILABLE,
        placedReplicas.isPresent(),
        wanted,
        replicas,
        outgoing,
        serving.map(peers::get).filter(Explanation::isProgressing).isPresent());
  }

  private List<Replica> replicasOf(Set<PeerId> voters, Optional<PeerId> serving) {
    return voters.stream()
        .map(peer ->
            new Replica(
                peer.value(),
                nodeOf.apply(peer),
                serving.equals(Optional.of(peer)),
                whyUnhealthy(peer)))
        .toList();
  }

  /** Returns the problems of all peers, each labeled with the node of the affected peer. */
  Stream<Problem> problems() {
    return reported().map(this::withNode);
  }

  /**
   * Returns the problems that each peer reports about itself, and the problems that the current
   * leader reports about its followers. Reports of a deposed leader about followers are ignored,
   * because they are out of date.
   */
  private Stream<Problem> reported() {
    return peers.values().stream()
        .flatMap(peer ->
            peer.problems().stream().filter(it -> isOf(it, peer.peer()) || leads(peer.peer())));
  }

  private boolean leads(PeerId peer) {
    return leader.filter(it -> it.id().equals(peer)).isPresent();
  }

  private Problem withNode(Problem problem) {
    return problem.withNodes(List.of(nodeOf.apply(problem.peer().orElseThrow())));
  }

  private static boolean isOf(Problem problem, PeerId peer) {
    return problem.peer().equals(Optional.of(peer));
  }

  /**
   * Returns the problem that makes a voter unhealthy, or empty if the voter is healthy. A full disk
   * takes precedence over other problems, because {@link Group#refusesWrites} looks for that
   * problem in the result.
   */
  private Optional<Problem> whyUnhealthy(PeerId voter) {
    if (!peers.containsKey(voter)) {
      var unknown = Problem.of(Kind.NO_ANSWER, "does not answer (its address is unknown)");
      return Optional.of(withNode(unknown.ofPeer(name, voter)));
    }
    return reported()
        .filter(it -> isOf(it, voter) && makesUnhealthy(it))
        .min(Comparator.comparing(it -> it.kind() != Kind.DISK_FULL))
        .map(this::withNode);
  }

  /**
   * Returns true if a replica with this problem does not count as an up-to-date copy of the group's
   * data.
   */
  private boolean makesUnhealthy(Problem problem) {
    return switch (problem.kind()) {
      case DISK_FULL, FOLLOWER_NEEDS_SNAPSHOT -> true;
      // Knowing no leader is a problem of this replica only if the group has a leader. During an
      // election, the replica's data is not affected.
      case NO_LEADER -> leader.isPresent();
      default -> problem.fails(Check.READY);
    };
  }
}
