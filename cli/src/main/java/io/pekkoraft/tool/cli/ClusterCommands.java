package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Fetches the status of a whole cluster from {@code GET /raft/cluster}, and prints it for {@code
 * ctl status}, {@code ctl watch} and {@code ctl explain}. This class also has the formatting
 * methods for sizes and numbers that other commands use.
 */
final class ClusterCommands {
  static final String PATH = "/raft/cluster";
  private static final int NOT_FOUND = 404;
  private static final int MAX_PEER_PROBLEMS = 20;
  private static final List<String> BYTE_UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");

  private ClusterCommands() {}

  /**
   * Returns the status of the cluster, or empty if the node reports no cluster status or at most
   * one Raft group.
   *
   * <p>This method also prints the warnings in the status, even if there is only one group. It
   * omits the warnings about a single peer and those about the archive (the continuous backup).
   */
  static Optional<ClusterStatus> fetchIfSeveralGroups(CtlCommand ctl, Endpoints endpoints) {
    var response = endpoints.get(PATH, ClusterStatus.class);
    if (response.status() == NOT_FOUND) {
      return Optional.empty();
    }
    var cluster = response.value();
    cluster.problems().stream()
        // Skip the warnings about the archive, because printStatus prints separate lines for the
        // archive.
        .filter(it ->
            it.peer().isEmpty()
                && it.severity() == Problem.Severity.WARNING
                && it.kind() != Kind.ARCHIVE)
        .forEach(warning -> ctl.warn("Warning: " + warning.description()));
    return cluster.groups().size() > 1 ? Optional.of(cluster) : Optional.empty();
  }

  static void printStatus(CtlCommand ctl, ClusterStatus cluster) {
    ctl.println(cluster.summary());
    printSection(ctl, nodes(cluster.nodes()));
    PlacementCommands.printWhyNoReplica(
        ctl, cluster.nodes(), ClusterStatus.Node::name, ClusterStatus.Node::whyNoReplica);
    if (cluster.nodes().stream().anyMatch(node -> node.info().isPresent())) {
      printSection(ctl, members(cluster));
    }
    var ofPeers =
        problemsOfPeers(cluster).filter(it -> it.severity() != Problem.Severity.NOTICE).toList();
    if (!ofPeers.isEmpty() || !stuckGroups(cluster).isEmpty()) {
      ctl.println("");
      ofPeers.stream().limit(MAX_PEER_PROBLEMS).forEach(it -> ctl.println(it.description()));
      if (ofPeers.size() > MAX_PEER_PROBLEMS) {
        ctl.println("`ctl explain` lists the others.");
      }
      ctl.println(progress(cluster));
    }
    if (!cluster.moves().isEmpty()) {
      printSection(ctl, PlacementCommands.moves(cluster.moves()));
    }
    if (!cluster.traffic().isEmpty()) {
      printSection(ctl, traffic(cluster.traffic()));
    }
    ctl.println("");
    if (cluster.paused()) {
      ctl.println(
          "Moves of replicas between nodes are paused. Resume them with `ctl placement resume`.");
    }
    ctl.println(
        "Nodes that may fail: "
            + cluster.toleratedFailures()
            + "."
            + cluster
                .toleratedZoneFailures()
                .map(zones -> " Zones that may fail: " + zones + ".")
                .orElse(""));
    ctl.println(
        "Last backup: " + cluster.lastBackup().map(ClusterCommands::backup).orElse("none") + ".");
    cluster
        .archive()
        .map(ArchiveCommands::describe)
        .ifPresent(lines -> lines.forEach(ctl::println));
  }

  /**
   * Prints the cluster's summary and the problems of its peers for {@code ctl explain}, and returns
   * the exit code. The command fails if a group makes no progress, or if the status reports one of
   * several serious problems, such as damaged data.
   */
  static int explain(CtlCommand ctl, ClusterStatus cluster) {
    record Report(String summary, List<Problem> problems, boolean progressing) {}
    var isProgressing = stuckGroups(cluster).isEmpty();
    ctl.show(
        new Report(cluster.summary(), cluster.problems(), isProgressing),
        () -> {
          ctl.println(cluster.summary());
          problemsOfPeers(cluster).forEach(it -> ctl.println(it.description()));
          ctl.println(progress(cluster));
        });
    return isProgressing
            && cluster.problems(Kind.DATA_DAMAGED).isEmpty()
            && cluster.problems(Kind.REPLICAS_DIFFER).isEmpty()
            && cluster.problems(Kind.CLUSTER_SPLIT).isEmpty()
            && cluster.problems(Kind.ARCHIVE_REFUSED).isEmpty()
        ? ExitCode.OK
        : ExitCode.FAILED;
  }

