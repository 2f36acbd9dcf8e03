package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;

/** Commands that print the state of a group or, if there are several, of the cluster. */
final class StatusCommands {
  private static final String CLEAR_SCREEN = "\u001B[H\u001B[2J";

  private StatusCommands() {}

  @Command(
      name = "status",
      description = {
        "Prints the nodes, the groups at risk, the moves, the traffic and the last backup.",
        "For one group, prints the role, term and log indexes of each peer."
      })
  static final class Status extends CtlCommand.GroupSubcommand {
    @Override
    public Integer call() {
      var report = fetch(this, ctl.endpoints());
      return ctl.show(report, () -> print(ctl, report));
    }

    static JsonNode fetch(CtlCommand.GroupSubcommand command, Endpoints endpoints) {
      return command
          .cluster(endpoints)
          .orElseGet(() -> fetchGroup(endpoints, command.inGroup("/raft/status")));
    }

    /**
     * Fetches the status of each member. The status of a member that does not answer is JSON null.
     *
     * @param path the path of the group's status
     */
    private static ObjectNode fetchGroup(Endpoints endpoints, String path) {
      var leaderStatus =
          Endpoints.requireOk(endpoints.get(path, response -> response.has("configuration")))
              .json();
      var report =
          JsonNodeFactory.instance
              .objectNode()
              .put("group", leaderStatus.path("group").asText())
              .put("leader", leaderStatus.path("leader").asText(null))
              .put("term", leaderStatus.path("term").asLong());
      report.set("configuration", leaderStatus.path("configuration"));
      var peers = report.putObject("peers");
      for (var memberType : new String[] {"voters", "outgoing", "learners"}) {
        for (var id : leaderStatus.path("configuration").path(memberType)) {
          peers.set(id.asText(), fetchPeerStatus(endpoints, leaderStatus, id.asText()));
        }
      }
      return report;
    }

    private static JsonNode fetchPeerStatus(Endpoints endpoints, JsonNode leaderStatus, String id) {
      if (leaderStatus.path("id").asText().equals(id)) {
        return leaderStatus;
      }
      var peerResponse =
          endpoints.get(
              "/raft/status?group="
                  + CtlCommand.urlEncoded(leaderStatus.path("group").asText())
                  + "&peer="
                  + CtlCommand.urlEncoded(id),
              response -> response.has("configuration"));
      var peerStatus =
          peerResponse.isOk() ? peerResponse.json() : JsonNodeFactory.instance.nullNode();
      var progress = leaderStatus.path("peers").path(id);
      if (peerStatus instanceof ObjectNode object && progress.isObject()) {
        object.set("progress", progress);
      }
      return peerStatus;
    }

    static void print(CtlCommand ctl, JsonNode report) {
      if (report.has("groups")) {
        ClusterCommands.printStatus(ctl, report);
        return;
      }
      ctl.println(
          "Group "
              + report.path("group").asText()
              + ": "
              + report.path("leader").asText("no peer")
              + " leads in term "
              + report.path("term").asLong()
              + ".");
      var table =
          new Table("PEER", "ROLE", "TERM", "VOTE", "COMMIT", "APPLIED", "FIRST", "LAST", "MATCH");
      report
          .path("peers")
          .properties()
          .forEach(peer -> addRow(table, peer.getKey(), peer.getValue()));
      table.print(ctl.out());
    }

    private static void addRow(Table table, String id, JsonNode peer) {
      table.styledRow(
          peer.path("role").asText().equals("LEADER") ? "green" : "",
          id,
          peer.isNull() ? "no reply" : peer.path("role").asText().toLowerCase(Locale.ROOT),
          peer.path("term").asText(),
          peer.path("votedFor").isNull() ? "" : peer.path("votedFor").asText(),
          peer.path("commitIndex").asText(),
          peer.path("lastApplied").asText(),
          peer.path("firstIndex").asText(),
          peer.path("lastIndex").asText(),
          peer.path("progress").path("matchIndex").asText());
    }
  }

  @Command(
      name = "members",
      description = "Prints the members of the group and the configuration's version.")
  static final class Members extends CtlCommand.GroupSubcommand {
    @Override
    public Integer call() {
      return show(ctl, ctl.get(inGroup("/raft/members"), response -> response.has("voters")));
    }

