package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.ClusterStatus;
import io.pekkoraft.admin.ClusterStatus.Group;
import io.pekkoraft.admin.ClusterStatus.GroupState;
import io.pekkoraft.admin.ClusterStatus.Replica;
import io.pekkoraft.admin.LayoutStatus;
import io.pekkoraft.admin.LayoutStatus.End;
import io.pekkoraft.admin.LayoutStatus.Regrouping;
import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.adminapi.ClusterApi.GroupsRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists the groups, or changes the number of event groups. */
@Command(
    name = "groups",
    description = {
      "Lists all groups with their states and nodes, or changes the number of event groups and"
          + " waits until that has ended.",
      "Ctrl-C only stops waiting; the change continues."
    })
final class GroupsCommand extends PlacementCommands.Waiting {

  /** The status of the cluster asks all peers, so it is fetched less often than the progress. */
  private static final int POLLS_PER_DIAGNOSIS = 20;

  @Parameters(
      arity = "0..1",
      paramLabel = "NUMBER|auto",
      description =
          "A number from 1 to 1024, which then stays; or auto, to let it change by itself again.")
  private Optional<String> number = Optional.empty();

  @Option(
      names = "--cancel",
      description = "Cancels the regrouping under way, and keeps the present number.")
  private boolean cancels;

  @Option(names = "--no-wait", description = "Returns when the regrouping has begun.")
  private boolean noWait;

  @Override
  public Integer call() throws InterruptedException {
    if (cancels && number.isPresent()) {
      throw new CommandException(
          ExitCode.USAGE, "--cancel takes no number. Cancel first, and then choose one.");
    } else if (cancels) {
      return cancel();
    } else if (number.isEmpty()) {
      return list();
    } else if (number.get().equals("auto")) {
      return show(PlacementCommands.change(ctl, "automatic-groups", Map.of()));
    } else if (!number.get().matches("[0-9]{1,9}")) {
      throw new CommandException(
          ExitCode.USAGE, "Expected a number of groups, or auto, but got " + number.get() + ".");
    }
    var groups = Integer.parseInt(number.get());
    var stored = PlacementCommands.change(ctl, "groups", new GroupsRequest(groups));
    return show(noWait ? stored : await(stored, groups));
  }

  /** A regrouping may finish just before the request, which then changes nothing. */
  private int cancel() {
    var placement = PlacementCommands.change(ctl, "cancel-regrouping", Map.of());
    if (whyCancelled(placement.layout()).isEmpty()) {
      throw new CommandException(
          ExitCode.FAILED,
          "Nothing was cancelled, because no regrouping is under way. "
              + present(placement.layout()));
    }
    return show(placement);
  }

  private int show(PlacementStatus placement) {
    return ctl.show(placement, () -> ctl.println(describe(placement.layout())));
  }

  private PlacementStatus await(PlacementStatus stored, int groups) throws InterruptedException {
    var placement = stored;
    var said = new HashSet<String>();
    try {
      for (var polls = 1; towards(groups, placement).isPresent(); polls++) {
        var regrouping = towards(groups, placement).get();
        progress.show(regrouping.percent() / 100.0, activity(regrouping));
        var line = activity(regrouping) + ": " + regrouping.percent() + " %";
        if (!progress.isShown() && said.add(line)) {
          ctl.warn(line);
        }
        if (polls % POLLS_PER_DIAGNOSIS == 0) {
          var reasons = Stream.concat(placement.layout().whyWaiting().stream(), warnings());
          for (var problem : reasons.filter(said::add).toList()) {
            progress.end();
            ctl.warn(problem);
          }
        }
        placement = next(placement);
      }
    } finally {
      progress.end();
    }
    // The next regrouping may have begun since the last poll. It starts from the result of this
    // one.
    var layout = placement.layout();
    if (layout.regrouping().map(Regrouping::oldGroups).orElse(layout.groups()).size() == groups) {
      return placement;
    } else if (placement == stored) {
      throw new CommandException(
          ExitCode.UNKNOWN,
          "The node has accepted the change, but does not show it. Repeat the command.");
    }
    throw new CommandException(
        ExitCode.FAILED,
        whyCancelled(layout).orElse("The regrouping was cancelled.") + " " + present(layout));
  }

