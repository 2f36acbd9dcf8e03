package io.pekkoraft.tool.cli;

import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code journal} command, whose subcommands verify or dump the data directory of a stopped
 * node, or convert it for use on Pekko Cluster. The command is named after the write-ahead log in
 * that directory. The node's Raft peers store their terms, votes and logs in this write-ahead log.
 */
@Command(
    name = "journal",
    description = "Inspects or converts a data directory. The node must not be running.",
    subcommands = {VerifyCommand.class, DumpCommand.class, ToClusterCommand.class})
final class JournalCommand {
  private JournalCommand() {}

  /**
   * The base class of the subcommands of {@code journal} that verify the whole data directory of a
   * stopped node.
   */
  abstract static class DirectoryCommand extends CliCommand implements Callable<Integer> {
    @Parameters(
        index = "0",
        paramLabel = "DIR",
        description = "The data directory of the node (pekko-raft.data-dir).")
    Path directory;

    @Option(names = "--snapshots", paramLabel = "DIR", description = ReadOnlyDataDir.SNAPSHOTS_HELP)
    private Path snapshots;

    @Mixin ProgressBar progress;

    final DataVerifier.Report verify() {
      try (var data = ReadOnlyDataDir.open(directory, snapshots)) {
        return DataVerifier.verify(data, progress);
      }
    }

    final Path snapshots() {
      return snapshots == null ? ReadOnlyDataDir.defaultSnapshots(directory) : snapshots;
    }
  }
}
