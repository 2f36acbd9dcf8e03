package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.Source;
import io.pekkoraft.tool.migration.file.ExportSource;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Imports a file in the format of {@code ctl export}. */
@Command(
    name = "from-export",
    description =
        "Copies a full export into empty data directories, with all namespaces, offsets,"
            + " projections and views.")
final class FromExportCommand extends ImportCommand {
  @Parameters(paramLabel = "EXPORT", description = "A file of `ctl export`, or one in its format.")
  private Path file;

  @Option(
      names = "--accept-edits",
      description =
          "Confirms that projections must be reset if the ids, tags or payloads that they have read"
              + " were edited.")
  private boolean acceptsEdits;

  @Option(
      names = "--keep-projection",
      paramLabel = "NAME",
      description = "Lets this projection continue, because the edits do not change its results.")
  private Set<String> keptProjections = new HashSet<>();

  @Override
  Source open() {
    requireUsage(Files.isRegularFile(file), "[" + file + "] is not a file.");
    return new ExportSource(file, acceptsEdits, keptProjections);
  }

  @Override
  String copy(Source source, RaftStorage journal) {
    if (!isDryRun) {
      journal.markIfEmpty();
    }
    return super.copy(source, journal);
  }
}
