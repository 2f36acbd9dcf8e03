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
 * The status of a standby, as {@code pekko-raft backup standby} prints it. A standby is a set of
 * nodes that continuously restore the archive (the continuous backup) of a cluster, so that they
 * can be promoted to replace that cluster. The archived cluster is called the <em>former
 * cluster</em>, even before a promotion. The component names are also the field names of the
 * command's JSON output.
 *
 * @param abandonment present if the archive shows that the former cluster was reopened for writes
 *     after the promotion. This standby then cannot be promoted again, and the text tells the
 *     operator what to do
 * @param isFrozen true if the nodes have been told not to advance to newer segments (uploads of
 *     writes) of the archive until a promotion has chosen the new cluster's data. The value stays
 *     true after that choice
 * @param nodes the nodes that have reported, sorted by name
 */
public record StandbyStatus(
    boolean isPromoted,
    Optional<String> abandonment,
    boolean isFrozen,
    int expectedNodes,
    List<Node> nodes) {
  private static final String SILENT = "silent";

  /**
   * The status of one node of the standby, according to its latest report.
   *
   * @param asOf the time up to which the node has restored the writes, or empty if the report
   *     describes no data, for example because the restored data is still incomplete
   * @param lagSeconds the number of seconds from {@code asOf} until now. The lag also grows if the
   *     archive itself receives no new segments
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
   * Reads the status from the objects that the standby's nodes and the promotion have stored.
   *
   * @param archive the archive of the former cluster. It is read only after a promotion, to check
   *     whether that cluster has been reopened, and it may be unavailable
   * @throws BackupException if the location of {@code coordination} has no standby or cannot be
   *     read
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

  /**
   * Returns sentences that describe the problems that a monitoring system should report, or an
   * empty list if the standby is healthy.
   *
   * @param maxLag the lag above which a node is reported, or empty to ignore the lag
   */
  public List<String> problems(Optional<Duration> maxLag) {
    if (abandonment.isPresent()) {
      return List.of(abandonment.get());
    }
    var problems = new ArrayList<String>();
    if (isFrozen && !isPromoted) {
      problems.add(
          "A promotion has started, but not completed. Repeat `pekko-raft backup promote`, or"
              + " abandon the promotion: delete the object standby/frozen from the archive (or from"
              + " the --coordination location, if the standby has one), and run"
              + " `pekko-raft ctl open --force` on the former cluster.");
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
