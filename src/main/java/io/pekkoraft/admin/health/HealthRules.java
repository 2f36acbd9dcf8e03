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

/**
 * The rules by which {@link Health} selects the problems that fail a health check. The problems
 * come from the node itself and from its peers (the Raft group members that run on the node).
 */
final class HealthRules {
  private static final Problem JUST_STARTED =
      Problem.of(
          Kind.JUST_STARTED,
          "This node has just started, and is waiting for the other nodes to respond.");

  private HealthRules() {}

  /**
   * Returns the problem with which a peer keeps its node from being ready, or empty if there is no
   * such problem. Only the peer's first problem that fails the readiness check counts, because
   * later problems may be its effects. For example, a peer that has lost data may also have no
   * leader. Lost data fails only the readiness check, but a missing leader also fails the startup
   * check. Reporting the missing leader could therefore make Kubernetes restart the node, which
   * would not help that peer.
   *
   * @param reachesQuorum tests whether the node can reach a quorum of the peer's group. If it
   *     cannot, a missing leader is reported as {@code QUORUM_UNREACHABLE}
   */
  static Optional<Problem> cause(Explanation peer, Predicate<RaftStatus> reachesQuorum) {
    // A leader also reports problems of its followers, which do not concern the leader's node.
    var first =
        peer.problems().stream()
            .filter(
                it -> it.fails(Check.READY) && it.peer().orElse(peer.peer()).equals(peer.peer()))
            .findFirst();
    if (first.filter(it -> it.kind() == Kind.NO_LEADER).isPresent()
        && peer.status().filter(reachesQuorum).isEmpty()) {
      var text = "knows no leader: no quorum of the group can be reached";
      return Optional.of(
          Problem.of(Kind.QUORUM_UNREACHABLE, text).ofPeer(peer.group(), peer.peer()));
    }
    return first;
  }

  /**
   * Builds a report from the problems that fail {@code check}, merging duplicates.
   *
   * @param hasJustStarted true if the other nodes have had too little time to respond to this node.
   *     An unreachable quorum is then reported as {@code JUST_STARTED}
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
