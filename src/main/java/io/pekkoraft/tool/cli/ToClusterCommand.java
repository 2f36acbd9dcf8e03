package io.pekkoraft.tool.cli;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreResult;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.admin.backup.BackupNode;
import io.pekkoraft.internal.admin.backup.BackupWriter;
import io.pekkoraft.internal.common.files.FormatMarker;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.tool.migration.MigrationNode;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Backs up the data directory of a stopped JVM, and restores it as a cluster. */
@Command(
    name = "to-cluster",
    description = {
      "Writes the data directories of a new Pekko Cluster from that of an application without one.",
      "DIR keeps its data, and needs free space for an uncompressed copy of it."
    })
final class ToClusterCommand extends JournalCommand.DirectoryCommand {
  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "NEW-DIR",
      description = "A new or empty data directory for each node.")
  private List<Path> targets;

  @Mixin private BackupCommand.Progress progress;

  private int groups;

  @Override
  public Integer call() {
    var exitCode = verify(Ansi.AUTO.enabled(), this::examine);
    if (exitCode == ExitCode.OK) {
      var result = progress.of(this::convert);
      journal.println(
          "Start one node on each of "
              + targets
              + ", with pekko-raft.event-store { groups = "
              + result.groups()
              + ", replicas = "
              + result.replicas()
              + " }. Projections continue from their offsets. Later writes to ["
              + directory
              + "] do not reach the cluster.");
    }
    return exitCode;
  }

  private int examine(DataVerifier.Report report) {
    if (!report.isIntact()) {
      VerifyCommand.print(journal.out(), directory, report);
      return ExitCode.DAMAGED;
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
        || !names.stream().allMatch(name -> name.matches(Placement.GROUP_PREFIX + "[0-9]+"))) {
      throw refusal(
          "also has plain groups, or actors on the local journal, which this command would leave"
              + " behind. Use `ctl backup` and `backup restore`; they include plain groups.");
    }
    groups = names.size();
    return ExitCode.OK;
  }

  private CommandException refusal(String problem) {
    return new CommandException(
        ExitCode.FAILED, "[" + directory + "] " + problem + " Nothing was changed.");
  }

  private RestoreResult convert(Consumer<BackupProgress> listener) {
    var backup = directory.resolve("to-cluster-" + UUID.randomUUID());
    try {
      backUp(backup, listener);
      return Backups.restore(backup, RestoreTarget.of(targets).withCluster(true), listener);
    } finally {
      Stream.ofNullable(backup.toFile().listFiles()).flatMap(Stream::of).forEach(File::delete);
      backup.toFile().delete();
    }
  }

  private void backUp(Path backup, Consumer<BackupProgress> listener) {
    var settings =
        Map.of(
            "data-dir",
            directory.toString(),
            "snapshots.dir",
            DataVerifier.snapshotsDirectory(directory, snapshots).toString(),
            "event-store.groups",
            groups);
    try (var node = MigrationNode.start(ConfigFactory.parseMap(settings).atKey("pekko-raft"))) {
      Node.get(node.system()).ready().toCompletableFuture().join();
      new BackupWriter(backup, Long.MAX_VALUE, listener, () -> false)
          .write(BackupNode.get(node.system())::stream);
    } catch (CompletionException e) {
      throw new CommandException(ExitCode.FAILED, e.getCause().getMessage());
    }
  }
}
