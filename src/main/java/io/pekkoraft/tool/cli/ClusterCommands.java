package io.pekkoraft.tool.cli;

import io.pekkoraft.backup.BackupInfo;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.api.GroupApi.GroupExplanation;
import io.pekkoraft.status.ClusterStatus;
import io.pekkoraft.status.ClusterStatus.Group;
import io.pekkoraft.status.ClusterStatus.GroupState;
import io.pekkoraft.status.ClusterStatus.Replica;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/** Prints what concerns all groups of a cluster, from {@code GET /raft/cluster}. */
final class ClusterCommands {
  private static final String PATH = "/raft/cluster";
  private static final int NOT_FOUND = 404;
  private static final int MAX_GROUPS_AT_RISK = 20;
  private static final int MAX_NAMED_GROUPS = 3;
  private static final List<String> BYTE_UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");

  private ClusterCommands() {}

  /**
   * The status of the cluster; empty if the endpoint serves only one group. Prints its warnings in
   * both cases.
   */
  static Optional<ClusterStatus> fetchIfSeveralGroups(CtlCommand ctl, Endpoints endpoints) {
    var response = endpoints.get(PATH, ClusterStatus.class);
    if (response.status() == NOT_FOUND) {
      return Optional.empty();
    }
    var cluster = response.value();
    cluster.warnings().forEach(warning -> ctl.warn("Warning: " + warning));
    return cluster.groups().size() > 1 ? Optional.of(cluster) : Optional.empty();
  }

