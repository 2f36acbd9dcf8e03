package io.pekkoraft.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.common.values.RaftStatusValue;
import io.pekkoraft.internal.group.LocalPeerStatus;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HealthReportTest {
  private static LocalPeerStatus.PeerReport unresponsivePeer() {
    return new LocalPeerStatus.PeerReport(
        "kv", PeerId.of("p1"), Optional.empty(), Optional.empty(), false);
  }

  private static LocalPeerStatus.PeerReport peer(
      Role role, String leader, Set<PeerId> members, boolean incarnationMismatch) {
    var id = PeerId.of("p1");
    return new LocalPeerStatus.PeerReport(
        "kv",
        id,
        Optional.of(
            RaftStatusValue.recovering(id, "kv")
                .withRole(role)
                .withLeader(Optional.ofNullable(leader).map(PeerId::of))
                .withLastApplied(LogIndex.of(1))
                .withConfiguration(
                    new VersionedConfiguration(LogIndex.of(1), Configuration.of(members)))
                .withIncarnationMismatch(incarnationMismatch)),
        Optional.empty(),
        true);
  }

  private static LocalPeerStatus.PeerReport followerOf(String leader) {
    return peer(Role.FOLLOWER, leader, PeerId.setOf("p1", "p2", "p3"), false);
  }

  private static List<String> readinessProblems(LocalPeerStatus.PeerReport... peers) {
    var report = HealthReport.ofReadiness(List.of(peers), List.of());
    assertThat(report.isHealthy()).isEqualTo(report.problems().isEmpty());
    return report.problems();
  }

  @Test
  @DisplayName(
      "a node is ready only if each peer answers, has recovered, is a member, has no incarnation"
          + " mismatch and knows its leader")
  void ready() {
    assertThat(readinessProblems(followerOf("p2"), followerOf("p1"))).isEmpty();
    assertThat(readinessProblems(followerOf("p2"), followerOf(null)))
        .containsExactly("kv/p1 knows no leader.");
    assertThat(readinessProblems(peer(Role.RECOVERING, "p2", PeerId.setOf("p1"), false)))
        .containsExactly("kv/p1 is reading its journal.");
    assertThat(readinessProblems(unresponsivePeer())).containsExactly("kv/p1 does not answer.");
    assertThat(readinessProblems(peer(Role.FOLLOWER, "p2", PeerId.setOf("p2"), false)))
        .containsExactly(
            "kv/p1 does not belong to the group: it was removed or has not been added yet.");
    assertThat(readinessProblems(peer(Role.FOLLOWER, "p2", PeerId.setOf("p1"), true)))
        .containsExactly(
            "kv/p1 has lost its disk or was started with another data directory. Restart it with"
                + " its former data directory, or remove it from the group and add it again.");
  }

  private static LocalPeerStatus.PeerReport withFailure(
      LocalPeerStatus.PeerReport report, String failure) {
    return new LocalPeerStatus.PeerReport(
        report.group(), report.peer(), report.status(), Optional.of(failure), report.hasQuorum());
  }

  private static LocalPeerStatus.PeerReport withoutQuorum(LocalPeerStatus.PeerReport report) {
    return new LocalPeerStatus.PeerReport(
        report.group(), report.peer(), report.status(), report.failure(), /* hasQuorum= */ false);
  }

  private static LocalPeerStatus.PeerReport behind(LocalPeerStatus.PeerReport peerReport) {
    return new LocalPeerStatus.PeerReport(
        peerReport.group(),
        peerReport.peer(),
        peerReport
            .status()
            .map(status -> ((RaftStatusValue) status).withCatchUpTarget(LogIndex.of(900))),
        peerReport.failure(),
        peerReport.hasQuorum());
  }

  @Test
  @DisplayName(
      "a node is not ready while a peer is behind or has failed, and the report names the peer")
  void peerBehindOrFailed() {
    assertThat(readinessProblems(behind(followerOf("p2"))))
        .containsExactly("kv/p1 has not caught up: it has applied entry 1 of 900.");
    var failed = withFailure(unresponsivePeer(), "can't read the state");
    assertThat(readinessProblems(followerOf("p2"), failed))
        .containsExactly("kv/p1 has failed: can't read the state");
    var restarted = withFailure(followerOf("p2"), "can't read the state");
    assertThat(readinessProblems(restarted))
        .as("problems of a peer that has just been restarted after a failure")
        .hasSize(1);
  }

  @Test
  @DisplayName("a node with a failed peer is alive")
  void aliveWithFailedPeer() {
    var failed = withFailure(unresponsivePeer(), "can't read the state");
    assertThat(HealthReport.ofLiveness(List.of(failed)).isHealthy())
        .as("liveness of a node with a failed peer, which a restart would not repair")
        .isTrue();
  }

  @Test
  @DisplayName("the readiness report includes the problems that do not concern a peer")
  void nodeProblem() {
    var entityTypeProblem =
        ReadinessProblem.local("Entity type Order: set pekko-raft.event-store.groups = 16.");
    assertThat(
            HealthReport.ofReadiness(List.of(followerOf("p2")), List.of(entityTypeProblem))
                .problems())
        .containsExactly(entityTypeProblem.description());
  }

  private static boolean isStarted(
      LocalPeerStatus.PeerReport peerReport, ReadinessProblem... nodeProblems) {
    return HealthReport.ofStartup(List.of(peerReport), List.of(nodeProblems)).isHealthy();
  }

  @Test
  @DisplayName(
      "a node counts as started when only other nodes or an operator can solve its problems")
  void started() {
    assertThat(isStarted(followerOf("p2"))).isTrue();
    assertThat(isStarted(behind(followerOf("p2")))).isFalse();
    assertThat(isStarted(followerOf(null))).as("started during an election").isFalse();
    var alone = withoutQuorum(followerOf(null));
    assertThat(isStarted(alone))
        .as(
            "started without a quorum, because the next node may be waiting for this one to"
                + " start")
        .isTrue();
    assertThat(readinessProblems(alone)).singleElement().asString().contains("no quorum");
    assertThat(isStarted(peer(Role.FOLLOWER, "p2", PeerId.setOf("p2"), false))).isTrue();
    assertThat(isStarted(peer(Role.FOLLOWER, "p2", PeerId.setOf("p1"), true))).isTrue();
    assertThat(isStarted(unresponsivePeer())).isFalse();
    assertThat(isStarted(followerOf("p2"), ReadinessProblem.external("3 nodes are needed")))
        .isTrue();
    assertThat(isStarted(followerOf("p2"), ReadinessProblem.local("no peer runs"))).isFalse();
  }

  @Test
  @DisplayName("a node is alive while its peers answer, whatever problems they have")
  void alive() {
    assertThat(HealthReport.ofLiveness(List.of()).isHealthy()).isTrue();
    assertThat(HealthReport.ofLiveness(List.of(followerOf(null))).isHealthy()).isTrue();
    var oneUnresponsive = HealthReport.ofLiveness(List.of(followerOf("p2"), unresponsivePeer()));
    assertThat(oneUnresponsive.isHealthy()).isFalse();
    assertThat(oneUnresponsive.peers()).isEqualTo(2);
    assertThat(oneUnresponsive.problems()).containsExactly("kv/p1 does not answer.");
  }

  @Test
  @DisplayName("a report has at most 20 problems")
  void bounded() {
    var peers =
        IntStream.range(0, 1000)
            .mapToObj(
                group ->
                    new LocalPeerStatus.PeerReport(
                        "g" + group, PeerId.of("p1"), Optional.empty(), Optional.empty(), false))
            .toList();
    var report = HealthReport.ofReadiness(peers, List.of());
    assertThat(report.peers()).isEqualTo(1000);
    assertThat(report.problems()).hasSize(HealthReport.MAX_PROBLEMS);
  }

  private static LocalPeerStatus.PeerReport followerWith(UnaryOperator<RaftStatusValue> change) {
    var report = followerOf("p2");
    return new LocalPeerStatus.PeerReport(
        report.group(),
        report.peer(),
        report.status().map(RaftStatusValue.class::cast).map(change),
        report.failure(),
        true);
  }

  @Test
  @DisplayName("a node is not ready while the disk of a peer is stalled")
  void stalledDisk() {
    assertThat(readinessProblems(followerWith(status -> status.withDiskStalled(true))))
        .singleElement()
        .asString()
        .startsWith("kv/p1 has a stalled disk.");
  }

  @Test
  @DisplayName("a node with a peer that has lost data is started, but not ready")
  void dataLoss() {
    var damaged = followerWith(status -> status.withDataLoss(Optional.of("a snapshot")));
    assertThat(readinessProblems(damaged))
        .containsExactly("kv/p1 has lost data and waits for its repair: a snapshot.");
    assertThat(isStarted(damaged)).isTrue();
  }
}
