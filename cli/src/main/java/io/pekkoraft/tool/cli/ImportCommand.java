package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.tool.migration.JournalImport;
import io.pekkoraft.tool.migration.MigrationSource;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.RowRules;
import io.pekkoraft.tool.migration.SourceFindings;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Scanner;
import org.apache.pekko.actor.typed.ActorSystem;
import picocli.CommandLine.Option;

/**
 * The base class of the {@code migrate from-*} commands, which copy a {@link MigrationSource} into
 * the replicated journal (this library's Pekko Persistence plugin). A subclass opens the source.
 * This class starts a node, checks that the source can be copied, and runs the copy. It also
 * reports the <em>differences</em>, which are the findings of that check that do not prevent the
 * copy (see {@link SourceFindings}).
 */
abstract class ImportCommand extends MigrateCommand.Copy {
  @Option(
      names = "--skip-outdated-snapshots",
      description =
          "Leaves out a snapshot that is too large to copy, if its entity has a newer snapshot.")
  private boolean skipsOutdatedSnapshots;

  @Option(
      names = "--accept-unordered-offsets",
      description =
          "Copies an event even if its offset is lower than that of the entity's previous event.")
  private boolean acceptsUnorderedOffsets;

  @Option(
      names = "--rename-akka-classes",
      description =
          "Replaces the name of an Akka class in a serializer manifest with the name of the"
              + " corresponding Pekko class.")
  private boolean renamesAkkaClasses;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description =
          "Writes all problems and differences that the command finds to this new file, one on each"
              + " line.")
  private Path reportFile;

  /**
   * Validates the options and connects to the source. This method is called before the node is
   * started.
   */
  abstract MigrationSource open();

  RaftStorage target(ActorSystem<?> system) {
    return RaftStorage.ofAllNamespaces(system);
  }

  /**
   * Copies the source into the journal, or only checks the source in a dry run. Returns the text to
   * print as the result.
   */
  String copy(MigrationSource source, RaftStorage journal) {
    return run(source, journal, /* isFinal= */ true);
  }

  @Override
  public final Integer call() throws InterruptedException {
    requireUsage(
        reportFile == null || !Files.exists(reportFile),
        reportFile + " already exists. Use --report with a file that does not exist yet.");
    try (var source = open()) {
      return onNode(this::target, journal -> copy(source, journal));
    }
  }

  final String run(MigrationSource source, RaftStorage journal, boolean isFinal) {
    // Append to the report file instead of overwriting it. With --ask, one command copies several
    // times, and a later copy may check only the new rows of the source, so it would not report the
    // problems in the earlier rows again.
    try (var report =
        new PrintWriter(
            reportFile == null
                ? Writer.nullWriter()
                : Channels.newWriter(
                    DataDirectory.openPrivate(reportFile, CREATE, APPEND, WRITE), UTF_8))) {
      var findings = new SourceFindings(report::println);
      var rules =
          new RowRules(
              findings, skipsOutdatedSnapshots, acceptsUnorderedOffsets, renamesAkkaClasses);
      try (var copy = JournalImport.plan(source, journal, rules, passes())) {
        if (report.checkError()) {
          throw new IOException(reportFile + " can't be written. Nothing was changed.");
        }
        warn("New or changed persistence ids: " + copy.changedIds() + ".");
        var result =
            isDryRun
                ? MigrateCommand.CHECKED
                : isFinal
                    ? MigrateCommand.EQUAL + copy.finish() + "\n" + copy.continuation()
                    : "Copied so far. " + copy.copy();
        var differences = findings.differences();
        return differences.isEmpty() ? result : result + "\nExceptions:\n" + differences;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * The base class of the imports from a database to which the old application may still be
   * writing. With {@code --live} or {@code --ask}, most data is copied while that application runs,
   * and a final copy transfers the rest after the application has stopped. The data is copied into
   * a single namespace (one tenant) of the replicated journal.
   */
  abstract static class Live extends ImportCommand {
    private static final String RUN_AGAIN =
        "To finish, stop the application, and run the command without --live.";
    private static final String ANSWER =
        "Press Enter to copy the latest changes. To finish, stop the old application, and type"
            + " `stopped`.";

    @Option(
        names = "--live",
        description =
            "Copies while the old application is still running. To finish, stop the application,"
                + " and run the command again without this option.")
    private boolean isLive;

    @Option(
        names = "--ask",
        description =
            "Like --live, but keeps the node running, and copies again for each line of standard"
                + " input. The line `stopped` starts the final copy.")
    private boolean asks;

    @Option(
        names = "--namespace",
        paramLabel = "NAME",
        description =
            "The namespace of the replicated journal to copy into. It is needed only if the journal"
                + " keeps several tenants in separate namespaces.")
    private String namespace = "";

    @Override
    RaftStorage target(ActorSystem<?> system) {
      return new RaftStorage(system, Namespace.named(namespace));
    }

    @Override
    String copy(MigrationSource source, RaftStorage journal) {
      if (!asks || isDryRun) {
        return run(source, journal, !isLive) + (isLive && !isDryRun ? "\n" + RUN_AGAIN : "");
      }
      var answers = new Scanner(System.in, StandardCharsets.UTF_8);
      do {
        warn(run(source, journal, /* isFinal= */ false) + "\n" + ANSWER);
        if (!answers.hasNextLine()) {
          throw new CommandException(
              ExitCode.FAILED,
              "Standard input was closed before the line `stopped`, so the final copy has not run. "
                  + RUN_AGAIN);
        }
      } while (!answers.nextLine().strip().equals("stopped"));
      return run(source, journal, /* isFinal= */ true);
    }
  }
}
