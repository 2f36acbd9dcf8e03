package io.pekkoraft.tool.cli;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.ops.adminapi.GroupApi;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "repair-state",
    description = {
      "Replaces the states of all other peers of a group with the state of one peer.",
      "Use it when `ctl explain` reports that the states differ."
    })
final class RepairStateCommand extends CtlCommand.Subcommand {
  private static final Duration TIMEOUT = Duration.ofSeconds(75);

  @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the group.")
  private String group = "";

  @Parameters(index = "1", paramLabel = "PEER", description = "The voter whose state is right.")
  private String source = "";

  @Mixin private final Confirmation confirmation = new Confirmation();

  @Override
  public Integer call() {
    var request = new GroupApi.StateRepairRequest(group, PeerId.of(source));
    confirmation.require(
        ctl,
        () ->
            "replaces the states of all other peers of group " + group + " with that of " + source);
    return ctl.show(
        ctl.endpoints(TIMEOUT).post("/raft/repair-state", request, LogPosition.class).value(),
        () ->
            ctl.println(
                "Group "
                    + group
                    + " now has the state of "
                    + source
                    + ". A peer that is down receives it when it returns."));
  }
}
