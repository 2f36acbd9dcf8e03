package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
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

  /** The status of the cluster; empty if the endpoint serves only one group. */
  static Optional<JsonNode> fetchIfSeveralGroups(Endpoints endpoints) {
    var response = endpoints.get(PATH, each -> each.has("groups"));
    return response.status() == NOT_FOUND
        ? Optional.empty()
        : Optional.of(Endpoints.requireOk(response).json())
            .filter(cluster -> cluster.path("groups").size() > 1);
  }

  static void printStatus(CtlCommand ctl, JsonNode cluster) {
    ctl.println(cluster.path("summary").asText());
    printSection(ctl, nodes(cluster.path("nodes")));
    var atRisk =
        cluster
            .path("groups")
            .valueStream()
            .filter(group -> !group.path("state").asText().equals("healthy"))
            .sorted(Comparator.comparing(group -> group.path("healthyReplicas").asInt()))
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
    if (!cluster.path("moves").isEmpty()) {
      printSection(ctl, PlacementCommands.moves(cluster.path("moves")));
    }
    if (!cluster.path("traffic").isEmpty()) {
      printSection(ctl, traffic(cluster.path("traffic")));
    }
    ctl.println("");
    if (cluster.path("paused").asBoolean()) {
      ctl.println("Moves are paused. Continue with `ctl placement resume`.");
    }
    ctl.println("Last backup: " + backup(cluster.path("lastBackup")) + ".");
  }

  private static boolean isUnavailableEntityGroup(JsonNode group) {
    return group.path("state").asText().equals("unavailable") && group.path("placed").asBoolean();
  }

  private static void printSection(CtlCommand ctl, Table table) {
    ctl.println("");
    table.print(ctl.out());
  }

  private static Table nodes(JsonNode nodes) {
    var table = new Table("NODE", "STATE", "ZONE", "REPLICAS", "LEADERS", "DATA", "FREE");
    for (var node : nodes) {
      table.styledRow(
          node.path("down").asBoolean() ? "red" : "",
          node.path("name").asText(),
          node.path("state").asText().replace("away", "down"),
          node.path("zone").asText(""),
          node.path("replicas").asInt(),
          node.path("leaders").asInt(),
          bytes(node.path("disk").path("dataBytes")),
          bytes(node.path("disk").path("freeBytes")));
    }
    return table;
  }

  private static Table groups(List<JsonNode> groups) {
    var table = new Table("GROUP", "STATE", "HEALTHY", "LEADER", "NODES", "PROBLEMS");
    for (var group : groups) {
      var replicas = group.path("replicas").valueStream().toList();
      table.styledRow(
          group.path("state").asText().equals("unavailable") ? "red" : "",
          group.path("name").asText(),
          group.path("state").asText(),
          group.path("healthyReplicas") + " of " + group.path("wantedReplicas"),
          nodesOf(replicas.stream().filter(replica -> replica.path("leader").asBoolean()).toList()),
          nodesOf(replicas),
          replicas.stream()
              .filter(replica -> replica.hasNonNull("problem"))
              .map(it -> it.path("node").asText() + " " + it.path("problem").asText())
              .collect(Collectors.joining("; ")));
    }
    return table;
  }

  private static String nodesOf(List<JsonNode> replicas) {
    return replicas.stream()
        .map(replica -> replica.path("node").asText())
        .sorted()
        .distinct()
        .collect(Collectors.joining(","));
  }

  private static Table traffic(JsonNode traffic) {
    var table = new Table("TYPE", "PER SECOND", "FAILED", "P50 MS", "P99 MS");
    for (var type : traffic) {
      table.row(
          type.path("type").asText(),
          decimal(type.path("perSecond")),
          decimal(type.path("failuresPerSecond")),
          decimal(type.path("medianMillis")),
          decimal(type.path("p99Millis")));
    }
    return table;
  }

  private static String backup(JsonNode backup) {
    return backup.isObject()
        ? String.join(
            ", ",
            backup.path("time").asText(),
            bytes(backup.path("bytes")),
            backup.path("location").asText())
        : "none";
  }

  private static String decimal(JsonNode number) {
    return number.isNumber() ? String.format(Locale.ROOT, "%.1f", number.asDouble()) : "";
  }

  private static String bytes(JsonNode count) {
    return count.isNumber() ? bytes(count.asLong()) : "";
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
  static int explain(CtlCommand ctl, Endpoints endpoints, JsonNode cluster) {
    var report =
        JsonNodeFactory.instance.objectNode().put("summary", cluster.path("summary").asText());
    var explanations = report.putArray("groups");
    var groupsByProblem = new LinkedHashMap<String, List<String>>();
    var stuck = new ArrayList<JsonNode>();
    for (var group : cluster.path("groups")) {
      var explanation =
          Endpoints.requireOk(
                  endpoints.get(
                      CtlCommand.inGroup("/raft/explain", group.path("name").asText()),
                      response -> response.has("progressing")))
              .json();
      explanations.add(explanation);
      addProblems(group, explanation, groupsByProblem);
      // A leader notices the loss of its quorum later than the cluster's status does.
      if (!explanation.path("progressing").asBoolean()
          || group.path("state").asText().equals("unavailable")) {
        stuck.add(group);
      }
    }
    ctl.show(
        report.put("progressing", stuck.isEmpty()),
        () -> {
          ctl.println(cluster.path("summary").asText());
          groupsByProblem.forEach((problem, names) -> ctl.println(named(names) + ": " + problem));
          ctl.println(
              stuck.isEmpty()
                  ? "All " + explanations.size() + " groups make progress."
                  : "No progress in "
                      + named(stuck.stream().map(group -> group.path("name").asText()).toList())
                      + ".");
          if (stuck.stream().anyMatch(group -> group.path("placed").asBoolean())) {
            ctl.println(RecoverCommand.ADVICE);
          }
        });
    return stuck.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
  }

  private static void addProblems(
      JsonNode group, JsonNode explanation, Map<String, List<String>> groupsByProblem) {
    for (var peer : explanation.path("peers").properties()) {
      if (peer.getValue().path("progressing").asBoolean()
          && peer.getValue().path("diagnostics").isEmpty()) {
        continue;
      }
      var where =
          group
              .path("replicas")
              .valueStream()
              .filter(replica -> replica.path("peer").asText().equals(peer.getKey()))
              .map(replica -> "on " + replica.path("node").asText() + ", ")
              .findFirst()
              .orElse("");
      groupsByProblem
          .computeIfAbsent(
              where + peer.getValue().path("description").asText(), problem -> new ArrayList<>())
          .add(group.path("name").asText());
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
      var groups = ctl.get(PATH, response -> response.has("groups")).path("groups");
      if (ctl.isJson()) {
        groups.forEach(ctl.out()::println);
      } else {
        groups(groups.valueStream().toList()).print(ctl.out());
      }
      return ExitCode.OK;
    }
  }
}
