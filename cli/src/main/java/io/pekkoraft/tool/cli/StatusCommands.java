package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupExplanation;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupMembers;
import io.pekkoraft.internal.ops.adminapi.GroupApi.PeerStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;

/**
 * The subcommands {@code status}, {@code watch}, {@code explain} and {@code members} of {@code
 * ctl}, which print the state of a Raft group. If the node reports several groups and {@code
 * --group} is not given, the first three commands print the state of the whole cluster instead.
 */
final class StatusCommands {
  private static final String CLEAR_SCREEN = "\u001B[H\u001B[2J";

  private StatusCommands() {}

  @Command(
      name = "status",
      description = {
        "Prints the state of the cluster: its nodes, problems, replica moves, traffic and last"
            + " backup.",
        "For one group, prints the role, term, log indexes and snapshot size of each peer."
      })
  static final class Status extends CtlCommand.GroupSubcommand {
    @Override
    public Integer call() {
      var report = fetch(this, ctl.endpoints());
      return ctl.show(report.json(), report.printText());
    }

    private record Report(Object json, Runnable printText) {}

    /**
     * The JSON output of {@code ctl status} for a single group.
     *
     * @param peers the status of each member, which is empty if it could not be fetched, for
     *     example because the member does not respond
     * @param stateDifferences the problems of peers whose states differ, which no index shows
     */
    private record GroupStatus(
        String group,
        Optional<PeerId> leader,
        Term term,
        GroupMembers configuration,
        Map<PeerId, Optional<PeerStatus>> peers,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> stateDifferences) {}

    private static Report fetch(CtlCommand.GroupSubcommand command, Endpoints endpoints) {
      var cluster = command.cluster(endpoints);
      if (cluster.isPresent()) {
        return new Report(
            cluster.get(), () -> ClusterCommands.printStatus(command.ctl, cluster.get()));
      }
      var leader = endpoints.get(command.inGroup("/raft/status"), PeerStatus.class).value();
      var members = leader.configuration();
      var peers = new LinkedHashMap<PeerId, Optional<PeerStatus>>();
      Stream.of(members.voters(), members.outgoing(), members.learners())
          .flatMap(Set::stream)
          .distinct()
          .forEach(id -> peers.put(id, fetchPeer(endpoints, leader, id)));
      var differences = fetchStateDifferences(endpoints, leader.group());
      return new Report(
          new GroupStatus(
              leader.group(), leader.leader(), leader.term(), members, peers, differences),
          () -> {
            print(command.ctl, leader, peers);
            differences.forEach(command.ctl::println);
          });
    }

    private static List<String> fetchStateDifferences(Endpoints endpoints, String group) {
      return endpoints
          .get(CtlCommand.inGroup("/raft/explain", group), GroupExplanation.class)
          .result()
          .stream()
          .flatMap(report -> report.peers().values().stream())
          .flatMap(peer -> peer.problems().stream())
          .filter(problem -> problem.kind() == Problem.Kind.STATE_DIVERGED)
          .map(Problem::description)
          .toList();
    }

    private static Optional<PeerStatus> fetchPeer(
        Endpoints endpoints, PeerStatus leader, PeerId id) {
      var path = CtlCommand.inGroup("/raft/status", leader.group()) + "&peer=" + id;
      return leader.id().equals(id)
          ? Optional.of(leader)
          : endpoints.get(path, PeerStatus.class).result();
    }

