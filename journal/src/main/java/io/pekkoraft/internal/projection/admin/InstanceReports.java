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
 * The reports in which nodes describe the projection instances that they have started. An instance
 * is the part of a projection that has one {@code ProjectionId}.
 *
 * <p>The event store (the library's replicated storage for Pekko Persistence) records the offset of
 * an instance and whether the instance is paused. Only the nodes can observe whether the instance
 * is running or failing. {@link ProjectionMonitor} therefore collects these reports, and derives
 * instance states and {@linkplain Problem problems} from them.
 *
 * @param silentNodes the nodes that have not responded. Any instance may be running on these nodes
 */
record InstanceReports(List<OnNode> instances, List<String> silentNodes) {
  /**
   * The number of consecutive failures at which an instance is reported as a problem. One or two
   * failures are normal, for example while an instance moves to another node. An instance that has
   * failed and will not be restarted is reported regardless of this number.
   */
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
   * Returns these reports without those of runs that are about to stop because a rebuild has
   * finished or was canceled. A <em>run</em> is one execution of an instance's stream and handler.
   *
   * <p>A rebuild fills a view (a projection's tables in the event store) again from the first
   * event. During a rebuild, the view has two <em>builds</em> (sets of offsets and rows), the old
   * and the new, and an instance can have one run for each build. When the rebuild ends, one build
   * is discarded. Until the run for that build notices this, its node keeps sending a report that
   * concerns rows that no longer exist.
   *
   * <p>Such a report is omitted only if the same node also reports the instance for the remaining
   * build. Otherwise, omitting it could hide that the instance is running or failing there.
   *
   * @param buildNumber the number of the only build that still exists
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
   * Returns the state of an instance. All reports in this object must concern that instance.
   *
   * @param isPaused whether the instance is paused, or empty if the stored state of the projection
   *     is not available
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

  /**
   * Returns one problem for each projection that keeps failing. The problems do not quote the
   * failures, which may contain application data, because any HTTP client can read the problems
   * without authorization.
   */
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
    // The text omits the keys, which may be application data, because the status needs no token.
    var keys = reports().map(Report::key).distinct().toList();
    var text =
        "Projection "
            + name
            + " keeps failing in "
            + (keys.size() == 1 ? "one instance" : keys.size() + " instances")
            + (reports().anyMatch(Report::hasEnded) ? ", and has used up its restarts." : ".");
    return Problem.of(Problem.Kind.PROJECTION_FAILING, text)
        .withNodes(instances.stream().map(OnNode::node).distinct().sorted().toList())
        .withAdvice("`pekko-raft ctl projections " + name + "` shows the failure.");
  }
}
