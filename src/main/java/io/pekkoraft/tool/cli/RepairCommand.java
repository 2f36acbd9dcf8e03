package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.util.PrintableText;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;

/**
 * Removes unused files. It never removes damaged data, which may contain votes and acknowledged
 * entries.
 */
@Command(
    name = "repair",
    description = {
      "Removes unused files from an intact data directory.",
      "Unused files are incomplete or superseded snapshots. If the directory is damaged, the"
          + " command changes nothing and prints how to recover. Without --yes it only prints what"
          + " it would do."
    })
final class RepairCommand extends JournalCommand.DirectoryCommand {
  static final String DAMAGE_ADVICE =
      """
      If a line above mentions a version, a newer release may have written the data: verify it with that release first.
      Damaged data may have been acknowledged, so it can't be removed safely.
      If only the end of the journal or a snapshot is lost, start the node: peers on other nodes repair it.
      If only the event store is damaged, first move the subdirectory `state` away.
      Otherwise, if the other peers of the group are healthy, replace this peer:
        1. Move this directory away, or copy it.
        2. pekko-raft ctl remove PEER      on a running node
        3. Start this node with an empty directory.
        4. pekko-raft ctl add PEER         the leader sends it all data
      A node with entities on a Pekko Cluster needs only steps 1 and 3.
      If the other peers are not healthy, or are in this directory too, restore the whole directory from a backup.
      If this is the last copy, `pekko-raft journal force-new-group --salvage-to` keeps its usable part, except entities.\
      """;

  @Option(names = "--yes", description = "Makes the changes.")
  private boolean yes;

  @Option(
      names = "--backup",
      paramLabel = "DIR",
      description =
          "New directory for copies of the removed files. The default is the name of the data"
              + " directory with the suffix .removed.")
  private Path backup;

  @Override
  public Integer call() {
    return verify(Ansi.AUTO.enabled(), this::repair);
  }

  private int repair(DataVerifier.Report report) {
    if (!report.isIntact()) {
      VerifyCommand.print(journal.out(), directory, report);
      return ExitCode.DAMAGED;
    }
    if (report.unusedFiles().isEmpty()) {
      journal
          .out()
          .println("The data directory [" + directory + "] is intact, and has no unused files.");
      return ExitCode.OK;
    }
    report
        .unusedFiles()
        .forEach(file -> journal.out().println(PrintableText.line("Unused: " + file)));
    if (!yes) {
      journal
          .out()
          .println("Nothing was changed. With --yes, these files are copied and then removed.");
      return ExitCode.OK;
    }
    backUpAndRemove(report.unusedFiles(), DataVerifier.snapshotsDirectory(directory, snapshots));
    return ExitCode.OK;
  }

  /** Removes the files after all of them were copied and the copies are on disk. */
  private void backUpAndRemove(List<Path> files, Path snapshotsDirectory) {
    var backupDirectory = backup == null ? defaultBackup() : backup;
    if (Files.exists(backupDirectory)) {
      throw new CommandException(
          ExitCode.FAILED,
          "["
              + backupDirectory
              + "] exists already. Nothing was changed. Choose another directory with --backup.");
    }
    try {
      for (var file : files) {
        copyAndSync(file, backupDirectory.resolve(snapshotsDirectory.relativize(file)));
      }
    } catch (IOException e) {
      throw new CommandException(
          ExitCode.FAILED,
          "The unused files can't be copied to ["
              + backupDirectory
              + "]: "
              + e
              + ". No file was removed. Delete the incomplete copies, or choose another directory"
              + " with --backup.");
    }
    for (var file : files) {
      try {
        Files.delete(file);
      } catch (IOException e) {
        throw new CommandException(
            ExitCode.UNKNOWN, // Other files may have been removed.
            "An unused file can't be removed: "
                + e
                + ". Copies of all unused files are in ["
                + backupDirectory
                + "]. Check the permissions, and retry with another --backup.");
      }
    }
    journal
        .out()
        .println("The unused files were removed. Copies are in [" + backupDirectory + "].");
  }

  private Path defaultBackup() {
    var absolute = directory.toAbsolutePath().normalize();
    return absolute.resolveSibling(absolute.getFileName() + ".removed");
  }

  static void copyAndSync(Path from, Path to) throws IOException {
    DataDirectory.create(to.getParent());
    Files.copy(from, to);
    try (var channel = FileChannel.open(to, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    DataDirectory.sync(to.getParent());
  }
}
