package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchivedStops;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The state of a standby, as {@code pekko-raft backup standby} prints it. The names of the
 * components are those of its JSON.
 *
 * @param abandonment present if the former cluster was opened after the promotion. It says what to
 *     do, because this standby can't be promoted again
 * @param isFrozen whether a promotion has begun. The nodes then apply no further segment
 * @param nodes those that have reported, in the order of their names
 */
public record StandbyStatus(
    boolean isPromoted,
    Optional<String> abandonment,
    boolean isFrozen,
    int expectedNodes,
    List<Node> nodes) {
  private static final String SILENT = "silent";

  /**
   * @param asOf the node has the writes up to this time; empty if it has no complete state
   * @param lagSeconds from {@code asOf} until now. It also grows if the archive stands still
   */
  public record Node(
      String name,
      String zone,
      String state,
      List<Integer> groups,
      Optional<Instant> asOf,
      Optional<Long> lagSeconds,
      Instant reportedAt,
      Optional<String> problem) {

    static Node of(StandbyReport report, Instant now) {
      var asOf = report.data().map(it -> it.cut().time());
      var hasEnded = report.state() == StandbyReport.State.PROMOTED;
      return new Node(
          report.node().name(),
          report.node().zone(),
          hasEnded || report.isRecent(now) ? RecordJson.word(report.state()) : SILENT,
          List.copyOf(report.groups()),
          asOf,
          asOf.map(it -> Math.max(0, Duration.between(it, now).toSeconds())),
          report.time(),
          report.problem());
    }

    private boolean follows() {
      return state.equals(RecordJson.word(StandbyReport.State.FOLLOWING)) && asOf.isPresent();
    }
  }

  /**
   * @param archive is read only after a promotion, and may be lost
   * @throws BackupException if the location has no standby, or can't be read
   */
  public static StandbyStatus read(StandbyCoordination coordination, Archive archive, Instant now) {
    var plan = coordination.requirePlan();
    var decision = coordination.decision();
    return new StandbyStatus(
        decision.isPresent(),
        decision
            .filter(it -> it.standingIn(archive) == ArchivedStops.Standing.VOID)
            .map(it -> coordination.abandonment()),
        coordination.isFrozen(),
        plan.nodes(),
        coordination.reports(plan).stream().map(it -> Node.of(it, now)).toList());
  }

  /** What a monitor should report, as sentences. */
  public List<String> problems(Optional<Duration> maxLag) {
    if (abandonment.isPresent()) {
      return List.of(abandonment.get());
    }
    var problems = new ArrayList<String>();
    if (isFrozen && !isPromoted) {
      problems.add(
          "A promotion has begun, but not ended. Repeat it, or give it up: delete the object"
              + " standby/frozen, and run `pekko-raft ctl open --force` on the former cluster.");
    }
    if (nodes.size() < expectedNodes) {
      problems.add("Only " + nodes.size() + " of " + expectedNodes + " nodes have reported.");
    }
    for (var node : nodes) {
      var lag = node.lagSeconds().orElse(0L);
      if (!node.follows()) {
        problems.add(
            "Node "
                + node.name()
                + " is "
                + node.state()
                + "."
                + node.problem().map(" "::concat).orElse(""));
      } else if (maxLag.filter(max -> lag > max.toSeconds()).isPresent()) {
        problems.add("Node " + node.name() + " is " + lag + " s behind.");
      }
    }
    return problems;
  }
}