    private static void print(
        CtlCommand ctl, PeerStatus leader, Map<PeerId, Optional<PeerStatus>> peers) {
      var name = leader.leader().map(PeerId::value).orElse("no peer");
      ctl.println(
          String.format(
              Locale.ROOT, "Group %s: %s leads in term %s.", leader.group(), name, leader.term()));
      var table =
          new TextTable(
              "PEER",
              "ROLE",
              "TERM",
              "VOTE",
              "COMMIT",
              "APPLIED",
              "FIRST",
              "LAST",
              "MATCH",
              "SNAPSHOT");
      peers.forEach((id, peer) -> {
        var isLearner = leader.configuration().learners().contains(id);
        var role =
            peer.map(status -> isLearner ? "learner" : AdminJson.word(status.role()))
                .orElse("no reply");
        table.styledRow(
            role.equals("leader") ? "green" : "",
            id,
            role,
            peer.map(PeerStatus::term),
            peer.flatMap(PeerStatus::votedFor),
            peer.map(PeerStatus::commitIndex),
            peer.map(PeerStatus::lastApplied),
            peer.map(PeerStatus::firstIndex),
            peer.map(PeerStatus::lastIndex),
            leader.peers().map(followers -> followers.get(id)).map(FollowerStatus::matchIndex),
            peer.map(PeerStatus::snapshotBytes)
                .filter(size -> size > 0)
                .map(ClusterCommands::bytes));
      });
      table.print(ctl.out());
    }
  }

  @Command(
      name = "members",
      description = "Prints the members of the group and the configuration's version.")
  static final class Members extends CtlCommand.GroupSubcommand {
    @Override
    public Integer call() {
      return show(ctl, members());
    }

    static int show(CtlCommand ctl, GroupMembers members) {
      var table = new TextTable("PEER", "TYPE");
      addRows(table, members.voters(), "voter");
      addRows(table, members.outgoing(), "outgoing voter");
      addRows(table, members.learners(), "learner");
      return ctl.show(
          members,
          () -> {
            ctl.out().println("Configuration version " + members.version() + ".");
            table.print(ctl.out());
          });
    }

    private static void addRows(TextTable table, Set<PeerId> peers, String type) {
      peers.forEach(peer -> table.row(peer, type));
    }
  }

  @Command(
      name = "explain",
      description = {
        "Explains why peers make no progress. The exit code is 1 if a group makes no progress, if"
            + " the peers' states have diverged or are damaged, or if the cluster refuses to write"
            + " to its archive."
      })
  static final class Explain extends CtlCommand.GroupSubcommand {
    @Override
    public Integer call() {
      return cluster(ctl.endpoints())
          .map(cluster -> ClusterCommands.explain(ctl, cluster))
          .orElseGet(this::explainGroup);
    }

    private int explainGroup() {
      var report = ctl.endpoints().get(inGroup("/raft/explain"), GroupExplanation.class).value();
      ctl.show(
          report, () -> report.peers().values().forEach(peer -> ctl.println(peer.description())));
      var group = report.group();
      if (!ctl.isJson()
          && !report.progressing()
          && (group.startsWith(PlacementTable.EVENT_GROUP_PREFIX)
              || group.equals(PlacementTable.GROUP))) {
        ctl.println(RecoverCommand.ADVICE);
      }
      return report.progressing() ? ExitCode.OK : ExitCode.FAILED;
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
      requireUsage(
          intervalMillis >= MIN_INTERVAL_MILLIS && count >= 0,
          "--interval must be at least "
              + MIN_INTERVAL_MILLIS
              + " ms, and --count at least 0, but they were "
              + intervalMillis
              + " ms and "
              + count
              + ".");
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
     * Prints the status once, or prints the error if the status cannot be fetched, and returns the
     * corresponding exit code. Such an error does not stop the command, because operators use
     * {@code watch} to observe outages.
     */
    private int printStatus(Endpoints endpoints) {
      Status.Report report;
      try {
        report = Status.fetch(this, endpoints);
      } catch (CommandException failure) {
        ctl.out()
            .println(
                ctl.isJson()
                    ? AdminJson.tree(Map.of("problem", failure.getMessage()))
                    : PrintableText.lines(failure.getMessage()));
        return failure.exitCode();
      }
      if (ctl.isJson()) {
        ctl.printJson(report.json());
      } else {
        ctl.out().print(Ansi.AUTO.enabled() ? CLEAR_SCREEN : "");
        report.printText().run();
      }
      return ExitCode.OK;
    }
  }
}
