package io.pekkoraft.tool.cli;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreResult;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.recovery.backup.BackupExclusions;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.BackupWriter;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.tool.migration.MigrationNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The {@code journal to-cluster} command, which converts an event store (this library's storage for
 * Pekko Persistence) that ran in a single JVM into the data directories of a new Pekko Cluster. The
 * command starts a temporary node on the stopped application's data directory, takes a backup, and
 * restores that backup into the new directories.
 */
@Command(
    name = "to-cluster",
    description = {
      "Converts the data directory of an application that ran without Pekko Cluster into the data"
          + " directories of a new cluster.",
      "The data in DIR is kept. The command writes a temporary backup of that data into DIR, and"
          + " needs free disk space for it."
    })
final class ToClusterCommand extends JournalCommand.DirectoryCommand {
  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "NEW-DIR",
      description = "A new or empty data directory for each node.")
  private List<Path> targets;

  @Override
  public Integer call() {
    var groups = countEventGroups(verify());
    var result = progress.of(listener -> convert(groups, listener));
    println(
        String.format(
            Locale.ROOT,
            "Start one node on each of %s, with pekko-raft.placement.replicas = %d and"
                + " pekko-raft.event-store.groups = %d. Projections continue from their offsets."
                + " Later writes to [%s] do not reach the cluster.",
            targets,
            result.replicas(),
            result.groups(),
            directory));
    return ExitCode.OK;
  }

  /**
   * Returns the number of event groups (the Raft groups of the event store) in the directory.
   *
   * @throws CommandException if the report shows damage, or if the directory has no event store
   *     that was written without a cluster. The exception is also thrown if the directory has data
   *     that the conversion would leave behind: the application's own Raft groups, or events that
   *     persistent actors have written directly to the journal in which the node's peers store
   *     their Raft logs
   */
  private int countEventGroups(DataVerifier.Report report) {
    if (!report.isIntact()) {
      throw VerifyCommand.damaged(this, report, "");
    }
    var names =
        report.peers().stream()
            .map(peer -> peer.name().group())
            .filter(name -> !name.equals(PlacementTable.GROUP))
            .toList();
    if (!FormatMarker.isOfOneJvm(directory) || names.isEmpty()) {
      throw refusal("has no event store that was written without a cluster.");
    }
    if (report.otherActors() > 0
        || !names.stream()
            .allMatch(name -> GroupLayout.numberIn(name, Placement.GROUP_PREFIX).isPresent())) {
      throw refusal(
          "also contains plain groups (Raft groups that the application spawns with RaftGroup), or"
              + " events that persistent actors wrote directly to the node's embedded journal. This"
              + " command would not convert that data. Use `ctl backup` and `backup restore`; they"
              + " include plain groups.");
    }
    return (int) names.stream().distinct().count();
  }

  private CommandException refusal(String problem) {
    return new CommandException(
        ExitCode.FAILED, "[" + directory + "] " + problem + " Nothing was changed.");
  }

  private RestoreResult convert(int groups, Consumer<BackupProgress> listener) {
    var backup = directory.resolve("to-cluster-" + UUID.randomUUID());
    try {
      backUp(groups, backup, listener);
      return Backups.restore(backup, RestoreTarget.of(targets).withCluster(true), listener);
    } finally {
      delete(backup);
    }
  }

  private static void delete(Path backup) {
    try {
      DataDirectory.deleteTree(backup);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "The temporary backup ["
              + backup
              + "] could not be deleted. Delete it manually, because it may contain a copy of the"
              + " data.",
          e);
    }
  }

  private void backUp(int groups, Path backup, Consumer<BackupProgress> listener) {
    var settings =
        Map.of(
            "data-dir",
            directory.toString(),
            "snapshots.dir",
            snapshots().toString(),
            "event-store.groups",
            groups);
    try (var node = MigrationNode.start(ConfigFactory.parseMap(settings).atKey("pekko-raft"))) {
      Node.get(node.system()).ready().toCompletableFuture().join();
      new BackupWriter(backup, Long.MAX_VALUE, listener, () -> false)
          .write(() -> BackupNode.get(node.system()).stream(BackupExclusions.NONE));
    }
  }
}
