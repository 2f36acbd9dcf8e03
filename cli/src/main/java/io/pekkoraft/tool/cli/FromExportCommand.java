package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import io.pekkoraft.tool.migration.MigrationSource;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.file.ExportSource;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code migrate from-export} command, which copies a JSON Lines file in the format of {@code
 * ctl export} into the replicated journal (this library's Pekko Persistence plugin).
 */
@Command(
    name = "from-export",
    description =
        "Copies a full export into empty data directories, with all namespaces, offsets,"
            + " projections and views.")
final class FromExportCommand extends ImportCommand {
  @Parameters(
      paramLabel = "EXPORT",
      description = "A file that `ctl export` has written, or another file in the same format.")
  private Path file;

  @Option(
      names = "--accept-edits",
      description =
          "Imports a file in which entities, events or states were edited or removed. Projections"
              + " are then not imported, so all of them must be rebuilt. Snapshots that cover an"
              + " edited event are left out.")
  private boolean acceptsEdits;

  @Option(
      names = "--accept-missing-snapshots",
      description =
          "Imports an entity that you have written or edited even if no snapshot includes its"
              + " deleted events.")
  private boolean acceptsMissingSnapshots;

  @Override
  MigrationSource open() {
    requireUsage(Files.isRegularFile(file), "[" + file + "] is not a file.");
    return new ExportSource(file, new ExportSource.Accepted(acceptsEdits, acceptsMissingSnapshots));
  }

  @Override
  String copy(MigrationSource source, RaftStorage journal) {
    if (!isDryRun) {
      journal.markIfEmpty();
    }
    return super.copy(source, journal);
  }
}