    static int show(CtlCommand ctl, JsonNode members) {
      var table = new Table("PEER", "TYPE");
      addRows(table, members.path("voters"), "voter");
      addRows(table, members.path("outgoing"), "outgoing voter");
      addRows(table, members.path("learners"), "learner");
      return ctl.show(
          members,
          () -> {
            ctl.out().println("Version " + members.path("version").asLong() + ".");
            table.print(ctl.out());
          });
    }

    private static void addRows(Table table, JsonNode peers, String type) {
      peers.forEach(peer -> table.row(peer.asText(), type));
    }
  }

  @Command(
      name = "explain",
      description = {
        "Explains why peers make no progress. The exit code is 1 if a group makes no progress, or"
            + " if the peers' states have diverged."
      })
  static final class Explain extends CtlCommand.GroupSubcommand {
    @Override
    public Integer call() {
      var endpoints = ctl.endpoints();
      return cluster(endpoints)
          .map(cluster -> ClusterCommands.explain(ctl, endpoints, cluster))
          .orElseGet(this::explainGroup);
    }

    private int explainGroup() {
      var report = ctl.get(inGroup("/raft/explain"), response -> response.has("progressing"));
      ctl.show(
          report,
          () ->
              report.path("peers").forEach(peer -> ctl.println(peer.path("description").asText())));
      var group = report.path("group").asText();
      if (!ctl.isJson()
          && !report.path("progressing").asBoolean()
          && (group.startsWith(PlacementTable.ENTITY_GROUP_PREFIX)
              || group.equals(PlacementTable.GROUP))) {
        ctl.println(RecoverCommand.ADVICE);
      }
      return report.path("progressing").asBoolean() ? ExitCode.OK : ExitCode.FAILED;
    }
  }

  @Command(
      name = "watch",
      description = {"Prints the status repeatedly. With --json, one line each time."})
  static final class Watch extends CtlCommand.GroupSubcommand {
    private static final long MIN_INTERVAL_MILLIS = 50;

    @Option(
        names = {"-i", "--interval"},
        paramLabel = "MS",
        defaultValue = "1000",
        description = "Interval in milliseconds. Default: 1000.")
    private long intervalMillis;

    @Option(
        names = {"-n", "--count"},
        paramLabel = "TIMES",
        defaultValue = "0",
        description = "Number of repetitions; 0 for no limit.")
    private long count;

    @Override
    public Integer call() throws InterruptedException {
      if (intervalMillis < MIN_INTERVAL_MILLIS || count < 0) {
        throw new CommandException(
            ExitCode.USAGE,
            "--interval must be at least "
                + MIN_INTERVAL_MILLIS
                + " ms, and --count at least 0, but they were "
                + intervalMillis
                + " ms and "
                + count
                + ".");
      }
      var endpoints = ctl.endpoints();
      var exitCode = ExitCode.OK;
      for (var round = 1L; count == 0 || round <= count; round++) {
        exitCode = printStatus(endpoints);
        ctl.out().flush();
        if (round != count) {
          TimeUnit.MILLISECONDS.sleep(intervalMillis);
        }
      }
      return exitCode;
    }

    /**
     * Prints the status, or the failure to fetch it. That failure does not end the command, because
     * operators use {@code watch} to observe outages.
     */
    private int printStatus(Endpoints endpoints) {
      JsonNode report;
      try {
        report = Status.fetch(this, endpoints);
      } catch (CommandException failure) {
        ctl.out()
            .println(
                ctl.isJson() ? failureAsJson(failure) : PrintableText.lines(failure.getMessage()));
        return failure.exitCode();
      }
      if (ctl.isJson()) {
        ctl.out().println(report);
      } else {
        ctl.out().print(Ansi.AUTO.enabled() ? CLEAR_SCREEN : "");
        Status.print(ctl, report);
      }
      return ExitCode.OK;
    }

    private static String failureAsJson(CommandException failure) {
      return JsonNodeFactory.instance.objectNode().put("problem", failure.getMessage()).toString();
    }
  }

  /** Joins ids with commas, as in {@code p1, p2}. */
  static String commaSeparated(JsonNode ids) {
    return StreamSupport.stream(ids.spliterator(), false)
        .map(JsonNode::asText)
        .collect(Collectors.joining(", "));
  }
}
