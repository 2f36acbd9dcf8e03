package io.pekkoraft.internal.admin.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.ClusterStatus;
import io.pekkoraft.admin.ClusterStatus.Group;
import io.pekkoraft.admin.ClusterStatus.GroupState;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.common.values.RaftStatusValue;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupRulesTest {
  private static final Set<PeerId> VOTERS = PeerId.setOf("p1", "p2", "p3");
  private static final RaftStatusValue LEADER = follower("p1").withRole(Role.LEADER);

  private static VersionedConfiguration voters(Set<PeerId> voters) {
    return VersionedConfiguration.initial(Configuration.of(voters));
  }

  private static RaftStatusValue follower(String id) {
    return RaftStatusValue.recovering(PeerId.of(id), "g")
        .withRole(Role.FOLLOWER)
        .withLeader(Optional.of(PeerId.of("p1")))
        .withConfiguration(voters(VOTERS));
  }

  private static Group group(RaftStatus... answers) {
    var byPeer = Arrays.stream(answers).collect(Collectors.toMap(RaftStatus::id, it -> it));
    return GroupRules.group("g", VOTERS, byPeer, OptionalInt.of(3), PeerId::value);
  }

  private static int toleratedFailures(Group group) {
    return status(List.of(), group).toleratedFailures();
  }

  private static ClusterStatus status(List<ClusterStatus.Node> nodes, Group group) {
    return new ClusterStatus(
        Instant.EPOCH,
        "p1",
        nodes,
        List.of(group),
        List.of(),
        false,
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        List.of());
  }

  @Test
  @DisplayName("three healthy replicas tolerate one failure, and two tolerate none")
  void missingReplica() {
    var complete = group(LEADER, follower("p2"), follower("p3"));
    var incomplete = group(LEADER, follower("p2"));

    assertThat(complete.state()).isEqualTo(GroupState.HEALTHY);
    assertThat(toleratedFailures(complete)).isOne();
    assertThat(incomplete.state()).isEqualTo(GroupState.UNDER_REPLICATED);
    assertThat(toleratedFailures(incomplete)).isZero();
  }

  @Test
  @DisplayName("a replica that answers, but lacks data, does not count")
  void replicaWithoutData() {
    var third = follower("p3");
    for (var unhealthy :
        List.of(
            third.withRole(Role.RECOVERING),
            third.withDataLoss(Optional.of("journal")),
            third.withIncarnationMismatch(true),
            third.withDiskStalled(true),
            third.withDiskFull(true),
            third.withLeader(Optional.empty()),
            third.withCatchUpTarget(LogIndex.of(9)))) {
      assertThat(group(LEADER, follower("p2"), unhealthy).state())
          .as("%s", unhealthy)
          .isEqualTo(GroupState.UNDER_REPLICATED);
    }
  }

  @Test
  @DisplayName("a group is unavailable without a leader, and with a quiescent leader that is alone")
  void unavailable() {
    assertThat(List.of(group(), group(follower("p2"), follower("p3")), group(LEADER)))
        .allMatch(group -> group.state() == GroupState.UNAVAILABLE)
        .allMatch(group -> group.replicas().size() == 3);
  }

  @Test
  @DisplayName("a group that was recovered from one replica is under-replicated")
  void recoveredGroup() {
    var alone = group(LEADER.withConfiguration(voters(PeerId.setOf("p1"))));

    assertThat(alone.state()).isEqualTo(GroupState.UNDER_REPLICATED);
  }

  @ParameterizedTest
  @CsvSource({
    "abc, 1, 1",
    "aab, 1, 0",
    "aabb, 1, 0",
    "aabbc, 2, 1",
    "abcde, 2, 2",
    "aabbC, 1, 0",
    "ab-, 1,"
  })
  @DisplayName(
      "the tolerated failures follow from the zones of the replicas (capital: down, dash: no zone)")
  void zones(String zones, int nodeFailures, Integer zoneFailures) {
    var nodes = new ArrayList<ClusterStatus.Node>();
    var replicas = new ArrayList<ClusterStatus.Replica>();
    for (var letter : zones.split("")) {
      var name = "n" + nodes.size();
      var zone = Optional.of(letter).filter(it -> !it.equals("-"));
      nodes.add(
          new ClusterStatus.Node(
              name, PlacementStatus.State.UP, zone, 1, 0, Optional.empty(), Optional.empty()));
      replicas.add(
          new ClusterStatus.Replica(
              name, name, false, Optional.of("down").filter(it -> letter.matches("[A-Z]"))));
    }
    var status = status(nodes, new Group("g", GroupState.HEALTHY, true, replicas.size(), replicas));

    assertThat(status.toleratedFailures()).isEqualTo(nodeFailures);
    assertThat(status.toleratedZoneFailures()).isEqualTo(Optional.ofNullable(zoneFailures));
  }
}
