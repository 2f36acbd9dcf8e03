package io.pekkoraft.admin.health;

import io.pekkoraft.admin.Diagnostic;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.group.LocalPeerStatus;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of a health check.
 *
 * @param isHealthy whether the check found no problems
 * @param peers the number of checked peers
 * @param problems a description of each problem, with the name of the peer or entity type if it
 *     concerns one; at most {@link #MAX_PROBLEMS}
 */
public record HealthReport(boolean isHealthy, int peers, List<String> problems) {
  /** The maximum number of problems in a report. */
  public static final int MAX_PROBLEMS = 20;

  public HealthReport {
    problems = List.copyOf(problems);
  }

  /**
   * The report of the readiness check. It is healthy if each peer that should run here is running,
   * has caught up, and knows its leader.
   *
   * @param nodeProblems problems that do not concern a peer
   */
  static HealthReport ofReadiness(
      List<LocalPeerStatus.PeerReport> reports, List<ReadinessProblem> nodeProblems) {
    return of(reports, problems(reports, nodeProblems));
  }

  /**
   * The report of the startup check. It is like {@link #ofReadiness}, but ignores problems that
   * only other nodes or an operator can solve.
   */
  static HealthReport ofStartup(
      List<LocalPeerStatus.PeerReport> reports, List<ReadinessProblem> nodeProblems) {
    return of(reports, problems(reports, nodeProblems).filter(problem -> !problem.isExternal()));
  }

  /**
   * The report of the liveness check. It is healthy if each peer answers, except for peers that
   * have failed. Other problems are ignored, because other nodes may cause them and a restart would
   * not help.
   */
  static HealthReport ofLiveness(List<LocalPeerStatus.PeerReport> reports) {
    return of(
        reports,
        reports.stream()
            .filter(report -> report.status().isEmpty() && report.failure().isEmpty())
            .map(report -> ReadinessProblem.local(peerName(report) + " does not answer.")));
  }

  private static HealthReport of(
      List<LocalPeerStatus.PeerReport> reports, Stream<ReadinessProblem> problems) {
    var descriptions =
        problems.map(ReadinessProblem::description).distinct().limit(MAX_PROBLEMS).toList();
    return new HealthReport(descriptions.isEmpty(), reports.size(), descriptions);
  }

  private static Stream<ReadinessProblem> problems(
      List<LocalPeerStatus.PeerReport> reports, List<ReadinessProblem> nodeProblems) {
    return Stream.concat(
        nodeProblems.stream(), reports.stream().flatMap(report -> problem(report).stream()));
  }

  private static Optional<ReadinessProblem> problem(LocalPeerStatus.PeerReport report) {
    if (report.failure().isPresent()) {
      return localProblem(report, "has failed: " + report.failure().get());
    }
    return report
        .status()
        .map(status -> problem(report, status))
        .orElseGet(() -> localProblem(report, "does not answer."));
  }

  private static Optional<ReadinessProblem> problem(
      LocalPeerStatus.PeerReport report, RaftStatus status) {
    if (status.role() == RaftStatus.Role.RECOVERING) {
      return localProblem(report, "is reading its journal.");
    }
    if (status.groupProblem().isPresent()) {
      return externalProblem(report, status.groupProblem().get() + ".");
    }
    if (status.incarnationMismatch()) {
      return externalProblem(
          report,
          "has lost its disk or was started with another data directory. Restart it with its"
              + " former data directory, or remove it from the group and add it again.");
    }
    if (status.dataLoss().isPresent()) {
      return externalProblem(
          report, new Diagnostic.DataLost(status.dataLoss().get()).description() + ".");
    }
    if (!status.isMember()) {
      return externalProblem(
          report, "does not belong to the group: it was removed or has not been added yet.");
    }
    if (status.diskStalled()) {
      return externalProblem(report, "has a stalled disk. Check it for other load and for errors.");
    }
    if (status.leader().isEmpty()) {
      return report.hasQuorum() ? localProblem(report, "knows no leader.") : noQuorum(report);
    }
    if (status.diskFull() && !status.hasCaughtUp()) {
      return Optional.of(
          ReadinessProblem.external(
              "This node has a full disk, so its replicas fall behind. Enlarge the disk."));
    }
    return status.hasCaughtUp()
        ? Optional.empty()
        : localProblem(
            report,
            "has not caught up: it has applied entry "
                + status.lastApplied()
                + " of "
                + status.catchUpTarget()
                + ".");
  }

  static boolean lacksOnlyQuorum(LocalPeerStatus.PeerReport report) {
    return problem(report).equals(noQuorum(report));
  }

  private static Optional<ReadinessProblem> noQuorum(LocalPeerStatus.PeerReport report) {
    return externalProblem(report, "knows no leader: no quorum of the group can be reached.");
  }

  private static Optional<ReadinessProblem> localProblem(
      LocalPeerStatus.PeerReport report, String text) {
    return Optional.of(ReadinessProblem.local(peerName(report) + " " + text));
  }

  private static Optional<ReadinessProblem> externalProblem(
      LocalPeerStatus.PeerReport report, String text) {
    return Optional.of(ReadinessProblem.external(peerName(report) + " " + text));
  }

  private static String peerName(LocalPeerStatus.PeerReport report) {
    return report.group() + "/" + report.peer();
  }
}
