package io.pekkoraft.internal.ops.status;

import static io.pekkoraft.internal.core.raft.rules.diagnosis.TestPeers.follower;
import static io.pekkoraft.internal.core.raft.rules.diagnosis.TestPeers.voters;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo.Membership;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.raft.rules.diagnosis.TestPeers;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the status of a cluster and its list of problems are derived from the responses of the
 * peers p1 to p3. Each node has the same name as its peer.
 */
class ClusterDiagnosisTest {
  private static final GroupId ID = GroupId.of(1);
  private static final RaftStatusValue LEADER = follower("p1").withRole(Role.LEADER);

  private boolean hasJustStarted;
  private boolean doReplicasDiffer;

  /** The node of a peer without an answer is down. */
  private ClusterStatus status(RaftStatus... answers) {
    var peers = new ArrayList<Explanation>();
    var nodes = new ArrayList<ClusterStatus.Node>();
    for (var id : List.of("p1", "p2", "p3")) {
      var answer = Stream.of(answers).filter(it -> it.id().value().equals(id)).findAny();
      peers.add(
          answer.map(TestPeers::explained).orElse(TestPeers.withoutAnswer(id, Kind.NO_ANSWER)));
      nodes.add(TestClusters.node(id, answer.isEmpty(), Optional.empty()));
    }
    var rules = new GroupRules("kv", ID, peers, PeerId::value);
    var groups = List.of(rules.group(OptionalInt.of(3)));
    var problems =
        ClusterDiagnosis.of(
            nodes,
            groups,
            doReplicasDiffer ? groups : List.of(),
            rules.problems().toList(),
            hasJustStarted);
    return TestClusters.status("p1", nodes, groups, problems);
  }

  private Group group(RaftStatus... answers) {
    return status(answers).groups().get(0);
  }

  private static void assertProblems(ClusterStatus status, Kind... kinds) {
    assertThat(status.problems()).extracting(Problem::kind).containsExactly(kinds);
  }

  @Test
  @DisplayName("three healthy replicas tolerate one failure, and two tolerate none")
  void missingReplica() {
    var complete = status(LEADER, follower("p2"), follower("p3"));
    var incomplete = status(LEADER, follower("p2"));

    assertProblems(complete);
    assertThat(complete.toleratedFailures()).isOne();
    assertProblems(incomplete, Kind.NODES_DOWN, Kind.GROUPS_UNDER_REPLICATED);
    assertThat(incomplete.summary())
        .isEqualTo("1 of 3 nodes is down: p3. 1 of 1 group is under-replicated.");
    assertThat(incomplete.toleratedFailures()).isZero();
  }

  @Test
  @DisplayName("the advice is to add nodes only if the replicas have no place to go")
  void tooFewNodes() {
    var status = status(LEADER, follower("p2"));
    var withoutThird = status.nodes().subList(0, 2);

    assertThat(status.summary()).doesNotContain("Add nodes");
    assertThat(ClusterDiagnosis.of(withoutThird, status.groups(), List.of(), List.of(), false))
        .singleElement()
        .matches(problem -> problem.description().contains("Add nodes"));
  }

  @Test
  @DisplayName("a full disk is reported once, and refuses writes when the quorum needs it")
  void fullDisk() {
    var full = follower("p3").withDiskFull(true).withCatchUpTarget(LogIndex.of(9));

    assertProblems(
        status(LEADER, follower("p2"), full), Kind.NODES_FULL, Kind.GROUPS_UNDER_REPLICATED);
    assertThat(group(LEADER, follower("p2"), full).isProgressing()).isTrue();
    assertThat(status(LEADER, full).problems(Kind.GROUPS_REFUSING_WRITES)).hasSize(1);
    assertThat(group(LEADER, full).isProgressing()).isFalse();
  }

  @Test
  @DisplayName(
      "an error of the leader stops the progress, and is listed after those of the cluster")
  void errorOfLeader() {
    var status = status(LEADER.withDiskStalled(true), follower("p2"), follower("p3"));

    assertProblems(status, Kind.GROUPS_UNDER_REPLICATED, Kind.DISK_STALLED);
    assertThat(status.groups().get(0).isProgressing()).isFalse();
  }

  @Test
  @DisplayName("during a joint configuration, a quorum of the old voters must remain too")
  void jointConfiguration() {
    var joint = Configuration.of(PeerId.setOf("p1")).withOutgoing(PeerId.setOf("p1", "p2", "p3"));
    var leader = LEADER.withConfiguration(VersionedConfiguration.initial(joint));
    var full = follower("p3").withDiskFull(true).withCatchUpTarget(LogIndex.of(9));

    assertThat(StopRules.whyNotStop(status(leader, follower("p2"), follower("p3")), "p2"))
        .isEmpty();
    assertThat(StopRules.whyNotStop(status(leader, follower("p2")), "p2").orElseThrow())
        .contains("would have no quorum", "p3");
    assertThat(group(leader, full).refusesWrites()).isTrue();
  }

  @Test
  @DisplayName("a joint configuration tolerates only the failures that its old voters tolerate")
  void failuresOfJointConfiguration() {
    var joint = voters("p1", "p2", "p3").configuration().withOutgoing(PeerId.setOf("p1", "p2"));
    var leader = LEADER.withConfiguration(VersionedConfiguration.initial(joint));

    assertThat(status(leader, follower("p2"), follower("p3")).toleratedFailures()).isZero();
  }

  @Test
  @DisplayName("a node that has just started calls no node down, so it lets none stop")
  void justStarted() {
    assertThat(StopRules.whyNotStop(status(follower("p1")), "p2")).isEmpty();

    hasJustStarted = true;
    assertProblems(status(follower("p1")), Kind.JUST_STARTED);
    assertThat(StopRules.whyNotStop(status(follower("p1")), "p2")).isPresent();
  }

