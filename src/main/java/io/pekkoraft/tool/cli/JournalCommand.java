package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.WalException;
import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.internal.raft.wal.ReadOnlyWal;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.ToIntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** Inspects and repairs the data directory of a node that is not running. */
@Command(
    name = "journal",
    description = {"Inspects and repairs a data directory. The node must not be running."},
    subcommands = {
      VerifyCommand.class,
      DumpCommand.class,
      AcceptLossCommand.class,
      ForceNewGroupCommand.class,
      ToClusterCommand.class
    })
final class JournalCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "A subcommand is required.");
  }

  PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /**
   * Prints a line with its control characters escaped, because the text may come from a damaged
   * file.
   */
  void println(String line) {
    out().println(PrintableText.line(line));
  }

  PrintWriter err() {
    return spec.commandLine().getErr();
  }

  /** A subcommand that verifies the whole data directory before it acts. */
  abstract static class DirectoryCommand implements Callable<Integer> {
    @ParentCommand JournalCommand journal;

    @Parameters(index = "0", paramLabel = "DIR", description = "pekko-raft.data-dir of the node.")
    Path directory;

    @Option(
        names = "--snapshots",
        paramLabel = "DIR",
        description =
            "pekko-raft.snapshots.dir of the node. Default: snapshots in the data directory.")
    Path snapshots;

    /**
     * Verifies the directory.
     *
     * @param onReport receives the report while the directory is still locked
     * @return the result of {@code onReport}
     * @throws CommandException when {@code directory} can't be opened
     */
    final int verify(boolean showProgress, ToIntFunction<DataVerifier.Report> onReport) {
      try (var progress = new ProgressBar(journal.err(), showProgress)) {
        return DataVerifier.verify(
            directory,
            DataVerifier.snapshotsDirectory(directory, snapshots),
            progress,
            report -> {
              progress.clear();
              return onReport.applyAsInt(report);
            });
      } catch (WalException.NotOpened e) {
        throw notOpened(directory, e);
      }
    }
  }

  static CommandException notOpened(Path directory, WalException.NotOpened e) {
    var subdirectory = directory.resolve("journal");
    var hint = ReadOnlyWal.exists(subdirectory) ? " Did you mean [" + subdirectory + "]?" : "";
    return new CommandException(ExitCode.FAILED, sentence(e.getMessage()) + hint);
  }

  private static String sentence(String text) {
    return Character.toUpperCase(text.charAt(0))
        + text.substring(1)
        + (text.endsWith(".") ? "" : ".");
  }
}
