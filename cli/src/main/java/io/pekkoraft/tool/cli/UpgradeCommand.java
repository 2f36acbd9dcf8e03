package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.pekkoraft.admin.FormatStatus;
import io.pekkoraft.internal.cluster.placement.UpgradeStatus;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupFormats;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/**
 * The {@code ctl upgrade} command, which shows the state of a rolling upgrade of the library. A
 * single format version covers the formats in which the library stores and sends data. The
 * subcommand {@code finalize} activates the newest format version if all nodes support it, after
 * which the nodes cannot be rolled back to a release that does not support that version.
 *
 * <p>Both cover the cluster of the node that answers, if it has one, and that node's plain groups.
 */
@Command(
    name = "upgrade",
    description =
        "Prints the active format version (the version of the data that nodes store and send), and"
            + " the versions that each node supports.")
final class UpgradeCommand extends CtlCommand.Subcommand {
  private static final int NOT_FOUND = 404;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The output. The cluster is null if the node has only plain groups. */
  record Report(
      @JsonUnwrapped @Nullable UpgradeStatus cluster, SortedMap<String, FormatStatus> groups) {}

  @Override
  public Integer call() {
    return show(cluster(), plainGroups());
  }

  private Optional<UpgradeStatus> cluster() {
    var response = ctl.endpoints(TIMEOUT).get("/raft/placement/upgrade", UpgradeStatus.class);
    return response.status() == NOT_FOUND ? Optional.empty() : Optional.of(response.value());
  }

  private GroupFormats plainGroups() {
    var response = ctl.endpoints(TIMEOUT).get("/raft/upgrade", GroupFormats.class);
    if (response.status() == NOT_FOUND) {
      throw new CommandException(
          ExitCode.FAILED,
          "The node at "
              + response.http().uri().getAuthority()
              + " runs an older release. Use --endpoint to select a node that has been upgraded.");
    }
    return response.value();
  }

  private int show(Optional<UpgradeStatus> cluster, GroupFormats plain) {
    if (cluster.isEmpty() && plain.groups().isEmpty()) {
      throw new CommandException(ExitCode.FAILED, "No group has started on this node yet.");
    }
    return ctl.show(
        new Report(cluster.orElse(null), plain.groups()),
        () -> {
          cluster.ifPresent(this::print);
          if (!plain.groups().isEmpty()) {
            print(plain);
          }
          ctl.println(obstacle(cluster, plain).orElseGet(() -> nextStep(cluster, plain)));
        });
  }

  private void print(UpgradeStatus status) {
    var table = new TextTable("NODE", "FORMAT VERSIONS");
    status
        .nodes()
        .forEach(node ->
            table.row(node.name(), node.supported().map(Object::toString).orElse("no answer")));
    table.print(ctl.out());
    ctl.println("Format version " + status.active() + " is active.");
  }

  private void print(GroupFormats plain) {
    var table = new TextTable("GROUP", "ACTIVE", "MEMBER", "SUPPORTS");
    plain
        .groups()
        .forEach((name, status) -> {
          status
              .supported()
              .forEach(
                  (member, newest) -> table.row(name, status.active(), member, "up to " + newest));
          status.silent().forEach(member -> table.row(name, status.active(), member, "no answer"));
        });
    table.print(ctl.out());
  }

  private static Optional<String> obstacle(Optional<UpgradeStatus> cluster, GroupFormats plain) {
    return cluster.flatMap(UpgradeStatus::obstacle).or(plain::obstacle);
  }

  private static String nextStep(Optional<UpgradeStatus> cluster, GroupFormats plain) {
    return Stream.concat(
            cluster.filter(it -> it.target() > it.active()).map(UpgradeStatus::target).stream(),
            plain.groups().values().stream()
                .filter(it -> it.target() > it.active())
                .map(FormatStatus::target))
        .max(Integer::compare)
        .map(target ->
            "`ctl upgrade finalize` activates version "
                + target
                + ". After that command, you can no longer roll back the upgrade.")
        .orElse("There is nothing to finalize.");
  }

  @Command(
      name = "finalize",
      description =
          "Activates the newest format version, if all nodes support it. Afterwards, you cannot"
              + " roll back to a release that does not support this version.")
  int finalizeUpgrade() {
    // Check everything first, because finalizing any part already prevents a rollback.
    var before = cluster();
    var obstacle = obstacle(before, plainGroups());
    if (obstacle.isPresent()) {
      throw new CommandException(ExitCode.FAILED, "Nothing was changed. " + obstacle.get());
    }
    var cluster =
        before.map(it -> PlacementCommands.post(ctl, "finalize", Map.of(), UpgradeStatus.class));
    return show(
        cluster,
        ctl.endpoints(TIMEOUT).post("/raft/finalize", Map.of(), GroupFormats.class).value());
  }
}
