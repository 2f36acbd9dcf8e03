package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.ops.adminapi.ClusterApi.DeleteGroupRequest;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.GroupDeleted;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code ctl delete-group} command, which deletes a machine group with all its data. A machine
 * group is a Raft group that runs an application's state machine, and that was started with {@code
 * ClusterRaft}.
 */
@Command(
    name = "delete-group",
    description =
        "Deletes a machine group (a group started with ClusterRaft) that the application no longer"
            + " uses, with all its data.")
final class DeleteGroupCommand extends CtlCommand.Subcommand {
  @Parameters(
      paramLabel = "GROUP",
      description = "The name of the group, as passed to ClusterRaft.init.")
  private String group;

  @Option(
      names = "--in-use",
      description =
          "Deletes the group even if running nodes have called ClusterRaft.init for it. Their"
              + " requests to the group then fail.")
  private boolean inUse;

  @Mixin private Confirmation confirmation;

  @Override
  public Integer call() {
    confirmation.require(ctl, () -> "deletes the machine group " + group + " with all its data");
    var deleted =
        PlacementCommands.post(
            ctl, "delete-group", new DeleteGroupRequest(group, inUse), GroupDeleted.class);
    if (!deleted.hasExisted()) {
      throw new CommandException(
          ExitCode.FAILED,
          "There is no machine group "
              + group
              + ". Nothing was changed. `ctl groups` lists the groups.");
    }
    return ctl.show(
        deleted,
        () ->
            ctl.println(
                "The machine group " + group + " is deleted. Its nodes erase their replicas."));
  }
}