  private static Optional<Regrouping> towards(int groups, PlacementStatus placement) {
    return placement.layout().regrouping().filter(it -> it.newGroups().size() == groups);
  }

  private Stream<String> warnings() {
    try {
      return Stream.of(Problem.Kind.REGROUPING_STUCK, Problem.Kind.REGROUPING_SLOWS_WRITES)
          .map(cluster()::problems)
          .flatMap(List::stream)
          .map(Problem::description);
    } catch (CommandException noAnswer) {
      return Stream.empty(); // The next poll of the progress reports it, if it lasts.
    }
  }

  private ClusterStatus cluster() {
    return ctl.endpoints().get(ClusterCommands.PATH, ClusterStatus.class).value();
  }

  /** The number of groups and its change, as sentences. */
  static String describe(LayoutStatus layout) {
    return whyCancelled(layout).map(it -> it + " ").orElse("")
        + present(layout)
        + layout.whyWaiting().map(" "::concat).orElse("");
  }

  private static String present(LayoutStatus layout) {
    if (layout.regrouping().isPresent()) {
      var regrouping = layout.regrouping().get();
      return "The store is changing from "
          + regrouping.oldGroups().size()
          + " to "
          + BackupCommand.count(regrouping.newGroups().size(), "event group")
          + ": "
          + activity(regrouping)
          + ", "
          + regrouping.percent()
          + " %.";
    }
    return "The store has "
        + BackupCommand.count(layout.groups().size(), "event group")
        + (layout.pinned() ? ", until you choose another number or run `ctl groups auto`." : ".");
  }

  /** A cancellation pins the number. Once that is undone, the cancellation is of no interest. */
  private static Optional<String> whyCancelled(LayoutStatus layout) {
    return layout
        .lastEnd()
        .filter(end -> end != End.FINISHED && layout.pinned())
        .map(
            end ->
                "The last regrouping was cancelled"
                    + switch (end) {
                      case OUT_OF_SPACE -> ", because a disk was nearly full.";
                      case QUORUM_LOST -> " by the recovery of a lost quorum.";
                      case ERASURE_DUE -> ", because it stood still until an erasure was due.";
                      default -> ".";
                    });
  }

  private static String activity(Regrouping regrouping) {
    return switch (regrouping.phase()) {
      case COPYING -> "copying";
      case SEALING -> "sealing the old groups";
      case SWITCHED -> "switched, and releasing the old groups";
    };
  }

  private int list() {
    var cluster = cluster();
    if (ctl.isJson()) {
      cluster.groups().forEach(ctl::printJson);
      return ExitCode.OK;
    }
    var regrouping = cluster.layout().flatMap(LayoutStatus::regrouping);
    var table = new Table("GROUP", "STATE", "HEALTHY", "LEADER", "NODES", "PROBLEMS");
    for (var group :
        Stream.concat(cluster.groups().stream(), cluster.inactiveGroups().stream()).toList()) {
      var replicas = group.replicas();
      table.styledRow(
          group.state() == GroupState.UNAVAILABLE && !cluster.inactiveGroups().contains(group)
              ? "red"
              : "",
          group.name() + regrouping.map(it -> partIn(it, group)).orElse(""),
          AdminJson.word(group.state()),
          group.healthyReplicas() + " of " + group.wantedReplicas(),
          nodesOf(replicas.stream().filter(Replica::leader).toList()),
          nodesOf(replicas),
          problemsOf(group));
    }
    table.print(ctl.out());
    cluster.layout().map(GroupsCommand::describe).ifPresent(ctl::println);
    return ExitCode.OK;
  }

  private static String partIn(Regrouping regrouping, Group group) {
    if (regrouping.oldGroups().contains(group.name())) {
      return " (old)";
    }
    return regrouping.newGroups().contains(group.name()) ? " (new)" : "";
  }

  private static String problemsOf(Group group) {
    return group.replicas().stream()
        .flatMap(it -> it.problem().map(problem -> it.node() + " " + problem.text()).stream())
        .collect(Collectors.joining("; "));
  }

  private static String nodesOf(List<Replica> replicas) {
    return replicas.stream()
        .map(Replica::node)
        .sorted()
        .distinct()
        .collect(Collectors.joining(","));
  }
}