  @Test
  @DisplayName("the leader of another group with the same name does not lead this one")
  void otherGroup() {
    var status = status(LEADER.withGroupId(GroupId.of(2)), follower("p2"), follower("p3"));

    assertProblems(status, Kind.GROUPS_UNAVAILABLE, Kind.WRONG_GROUP);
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
  @DisplayName("a group is unavailable without a leader, and with a leader that is alone")
  void unavailable() {
    assertThat(List.of(group(), group(follower("p2"), follower("p3")), group(LEADER)))
        .allMatch(group -> group.state() == GroupState.UNAVAILABLE)
        .allMatch(group -> group.replicas().size() == 3);
  }

  @Test
  @DisplayName("a group that was recovered from one replica is under-replicated")
  void recoveredGroup() {
    var alone = group(LEADER.withConfiguration(voters("p1")));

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
      nodes.add(TestClusters.node(name, false, zone));
      var down =
          Optional.of(Problem.of(Kind.NO_ANSWER, "is down")).filter(it -> letter.matches("[A-Z]"));
      replicas.add(new ClusterStatus.Replica(name, name, false, down));
    }
    var group =
        new Group("g", GroupState.HEALTHY, true, replicas.size(), replicas, List.of(), true);
    var status = TestClusters.status("n0", nodes, List.of(group), List.of());

    assertThat(status.toleratedFailures()).isEqualTo(nodeFailures);
    assertThat(status.toleratedZoneFailures()).isEqualTo(Optional.ofNullable(zoneFailures));
  }

  @Test
  @DisplayName("replicas that differ are one problem of all their nodes, which blames none of them")
  void replicasDiffer() {
    doReplicasDiffer = true;
    var status = status(LEADER, follower("p2"), follower("p3"));

    assertProblems(status, Kind.REPLICAS_DIFFER);
    assertThat(status.summary())
        .contains("kv differ", "p1, p2, p3")
        .doesNotContain("damaged", "start");
    assertThat(StopRules.whyNotStop(status, "p2")).isPresent();
    assertThat(status(LEADER, follower("p2")).summary()).contains("start p3.");
  }

  @Test
  @DisplayName(
      "a node that has left in order is missed only for its replicas, and one that has failed"
          + " always")
  void nodeHasLeft() {
    assertThat(StatusCollector.isMissed(false, Optional.of(Membership.NONE))).isFalse();
    assertThat(StatusCollector.isMissed(true, Optional.of(Membership.NONE))).isTrue();
    assertThat(StatusCollector.isMissed(false, Optional.of(Membership.UNREACHABLE))).isTrue();
    assertThat(StatusCollector.isMissed(false, Optional.of(Membership.EVICTED))).isTrue();
  }

  @Test
  @DisplayName("data on a single node is not called replicated, however many peers that node runs")
  void singleNode() {
    var spread = group(LEADER, follower("p2"), follower("p3"));
    for (var peers : List.of(1, 3)) {
      var replicas =
          spread.replicas().stream()
              .limit(peers)
              .map(it -> new ClusterStatus.Replica(it.peer(), "p1", it.leader(), it.problem()))
              .toList();
      var local = new Group("local", spread.state(), false, peers, replicas, List.of(), true);

      assertThat(summaryOf(local))
          .isEqualTo("All groups are available, but each is stored on only one node.");
      assertThat(summaryOf(spread, local))
          .isEqualTo("All groups are available, but some data is stored on only one node.");
    }
    assertThat(summaryOf(spread)).isEqualTo("All groups are available and fully replicated.");
  }

  private static String summaryOf(Group... groups) {
    return TestClusters.status("p1", List.of(), List.of(groups), List.of()).summary();
  }

  @ParameterizedTest
  @CsvSource({"1, 501, true", "1, 500, false", "2, 900, false", "0, 900, false"})
  @DisplayName("more groups are needed when a node's only replica takes more than half of its disk")
  void moreGroupsNeeded(int replicas, long dataBytes, boolean isNeeded) {
    var disk =
        new ClusterStatus.Disk(dataBytes, 0, 1000 - dataBytes, 1000, false, List.of(), List.of());
    assertThat(problemsOf(disk, replicas))
        .isEqualTo(isNeeded ? List.of(Kind.MORE_GROUPS_NEEDED) : List.of());
  }

  @ParameterizedTest
  @CsvSource({"101, 1000, true", "100, 1000, false", "63, 100, false"})
  @DisplayName("retained writes are reported when they exceed a tenth of the free space")
  void retainedWrites(long retainedMib, long freeMib, boolean isReported) {
    var disk =
        new ClusterStatus.Disk(
            0, retainedMib << 20, freeMib << 20, 1L << 40, false, List.of(), List.of());
    assertThat(problemsOf(disk, 1))
        .isEqualTo(isReported ? List.of(Kind.WRITES_RETAINED) : List.of());
  }

  private static List<Kind> problemsOf(ClusterStatus.Disk disk, int replicas) {
    var node =
        new ClusterStatus.Node(
            "n1",
            PlacementStatus.State.UP,
            false,
            Optional.empty(),
            replicas,
            0,
            Optional.empty(),
            Optional.of(disk),
            Optional.empty());
    var replica = List.of(new ClusterStatus.Replica("s1", "n1", true, Optional.empty()));
    var groups =
        Stream.of("raft-placement", "events-0", "events-1")
            .limit(1 + replicas)
            .map(name ->
                new ClusterStatus.Group(
                    name, ClusterStatus.GroupState.HEALTHY, true, 1, replica, List.of(), true))
            .toList();

    return ClusterDiagnosis.of(List.of(node), groups, List.of(), List.of(), false).stream()
        .map(it -> it.kind())
        .toList();
  }
}
