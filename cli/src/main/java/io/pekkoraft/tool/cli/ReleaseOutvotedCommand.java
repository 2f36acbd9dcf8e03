package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.ops.adminapi.ClusterApi.NodeRequest;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.Released;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The {@code ctl release-outvoted} command, which lets a node delete the files of its outvoted
 * replicas. A replica is outvoted when its data is found to differ from that of the majority. The
 * node keeps the files, because they may contain data that no other replica has.
 */
@Command(
    name = "release-outvoted",
    description =
        "Lets a node delete its outvoted files. A node keeps these files when the data of one of"
            + " its replicas is found to differ from the majority, because they may contain data"
            + " that no other replica has.")
final class ReleaseOutvotedCommand extends CtlCommand.Subcommand {
  @Parameters(paramLabel = "NODE", description = "Name of the node.")
  private String node;

  @Mixin private Confirmation confirmation;

  @Override
  public Integer call() {
    confirmation.require(
        ctl,
        () ->
            "deletes the outvoted files of "
                + node
                + ", which may contain data that no current replica has");
    var released =
        PlacementCommands.post(ctl, "release-outvoted", new NodeRequest(node), Released.class);
    return ctl.show(
        released,
        () ->
            ctl.println(
                released.directories().isEmpty()
                    ? node + " keeps no outvoted files."
                    : node
                        + " will delete "
                        + released.directories()
                        + " once the group of each directory has a quorum of undamaged replicas"
                        + " and, unless disk space is short, the node has copied its replica"
                        + " again."));
  }
}
