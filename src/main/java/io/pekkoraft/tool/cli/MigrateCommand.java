package io.pekkoraft.tool.cli;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.tool.migration.Export;
import io.pekkoraft.tool.migration.Import;
import io.pekkoraft.tool.migration.JdbcDatabase;
import io.pekkoraft.tool.migration.JdbcSource;
import io.pekkoraft.tool.migration.JdbcStorage;
import io.pekkoraft.tool.migration.MigrationNode;
import io.pekkoraft.tool.migration.Passes;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.RequiredIncludes;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Copies an application's data between pekko-persistence-jdbc and the replicated journal. */
@Command(
    name = "migrate",
    description = {
      "Copies events, snapshots and durable states from or to the PostgreSQL tables of"
          + " pekko-persistence-jdbc.",
      "The command runs in place of one of the application's nodes. If it is interrupted, run it"
          + " again."
    },
    subcommands = {
      MigrateCommand.FromJdbc.class,
      MigrateCommand.ToJdbc.class,
      MigrateCommand.Serve.class
    })
final class MigrateCommand {
  private static final String DATA_DIRECTORY = "pekko-raft.data-dir";
  private static final String NO_CLUSTER =
      "The configuration is not that of a cluster node: it does not include pekko-raft.";
  private static final String CHECKED = "Everything can be copied. Nothing was changed.";
  private static final String EQUAL = "Both sides are equal. ";

  abstract static class Subcommand extends CliCommand implements Callable<Integer> {

    @Option(
        names = "--config",
        required = true,
        paramLabel = "FILE",
        description = "This node's configuration for the replicated journal, in HOCON.")
    private File config;

    @Option(
        names = {"-d", "--data"},
        paramLabel = "DIR",
        description = "Replaces pekko-raft.data-dir of the configuration.")
    private String data;

    final Config settings() {
      var options = ConfigFactory.parseMap(data == null ? Map.of() : Map.of(DATA_DIRECTORY, data));
      return options
          .withFallback(ConfigFactory.defaultOverrides())
          .withFallback(RequiredIncludes.parse(config));
    }
  }

  @Command(
      name = "serve",
      description =
          "Runs the replicas of this node until Ctrl-C, while another node of the cluster copies.")
  static final class Serve extends Subcommand {
    @Override
    public Integer call() throws InterruptedException {
      var settings = settings();
      if (!MigrationNode.isForCluster(settings)) {
        throw new CommandException(ExitCode.USAGE, NO_CLUSTER);
      }
      try (var node = MigrationNode.startForCopy(settings)) {
        var journal = new RaftStorage(node.system(), Namespace.DEFAULT);
        var reported = "";
        while (!node.system().getWhenTerminated().toCompletableFuture().isDone()) {
          var status = guard(journal);
          if (!status.equals(reported)) {
            warn(status);
            reported = status;
          }
          Thread.sleep(250);
        }
        return ExitCode.FAILED;
      }
    }

    private static String guard(RaftStorage journal) {
      try {
        return journal.guardDirectory()
            ? "A copy is unfinished: the application will refuse this node's data directory."
            : "No copy is unfinished. Press Ctrl-C when the copying node has ended.";
      } catch (CompletionException e) {
        return "Waiting for a quorum.";
      }
    }
  }

  @Command(
      name = "from-jdbc",
      description =
          "Copies into the replicated journal what has changed in the tables since the last run."
              + " Projections keep their offsets.")
  static final class FromJdbc extends Copy {
    private static final String RUN_AGAIN =
        "To finish, stop the application, and run the command without --live.";
    private static final String ANSWER =
        "Press Enter to catch up. To finish, stop the application, and type `stopped`.";

    @Option(
        names = "--live",
        description =
            "Copies while the old application runs. A last run without this option copies the"
                + " rest.")
    private boolean isLive;

    @Option(
        names = "--ask",
        description =
            "Like --live, but keeps the node running, and copies again for each line of standard"
                + " input. The line `stopped` starts the final copy.")
    private boolean asks;

    @Option(
        names = "--skip-outdated-snapshots",
        description = "Leaves out a snapshot that is too large, if its entity has a newer one.")
    private boolean skipsOutdatedSnapshots;

    @Override
    String between(JdbcStorage tables, RaftStorage journal, Passes passes) {
      var source = tables.asSource(skipsOutdatedSnapshots);
      if (!asks || isDryRun) {
        return run(source, journal, passes, !isLive);
      }
      var answers = new Scanner(System.in, StandardCharsets.UTF_8);
      do {
        warn(run(source, journal, passes, /* isFinal= */ false));
        if (!answers.hasNextLine()) {
          throw new CommandException(
              ExitCode.FAILED, "The input has ended before the final copy. " + RUN_AGAIN);
        }
      } while (!answers.nextLine().strip().equals("stopped"));
      return run(source, journal, passes, /* isFinal= */ true);
    }

