package io.pekkoraft.internal.admin.status;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.ClusterStatus.Group;
import io.pekkoraft.admin.ClusterStatus.GroupState;
import io.pekkoraft.admin.ClusterStatus.Replica;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.group.GroupPeers;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;

/** Derives the state of a group from the answers of its peers. */
final class GroupRules {
  private GroupRules() {}

  /**
   * @param known the peers that were asked; they count as the voters if no member answers
   * @param answers the status of each peer that has answered
   * @param placedReplicas the number of replicas that the placement keeps; empty for other groups
   */
  static Group group(
      String name,
      Collection<PeerId> known,
      Map<PeerId, RaftStatus> answers,
      OptionalInt placedReplicas,
      Function<PeerId, String> nodeOf) {
    var leader = GroupPeers.leaderAmong(answers.values());
    var configuration =
        leader
            .or(
                () ->
                    answers.values().stream()
                        .filter(RaftStatus::isMember)
                        .max(Comparator.comparing(status -> status.configuration().version())))
            .map(status -> status.configuration().configuration());
    var voters = configuration.<Collection<PeerId>>map(it -> it.voters()).orElse(known);
    // A quiescent leader does not notice that it has lost its quorum.
    var serving = leader.filter(it -> configuration.orElseThrow().isQuorum(answers.keySet()));
    var replicas =
        voters.stream()
            .map(
                peer ->
                    new Replica(
                        peer.value(),
                        nodeOf.apply(peer),
                        serving.filter(it -> it.id().equals(peer)).isPresent(),
                        problem(Optional.ofNullable(answers.get(peer)), leader)))
            .toList();
    var wanted = Math.max(voters.size(), placedReplicas.orElse(0));
    var healthy = replicas.stream().filter(replica -> replica.problem().isEmpty()).count();
    var replication = healthy < wanted ? GroupState.UNDER_REPLICATED : GroupState.HEALTHY;
    return new Group(
        name,
        serving.isPresent() ? replication : GroupState.UNAVAILABLE,
        placedReplicas.isPresent(),
        wanted,
        replicas);
  }

  private static Optional<String> problem(
      Optional<RaftStatus> answer, Optional<RaftStatus> leader) {
    if (answer.isEmpty()) {
      return Optional.of("does not answer");
    }
    var peer = answer.get();
    if (peer.role() == Role.RECOVERING) {
      return Optional.of("is reading its journal");
    }
    if (peer.incarnationMismatch() || peer.dataLoss().isPresent()) {
      return Optional.of("has lost data");
    }
    if (peer.diskFull()) {
      return Optional.of(Replica.DISK_FULL);
    }
    if (peer.diskStalled()) {
      return Optional.of("has a stalled disk");
    }
    var needsSnapshot =
        leader
            .map(it -> it.followers().get(peer.id()))
            .filter(progress -> progress.state() == FollowerStatus.State.SNAPSHOT)
            .isPresent();
    if (needsSnapshot || peer.role() == Role.JOINING || !peer.hasCaughtUp()) {
      return Optional.of("is catching up");
    }
    return leader.isPresent() && peer.leader().isEmpty()
        ? Optional.of("knows no leader")
        : Optional.empty();
  }
}
