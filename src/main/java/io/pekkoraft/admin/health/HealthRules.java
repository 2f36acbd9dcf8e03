package io.pekkoraft.admin.health;

import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Check;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.rules.diagnosis.SameProblems;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Selects the problems that fail a health check. */
final class HealthRules {
  private static final Problem JUST_STARTED =
      Problem.of(
          Kind.JUST_STARTED,
          "This node has just started, and waits for the answers of the others.");

  private HealthRules() {}

  /**
   * Why a peer keeps its node from being ready. Only the first cause counts: a peer that has lost
   * data may also lack a leader, and a restart would not help it.
   *
   * @param reachesQuorum whether the node reaches a quorum of the peer's group
   */
  static Optional<Problem> cause(Explanation peer, Predicate<RaftStatus> reachesQuorum) {
    var first = peer.problems().stream().filter(it -> it.fails(Check.READY)).findFirst();
    if (first.filter(it -> it.kind() == Kind.NO_LEADER).isPresent()
        && peer.status().filter(reachesQuorum).isEmpty()) {
      var text = "knows no leader: no quorum of the group can be reached";
      return Optional.of(
          Problem.of(Kind.QUORUM_UNREACHABLE, text).ofPeer(peer.group(), peer.peer()));
    }
    return first;
  }

  /**
   * @param hasJustStarted whether the other nodes have had too little time to answer this one
   */
  static HealthReport report(
      Check check, int peers, Stream<Problem> problems, boolean hasJustStarted) {
    var failing =
        problems
            .map(it -> hasJustStarted && it.kind() == Kind.QUORUM_UNREACHABLE ? JUST_STARTED : it)
            .filter(it -> it.fails(check));
    return HealthReport.of(peers, SameProblems.merge(failing));
  }
}