  private static Stream<Problem> problemsOfPeers(ClusterStatus cluster) {
    return cluster.problems().stream().filter(problem -> problem.peer().isPresent());
  }

  private static List<String> stuckGroups(ClusterStatus cluster) {
    return cluster.groups().stream()
        .filter(group -> !group.isProgressing())
        .map(Group::name)
        .toList();
  }

  private static String progress(ClusterStatus cluster) {
    if (!cluster.problems(Kind.JUST_STARTED).isEmpty()) {
      return "Ask again in a few seconds, or ask another node.";
    }
    var stuck = stuckGroups(cluster);
    return stuck.isEmpty()
        ? "All " + cluster.groups().size() + " groups make progress."
        : "No progress in " + PrintableText.groups(stuck) + ".";
  }

  private static void printSection(CtlCommand ctl, TextTable table) {
    ctl.println("");
    table.print(ctl.out());
  }

  private static TextTable nodes(List<ClusterStatus.Node> nodes) {
    var table = new TextTable("NODE", "STATE", "ZONE", "REPLICAS", "LEADERS", "DATA", "FREE");
    for (var node : nodes) {
      table.styledRow(
          node.down() ? "red" : "",
          node.name(),
          AdminJson.word(node.state()),
          node.zone(),
          node.replicas(),
          node.leaders(),
          node.disk().map(disk -> bytes(disk.dataBytes())),
          node.disk().map(disk -> bytes(disk.freeBytes())));
    }
    return table;
  }

  private static TextTable members(ClusterStatus cluster) {
    var table =
        new TextTable(
            "NODE", "MEMBERSHIP", "ADDRESS", "APP", "LIBRARY", "DOWN FOR", "LAST EVICTION");
    for (var node : cluster.nodes()) {
      node.info()
          .ifPresent(info ->
              table.row(
                  node.name(),
                  AdminJson.word(info.membership()),
                  info.address(),
                  info.appVersion(),
                  info.version(),
                  info.downSince().map(since -> elapsed(since, cluster.time())),
                  info.lastEviction()
                      .map(it -> elapsed(it.time(), cluster.time()) + " ago: " + it.reason())));
    }
    return table;
  }

  private static String elapsed(Instant from, Instant to) {
    var time = Duration.between(from, to);
    if (time.toMinutes() < 1) {
      return Math.max(0, time.toSeconds()) + " s";
    }
    return time.toHours() < 1 ? time.toMinutes() + " min" : time.toHours() + " h";
  }

  private static TextTable traffic(List<ClusterStatus.Traffic> traffic) {
    var table = new TextTable("TYPE", "PER SECOND", "FAILED", "P50 MS", "P99 MS");
    for (var type : traffic) {
      table.row(
          type.type(),
          decimal(type.perSecond()),
          decimal(type.failuresPerSecond()),
          type.median().map(latency -> decimal(latency.toNanos() / 1e6)),
          type.p99().map(latency -> decimal(latency.toNanos() / 1e6)));
    }
    return table;
  }

  private static String backup(BackupInfo backup) {
    return backup.time() + ", " + bytes(backup.bytes()) + ", " + backup.location();
  }

  static String decimal(double number) {
    return String.format(Locale.ROOT, "%.1f", number);
  }

  /** Formats a number of bytes with a binary unit, as in {@code 1.5 MiB}. */
  static String bytes(long count) {
    double value = count;
    var unit = 0;
    for (; value >= 1024 && unit < BYTE_UNITS.size() - 1; unit++) {
      value /= 1024;
    }
    return String.format(
        Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", value, BYTE_UNITS.get(unit));
  }
}
