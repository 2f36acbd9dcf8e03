package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.cluster.placement.UpgradeStatus;
import java.util.Map;
import picocli.CommandLine.Command;

/**
 * The {@code ctl upgrade} command, which shows the state of a rolling upgrade of the library. A
 * single format version covers the formats in which the library stores and sends data. The
 * subcommand {@code finalize} activates the newest format version if all nodes support it, after
 * which the nodes cannot be rolled back to a release that does not support that version.
 */
@Command(
    name = "upgrade",
    description =
        "Prints the active format version (the version of the data that nodes store and send), and"
            + " the versions that each node supports.")
final class UpgradeCommand extends CtlCommand.Subcommand {
  @Override
  public Integer call() {
    return show(PlacementCommands.get(ctl, "upgrade", UpgradeStatus.class));
  }

  private int show(UpgradeStatus status) {
    return ctl.show(status, () -> print(status));
  }

  private void print(UpgradeStatus status) {
    var table = new TextTable("NODE", "FORMAT VERSIONS");
    status
        .nodes()
        .forEach(node ->
            table.row(node.name(), node.supported().map(Object::toString).orElse("no answer")));
    table.print(ctl.out());
    ctl.println("Format version " + status.active() + " is active.");
    ctl.println(
        status
            .obstacle()
            .orElse(
                status.target() == status.active()
                    ? "There is nothing to finalize."
                    : "`ctl upgrade finalize` activates version "
                        + status.target()
                        + ". After that command, you can no longer roll back the upgrade."));
  }

  @Command(
      name = "finalize",
      description =
          "Activates the newest format version, if all nodes support it. Afterwards, you cannot"
              + " roll back to a release that does not support this version.")
  int finalizeUpgrade() {
    return show(PlacementCommands.post(ctl, "finalize", Map.of(), UpgradeStatus.class));
  }
}
