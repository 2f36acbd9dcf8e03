package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Replica;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/**
 * The {@code ctl groups} command, which lists the Raft groups in the {@link ClusterStatus} with
 * their state, leader, nodes and problems.
 */
@Command(name = "groups", description = "Lists all groups with their states and nodes.")
final class GroupsCommand extends CtlCommand.Subcommand {

  @Override
  public Integer call() {
    var cluster = ctl.endpoints().get(ClusterCommands.PATH, ClusterStatus.class).value();
    if (ctl.isJson()) {
      cluster.groups().forEach(ctl::printJson);
      return ExitCode.OK;
    }
    var table = new TextTable("GROUP", "STATE", "HEALTHY", "LEADER", "NODES", "PROBLEMS");
    for (var group : cluster.groups()) {
      var replicas = group.replicas();
      table.styledRow(
          group.state() == GroupState.UNAVAILABLE ? "red" : "",
          group.name(),
          AdminJson.word(group.state()),
          group.healthyReplicas() + " of " + group.wantedReplicas(),
          nodesOf(replicas.stream().filter(Replica::leader).toList()),
          nodesOf(replicas),
          problemsOf(group));
    }
    table.print(ctl.out());
    return ExitCode.OK;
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
