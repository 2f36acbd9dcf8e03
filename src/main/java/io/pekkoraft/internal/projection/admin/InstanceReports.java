package io.pekkoraft.internal.projection.admin;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.internal.projection.view.LocalInstances.Report;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the nodes say about the instances of projections that they have started, and which states
 * follow from that.
 *
 * @param silentNodes may run any instance
 */
record InstanceReports(List<OnNode> instances, List<String> silentNodes) {
  /** One or two failures are normal, for example while an instance moves to another node. */
  private static final int FAILURES_OF_A_PROBLEM = 3;

  record OnNode(String node, Report report) {
    private List<String> place() {
      return List.of(node, report.name(), report.key());
    }
  }

  static InstanceReports silent(String node) {
    return new InstanceReports(List.of(), List.of(node));
  }

  static InstanceReports union(List<InstanceReports> parts) {
    return new InstanceReports(
        parts.stream().flatMap(it -> it.instances.stream()).toList(),
        parts.stream().flatMap(it -> it.silentNodes.stream()).toList());
  }

  InstanceReports where(Predicate<Report> filter) {
    return new InstanceReports(
        instances.stream().filter(it -> filter.test(it.report())).toList(), silentNodes);
  }

  /**
   * Leaves out the runs that are about to end, because a rebuild has ended. Until such a run
   * notices that, its node reports the instance twice, and one report concerns rows that are gone.
   *
   * @param buildNumber the only one that is live
   */
  InstanceReports withoutReplacedRuns(long buildNumber) {
    var current =
        where(it -> it.buildNumber() == buildNumber).instances.stream()
            .map(OnNode::place)
            .collect(Collectors.toSet());
    return new InstanceReports(
        instances.stream()
            .filter(it -> it.report().buildNumber() == buildNumber || !current.contains(it.place()))
            .toList(),
        silentNodes);
  }

  Stream<Report> reports() {
    return instances.stream().map(OnNode::report);
  }

  /**
   * The state of the instance that all these reports concern.
   *
   * @param isPaused empty if the store has not said so
   */
  State state(Optional<Boolean> isPaused) {
    var live = reports().filter(it -> !it.hasEnded()).toList();
    if (isPaused.orElse(false)) {
      return State.PAUSED;
    } else if (live.stream().anyMatch(it -> it.failuresInARow() > 0)) {
      return State.FAILING;
    } else if (isPaused.isEmpty() || instances.isEmpty() && !silentNodes.isEmpty()) {
      return State.UNKNOWN;
    }
    return live.isEmpty() ? State.STOPPED : State.RUNNING;
  }

  /** One for each projection that keeps failing. Anyone may read them, so they quote no failure. */
  List<Problem> problems() {
    var failing = where(InstanceReports::keepsFailing);
    return failing
        .reports()
        .map(Report::name)
        .distinct()
        .sorted()
        .map(name -> failing.where(it -> it.name().equals(name)).problemOf(name))
        .toList();
  }

  private static boolean keepsFailing(Report report) {
    return report.failuresInARow() >= (report.hasEnded() ? 1 : FAILURES_OF_A_PROBLEM);
  }

  private Problem problemOf(String name) {
    var keys = reports().map(Report::key).distinct().sorted().toList();
    var text =
        "Projection "
            + name
            + " keeps failing in "
            + (keys.size() == 1 ? "instance " + keys.get(0) : keys.size() + " instances")
            + (reports().anyMatch(Report::hasEnded) ? ", and has used up its restarts." : ".");
    return Problem.of(Problem.Kind.PROJECTION_FAILING, text)
        .withNodes(instances.stream().map(OnNode::node).distinct().sorted().toList())
        .withAdvice("`pekko-raft ctl projections " + name + "` shows the failure.");
  }
}
