package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupMembers;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/**
 * The {@code ctl} command, whose subcommands inspect and change a running cluster through the HTTP
 * interface of any of its nodes. This class lists the subcommands and defines their base classes.
 * The connection options are inherited from {@link HttpCommand}.
 */
@Command(
    name = "ctl",
    description =
        "Inspects and changes a running cluster, over the HTTP interface of any of its nodes.",
    footer = "If a quorum is lost permanently, see `pekko-raft recover --help`.")
final class CtlCommand extends HttpCommand {
  static final List<CommandGroup> GROUPS =
      List.of(
          new CommandGroup(
              "See",
              StatusCommands.Status.class,
              StatusCommands.Watch.class,
              StatusCommands.Explain.class),
          new CommandGroup(
              "Change the placement of replicas",
              PlacementCommands.Placement.class,
              PlacementCommands.Drain.class,
              PlacementCommands.Undrain.class,
              PlacementCommands.Replicas.class,
              GroupsCommand.class),
          new CommandGroup(
              "Change one group",
              StatusCommands.Members.class,
              MembershipCommands.Add.class,
              MembershipCommands.Remove.class,
              MembershipCommands.Promote.class,
              SetAddressCommand.class,
              PeerCommands.Transfer.class,
              PeerCommands.TakeSnapshot.class),
          new CommandGroup("Restart and upgrade", MayStopCommand.class, UpgradeCommand.class),
          new CommandGroup(
              "Back up and restore",
              BackupCommand.Create.class,
              ExportCommand.class,
              ArchiveCommands.Ranges.class,
              ArchiveCommands.RequestBase.class,
              ArchiveCommands.Claim.class,
              ArchiveCommands.Close.class,
              ArchiveCommands.Open.class,
              ArchiveCommands.Undelete.class),
          new CommandGroup(
              "Read stored data",
              EntityCommands.Namespaces.class,
              EntityCommands.Entities.class,
              EntityCommands.Events.class,
              EntityCommands.Snapshots.class,
              EntityCommands.State.class),
          new CommandGroup(
              "Change and delete stored data",
              RepairCommands.ReplaceEvent.class,
              RepairCommands.DropSnapshots.class,
              RepairCommands.DeleteEvents.class,
              RepairCommands.DeleteEntity.class,
              RepairCommands.CleanUp.class,
              DeleteGroupCommand.class,
              EraseCommand.class),
          new CommandGroup(
              "Operate projections and views",
              ProjectionCommands.Projections.class,
              ProjectionCommands.Pause.class,
              ProjectionCommands.Resume.class,
              ProjectionCommands.Rebuild.class,
              ProjectionCommands.AcceptGap.class,
              ProjectionCommands.RollBack.class,
              ProjectionCommands.Retire.class,
              ProjectionCommands.Drop.class,
              SkipCommands.Skip.class,
              SkipCommands.Skipped.class,
              SkipCommands.SetOffset.class,
              ProjectionCommands.Rows.class,
              ProjectionCommands.DeleteRow.class),
          new CommandGroup(
              "Repair",
              PlacementCommands.DeclareLost.class,
              PeerCommands.SkipEntry.class,
              RepairStateCommand.class,
              ReleaseOutvotedCommand.class));

  /**
   * The base class of the subcommands of {@code ctl}. A subcommand sends its requests and prints
   * its output through the parent command.
   */
  abstract static class Subcommand implements Callable<Integer> {
    @ParentCommand CtlCommand ctl;
  }

  /**
   * The base class of the subcommands that accept {@code --group} to select one of the Raft groups
   * that a node serves.
   */
  abstract static class GroupSubcommand extends Subcommand {
    @Option(
        names = {"-g", "--group"},
        paramLabel = "GROUP",
        description =
            "Name of the group, such as events-7. Without this option, the commands status, watch,"
                + " explain and snapshot apply to all groups.")
    private String group;

    final GroupMembers members() {
      return ctl.endpoints().get(inGroup("/raft/members"), GroupMembers.class).value();
    }

    /**
     * Appends the group that was selected with {@code --group} to a request path, as a query
     * parameter. Returns the path unchanged if no group was selected.
     */
    final String inGroup(String path) {
      return group == null ? path : CtlCommand.inGroup(path, group);
    }

    /**
     * Returns the status of the cluster if the command applies to several groups. Returns empty if
     * {@code --group} was given, or if the node does not report several groups.
     */
    final Optional<ClusterStatus> cluster(Endpoints endpoints) {
      return group == null
          ? ClusterCommands.fetchIfSeveralGroups(ctl, endpoints)
          : Optional.empty();
    }
  }

  static String urlEncoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  static String inGroup(String path, String group) {
    return path + "?group=" + urlEncoded(group);
  }
}
