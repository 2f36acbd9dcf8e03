package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.internal.admin.api.ClusterApi.ReplicasRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "replicas",
    description = {
      "Changes the number of replicas of all groups, and waits until they have it.",
      "Ctrl-C only stops waiting; the change continues."
    })
final class ReplicasCommand extends CtlCommand.Subcommand {
  @Parameters(
      paramLabel = "NUMBER",
      description = "From 1 to 9. Three tolerate the failure of one node, and five that of two.")
  private int replicas;

  @Option(names = "--no-wait", description = "Returns before the groups have changed.")
  private boolean noWait;

  @Option(
      names = "--yes",
      description = "Allows fewer than three replicas, which tolerate no failure.")
  private boolean isConfirmed;

  @Override
  public Integer call() throws InterruptedException {
    if ((replicas == 1 || replicas == 2) && !isConfirmed) {
      throw new CommandException(
          ExitCode.FAILED,
          "With fewer than three replicas, the failure of one node stops groups or loses their"
              + " data. Nothing was changed. Add --yes to accept that.");
    }
    var stored =
        PlacementCommands.post(
            ctl, "replicas", new ReplicasRequest(replicas), PlacementStatus.class);
    var placement =
        noWait
            ? stored
            : PlacementCommands.awaitMoves(
                ctl,
                stored,
                // Another endpoint may answer, which does not know of the change yet.
                latest ->
                    (latest.version() < stored.version() ? stored : latest).replicasToChange());
    return ctl.show(placement, () -> PlacementCommands.print(ctl, placement));
  }
}
