package io.pekkoraft.admin.health;

import static io.pekkoraft.internal.core.raft.rules.diagnosis.TestPeers.explained;
import static io.pekkoraft.internal.core.raft.rules.diagnosis.TestPeers.voters;
import static io.pekkoraft.internal.core.raft.rules.diagnosis.TestPeers.withoutAnswer;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Check;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.raft.rules.diagnosis.TestPeers;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HealthRulesTest {
  private static final RaftStatusValue FOLLOWER = TestPeers.follower("p2");
  private static final RaftStatusValue LEADERLESS = FOLLOWER.withLeader(Optional.empty());
  private static final RaftStatusValue BEHIND = FOLLOWER.withCatchUpTarget(LogIndex.of(900));

  private boolean reachesQuorum = true;
  private boolean hasJustStarted;

  private HealthReport report(Check check, Explanation peer) {
    var cause = HealthRules.cause(peer, status -> reachesQuorum);
    return HealthRules.report(check, 1, cause.stream(), hasJustStarted);
  }

  private void assertFails(Explanation peer, Kind kind, Check... checks) {
    assertThat(report(Check.READY, peer).problems())
        .extracting(Problem::kind)
        .containsExactly(kind);
    assertThat(Stream.of(Check.values()).filter(check -> !report(check, peer).isHealthy()))
        .containsExactly(checks);
  }

  @Test
  @DisplayName("a peer that has caught up is ready, even with a full disk")
  void ready() {
    assertThat(report(Check.READY, explained(FOLLOWER.withDiskFull(true))).isHealthy()).isTrue();
  }

  @Test
  @DisplayName(
      "a state that differs keeps its own node from being ready, and not that of the leader")
  void stateDiverged() {
    var problem =
        Problem.of(Kind.STATE_DIVERGED, "differs").ofPeer(FOLLOWER.group(), FOLLOWER.id());
    var leader = TestPeers.follower("p1");

    assertFails(
        new Explanation(FOLLOWER.group(), FOLLOWER.id(), Optional.of(LEADERLESS), List.of(problem)),
        Kind.STATE_DIVERGED,
        Check.READY);
    assertThat(
            report(
                    Check.READY,
                    new Explanation(
                        leader.group(), leader.id(), Optional.of(leader), List.of(problem)))
                .isHealthy())
        .isTrue();
  }

  @Test
  @DisplayName("only a peer that does not answer fails the liveness check")
  void alive() {
    assertFails(withoutAnswer("p2", Kind.NO_ANSWER), Kind.NO_ANSWER, Check.values());
  }

  @Test
  @DisplayName("a node has not started while it can solve the problem of a peer itself")
  void ownProblems() {
    Map.of(
            Kind.PEER_FAILED, withoutAnswer("p2", Kind.PEER_FAILED),
            Kind.RECOVERING, explained(FOLLOWER.withRole(RaftStatus.Role.RECOVERING)),
            Kind.NO_LEADER, explained(LEADERLESS),
            Kind.CATCHING_UP, explained(BEHIND))
        .forEach((kind, peer) -> assertFails(peer, kind, Check.READY, Check.STARTED));
  }

  @Test
  @DisplayName("a node has started if only others can solve the cause, whatever follows from it")
  void problemsForOthers() {
    Map.of(
            Kind.GROUP_NOT_JOINED, LEADERLESS.withGroupProblem(Optional.of("waits for p3")),
            Kind.NOT_A_MEMBER, LEADERLESS.withConfiguration(voters("p1")),
            Kind.INCARNATION_MISMATCH, LEADERLESS.withIncarnationMismatch(true),
            Kind.DATA_LOST, LEADERLESS.withDataLoss(Optional.of("a snapshot")),
            Kind.DISK_STALLED, LEADERLESS.withDiskStalled(true),
            Kind.BEHIND_WITH_FULL_DISK, BEHIND.withDiskFull(true))
        .forEach((kind, peer) -> assertFails(explained(peer), kind, Check.READY));
  }

  @Test
  @DisplayName("a node without a quorum has started, and does not blame the others at first")
  void noQuorum() {
    reachesQuorum = false;
    assertFails(explained(LEADERLESS), Kind.QUORUM_UNREACHABLE, Check.READY);

    hasJustStarted = true;
    assertFails(explained(LEADERLESS), Kind.JUST_STARTED, Check.READY);
  }

  @Test
  @DisplayName("a report has at most 20 problems, and lists that of many groups once")
  void bounded() {
    var silent = Problem.of(Kind.NO_ANSWER, "does not answer");
    var numbers = IntStream.range(0, 1000).boxed().toList();
    var alike = numbers.stream().map(number -> silent.ofPeer("g" + number, PeerId.of("p1")));
    var different = numbers.stream().map(number -> Problem.notReady("Number " + number + "."));

    assertThat(
            HealthRules.report(Check.READY, 1000, Stream.concat(alike, different), false)
                .problems())
        .hasSize(HealthReport.MAX_PROBLEMS)
        .first()
        .hasToString("In g0 and 999 other groups, p1 does not answer.");
  }
}