  static void printStatus(CtlCommand ctl, ClusterStatus cluster) {
    ctl.println(cluster.summary());
    printSection(ctl, nodes(cluster.nodes()));
    if (cluster.nodes().stream().anyMatch(node -> node.info().isPresent())) {
      printSection(ctl, members(cluster));
    }
    var atRisk =
        cluster.groups().stream()
            .filter(group -> group.state() != GroupState.HEALTHY)
            .sorted(Comparator.comparing(Group::healthyReplicas))
            .toList();
    if (!atRisk.isEmpty()) {
      printSection(ctl, groups(atRisk.stream().limit(MAX_GROUPS_AT_RISK).toList()));
    }
    if (atRisk.size() > MAX_GROUPS_AT_RISK) {
      ctl.println("`ctl groups` lists " + (atRisk.size() - MAX_GROUPS_AT_RISK) + " more.");
    }
    if (atRisk.stream().anyMatch(ClusterCommands::isUnavailableEntityGroup)) {
      ctl.println(RecoverCommand.ADVICE);
    }
    if (!cluster.moves().isEmpty()) {
      printSection(ctl, PlacementCommands.moves(cluster.moves()));
    }
    if (!cluster.traffic().isEmpty()) {
      printSection(ctl, traffic(cluster.traffic()));
    }
    ctl.println("");
    if (cluster.paused()) {
      ctl.println("Moves are paused. Continue with `ctl placement resume`.");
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
  }

  private static boolean isUnavailableEntityGroup(Group group) {
    return group.state() == GroupState.UNAVAILABLE && group.placed();
  }

  private static void printSection(CtlCommand ctl, Table table) {
    ctl.println("");
    table.print(ctl.out());
  }

  private static Table nodes(List<ClusterStatus.Node> nodes) {
    var table = new Table("NODE", "STATE", "ZONE", "REPLICAS", "LEADERS", "DATA", "FREE");
    for (var node : nodes) {
      table.styledRow(
          node.isDown() ? "red" : "",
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

  private static Table members(ClusterStatus cluster) {
    var table =
        new Table("NODE", "MEMBERSHIP", "ADDRESS", "APP", "LIBRARY", "DOWN FOR", "LAST EVICTION");
    for (var node : cluster.nodes()) {
      node.info()
          .ifPresent(
              info ->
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

  private static Table groups(List<Group> groups) {
    var table = new Table("GROUP", "STATE", "HEALTHY", "LEADER", "NODES", "PROBLEMS");
    for (var group : groups) {
      var replicas = group.replicas();
      table.styledRow(
          group.state() == GroupState.UNAVAILABLE ? "red" : "",
          group.name(),
          AdminJson.word(group.state()),
          group.healthyReplicas() + " of " + group.wantedReplicas(),
          nodesOf(replicas.stream().filter(Replica::leader).toList()),
          nodesOf(replicas),
          replicas.stream()
              .flatMap(it -> it.problem().map(problem -> it.node() + " " + problem).stream())
              .collect(Collectors.joining("; ")));
    }
    return table;
  }

  private static String nodesOf(List<Replica> replicas) {
    return replicas.stream()
        .map(Replica::node)
        .sorted()
        .distinct()
        .collect(Collectors.joining(","));
  }

  private static Table traffic(List<ClusterStatus.Traffic> traffic) {
    var table = new Table("TYPE", "PER SECOND", "FAILED", "P50 MS", "P99 MS");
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

  private static String decimal(double number) {
    return String.format(Locale.ROOT, "%.1f", number);
  }

  /** As in {@code 1.5 MiB}. */
  static String bytes(long count) {
    double value = count;
    var unit = 0;
    for (; value >= 1024 && unit < BYTE_UNITS.size() - 1; unit++) {
      value /= 1024;
    }
    return String.format(Locale.ROOT, "%.1f %s", value, BYTE_UNITS.get(unit));
  }

  /**
   * Explains all groups. Peers without problems are left out, and a problem that a peer has in
   * several groups is printed once.
   *
   * @return the exit code
   */
  static int explain(CtlCommand ctl, Endpoints endpoints, ClusterStatus cluster) {
    record Report(String summary, List<GroupExplanation> groups, boolean progressing) {}
    var explanations = new ArrayList<GroupExplanation>();
    var groupsByProblem = new LinkedHashMap<String, List<String>>();
    var stuck = new ArrayList<Group>();
    for (var group : cluster.groups()) {
      var path = CtlCommand.inGroup("/raft/explain", group.name());
      var explanation = endpoints.get(path, GroupExplanation.class).value();
      explanations.add(explanation);
      addProblems(group, explanation, groupsByProblem);
      // A leader notices the loss of its quorum later than the cluster's status does.
      if (!explanation.progressing() || group.state() == GroupState.UNAVAILABLE) {
        stuck.add(group);
      }
    }
    ctl.show(
        new Report(cluster.summary(), explanations, stuck.isEmpty()),
        () -> {
          ctl.println(cluster.summary());
          groupsByProblem.forEach((problem, names) -> ctl.println(named(names) + ": " + problem));
          ctl.println(
              stuck.isEmpty()
                  ? "All " + explanations.size() + " groups make progress."
                  : "No progress in " + named(stuck.stream().map(Group::name).toList()) + ".");
          if (stuck.stream().anyMatch(Group::placed)) {
            ctl.println(RecoverCommand.ADVICE);
          }
        });
    var isSound =
        cluster.nodes().stream()
            .flatMap(node -> node.disk().stream())
            .allMatch(disk -> disk.damage().isEmpty());
    return stuck.isEmpty() && isSound ? ExitCode.OK : ExitCode.FAILED;
  }

  private static void addProblems(
      Group group, GroupExplanation explanation, Map<String, List<String>> groupsByProblem) {
    for (var peer : explanation.peers().entrySet()) {
      if (peer.getValue().progressing() && peer.getValue().diagnostics().isEmpty()) {
        continue;
      }
      var where =
          group.replicas().stream()
              .filter(replica -> replica.peer().equals(peer.getKey().value()))
              .map(replica -> "on " + replica.node() + ", ")
              .findFirst()
              .orElse("");
      groupsByProblem
          .computeIfAbsent(where + peer.getValue().description(), problem -> new ArrayList<>())
          .add(group.name());
    }
  }

  private static String named(List<String> groups) {
    return groups.size() <= MAX_NAMED_GROUPS
        ? String.join(", ", groups)
        : groups.get(0) + " and " + (groups.size() - 1) + " other groups";
  }

  @Command(
      name = "groups",
      description = "Lists all groups with their states and nodes. With --json, one on each line.")
  static final class Groups extends CtlCommand.Subcommand {
    @Override
    public Integer call() {
      var groups = ctl.endpoints().get(PATH, ClusterStatus.class).value().groups();
      if (ctl.isJson()) {
        groups.forEach(ctl::printJson);
      } else {
        groups(groups).print(ctl.out());
      }
      return ExitCode.OK;
    }
  }
}