    private String run(JdbcSource source, RaftStorage journal, Passes passes, boolean isFinal) {
      var copy = Import.plan(source, journal, passes);
      warn("New or changed persistence ids: " + copy.changedIds() + ".");
      var skipped =
          skipsOutdatedSnapshots
              ? " Outdated snapshots left out: " + source.skippedSnapshots() + "."
              : "";
      if (isDryRun) {
        return CHECKED + skipped;
      }
      return isFinal
          ? EQUAL + copy.finish() + skipped + "\nProjections continue from their stored offsets."
          : "Copied so far. " + copy.copy() + skipped + "\n" + (asks ? ANSWER : RUN_AGAIN);
    }
  }

  @Command(
      name = "to-jdbc",
      description =
          "Copies the replicated journal of a stopped application into the tables, and compares"
              + " both.")
  static final class ToJdbc extends Copy {
    @Override
    String between(JdbcStorage tables, RaftStorage journal, Passes passes) {
      var others = namespace == null ? journal.otherNamespaces() : List.of();
      if (!others.isEmpty()) {
        throw new CommandException(
            ExitCode.USAGE,
            "The journal also has the namespaces "
                + others
                + ". Copy each into its own tables with --namespace; '' is the default one.");
      }
      var copy = new Export(journal, tables, passes);
      if (isDryRun) {
        copy.check();
        return CHECKED;
      }
      return EQUAL
          + copy.run()
          + String.format(
              Locale.ROOT,
              """

              The stored offsets of projections are not valid for the tables. Before the application starts,
              delete the offset and view of each projection, or, if it had processed everything, set its
              current_offset to '%d' (events) or '%d' (durable states).\
              """,
              tables.lastEventOffset(),
              tables.lastStateOffset());
    }
  }

  abstract static class Copy extends Subcommand {
    @Option(
        names = "--url",
        paramLabel = "JDBC-URL",
        description = "The database. With a password, prefer the variable PEKKO_RAFT_JDBC_URL.")
    private String url;

    @Option(
        names = "--table",
        paramLabel = "DEFAULT=NAME",
        description = "Another name for event_journal, event_tag, snapshot or durable_state.")
    private Map<String, String> tableNames = new HashMap<>();

    @Option(
        names = "--namespace",
        paramLabel = "NAME",
        description = "The namespace in the replicated journal, for one of several tenants.")
    String namespace;

    @Option(
        names = "--no-cluster",
        description = "Confirms that the application runs in one JVM, without Pekko Cluster.")
    private boolean isWithoutCluster;

    @Option(names = "--dry-run", description = "Only checks that everything can be copied.")
    boolean isDryRun;

    @Mixin private ProgressBar progress;

    /** Returns the result to print. */
    abstract String between(JdbcStorage tables, RaftStorage journal, Passes passes);

    @Override
    public Integer call() throws InterruptedException {
      if (url == null) { // As the option's default value, each $$ in a password would become $.
        url = System.getenv("PEKKO_RAFT_JDBC_URL");
      }
      if (url == null || !url.startsWith("jdbc:postgresql:")) {
        throw new CommandException(
            ExitCode.USAGE,
            "Set --url or PEKKO_RAFT_JDBC_URL to jdbc:postgresql://HOST/DATABASE?user=USER. Other"
                + " databases are not supported.");
      }
      if (!JdbcStorage.TABLES.containsAll(tableNames.keySet())) {
        throw new CommandException(
            ExitCode.USAGE, "--table must begin with one of " + JdbcStorage.TABLES + ".");
      }
      try (var database = new JdbcDatabase(url)) {
        var tables = new JdbcStorage(database, tableNames);
        copyWith(tables, Namespace.named(Objects.requireNonNullElse(namespace, "")));
        return ExitCode.OK;
      }
    }

    private void copyWith(JdbcStorage tables, Namespace tenant) throws InterruptedException {
      var settings = settings();
      if (MigrationNode.isForCluster(settings) == isWithoutCluster) {
        throw new CommandException(
            ExitCode.USAGE,
            isWithoutCluster
                ? "The configuration is that of a cluster node. Remove --no-cluster."
                : NO_CLUSTER + " If the application runs in one JVM, add --no-cluster.");
      }
      try (var node = MigrationNode.startForCopy(settings)) {
        warn("Waiting for the groups. On a cluster, run `migrate serve` on the other nodes.");
        var journal = new RaftStorage(node.system(), tenant);
        warn("The replicated journal is " + node.awaitAllNodes() + ".");
        journal.guardDirectory();
        out().println(between(tables, journal, new Passes(progress)));
      }
    }
  }
}
