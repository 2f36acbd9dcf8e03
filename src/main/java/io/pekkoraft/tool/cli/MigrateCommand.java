package io.pekkoraft.tool.cli;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.tool.migration.JdbcDatabase;
import io.pekkoraft.tool.migration.JdbcStorage;
import io.pekkoraft.tool.migration.Migration;
import io.pekkoraft.tool.migration.MigrationNode;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.RequiredIncludes;
import io.pekkoraft.tool.migration.Storage;
import java.io.File;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Copies an application's data between pekko-persistence-jdbc and the replicated journal. */
@Command(
    name = "migrate",
    description = {
      "Copies events, snapshots and durable states from or to the PostgreSQL tables of"
          + " pekko-persistence-jdbc.",
      "Stop the application first: the command runs in place of one of its nodes. If it is"
          + " interrupted, run it again."
    },
    subcommands = {
      MigrateCommand.FromJdbc.class,
      MigrateCommand.ToJdbc.class,
      MigrateCommand.Serve.class
    })
final class MigrateCommand {
  private static final String DATA_DIRECTORY = "pekko-raft.data-dir";

  abstract static class Subcommand implements Runnable {
    @Spec CommandSpec spec;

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

    final MigrationNode startNode() {

      var file = RequiredIncludes.parse(config);
      var options = ConfigFactory.parseMap(data == null ? Map.of() : Map.of(DATA_DIRECTORY, data));
      var node =
          MigrationNode.start(
              options.withFallback(ConfigFactory.defaultOverrides()).withFallback(file));
      var directory = node.system().settings().config().getString(DATA_DIRECTORY);
      var mode =
          Placement.isClusterNode(node.system())
              ? "as a node of a Pekko Cluster"
              : "without Pekko Cluster. A cluster will refuse this directory";
      report("The node runs on " + new File(directory).getAbsolutePath() + ", " + mode + ".");
      return node;
    }

    final void report(String line) {
      spec.commandLine().getErr().println(line);
    }
  }

  @Command(
      name = "serve",
      description =
          "Runs the replicas of this node until Ctrl-C, while another node of the cluster copies.")
  static final class Serve extends Subcommand {
    @Override
    public void run() {
      startNode();
    }
  }

  @Command(
      name = "from-jdbc",
      description = "Copies the tables into the replicated journal, and compares both.")
  static final class FromJdbc extends Copy {
    @Override
    void between(JdbcStorage tables, RaftStorage journal) {
      copy(tables, journal);
    }
  }

  @Command(
      name = "to-jdbc",
      description = "Copies the replicated journal into the tables, and compares both.")
  static final class ToJdbc extends Copy {
    @Override
    void between(JdbcStorage tables, RaftStorage journal) {
      copy(journal, tables);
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
        names = "--tag",
        paramLabel = "TAG",
        split = ",",
        description =
            "Prints the offset from which a projection of events with this tag continues.")
    private List<String> eventTags = new ArrayList<>();

    @Option(
        names = "--state-tag",
        paramLabel = "TAG",
        split = ",",
        description = "Like --tag, for durable states.")
    private List<String> stateTags = new ArrayList<>();

    @Option(names = "--dry-run", description = "Only checks that everything can be copied.")
    private boolean isDryRun;

    @Option(names = "--progress", description = "Shows a progress bar even without a terminal.")
    private boolean showsProgress;

    abstract void between(JdbcStorage tables, RaftStorage journal);

    @Override
    public void run() {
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
        try (var node = startNode()) {
          report("Waiting for the groups. On a cluster, run `migrate serve` on the other nodes.");
          between(tables, new RaftStorage(node.system()));
        }
      } catch (CompletionException e) {
        throw new CommandException(ExitCode.FAILED, e.getCause().getMessage());
      }
    }

    final void copy(Storage source, Storage target) {
      var out = spec.commandLine().getOut();
      out.println(migrate(source, target));
      if (!isDryRun) {
        out.println(
            """

            The stored offsets of projections are not valid for the copy. For each projection:
            - delete its offset and its view, so that it reads from the beginning; or
            - if it had processed everything, set its row of the offset table to the values that
              --tag or --state-tag prints. Do so before the application starts.\
            """);
        eventTags.forEach(tag -> printOffset(target, new Feed(Feed.Kind.EVENTS_BY_TAG, tag)));
        stateTags.forEach(tag -> printOffset(target, new Feed(Feed.Kind.STATES_BY_TAG, tag)));
      }
    }

    private String migrate(Storage source, Storage target) {
      try (var bars =
          new Bars(spec.commandLine().getErr(), showsProgress || StandardOutput.isTerminal())) {
        var migration = new Migration(source, target, bars);
        if (isDryRun) {
          migration.check();
          return "Everything can be copied. Nothing was changed.";
        }
        var totals = migration.run();
        return String.format(
            Locale.ROOT,
            "Both sides are equal. Persistence ids: %d, events: %d, snapshots: %d, durable states:"
                + " %d.",
            totals.ids(),
            totals.events(),
            totals.snapshots(),
            totals.states());
      }
    }

    private void printOffset(Storage target, Feed feed) {
      var offset = target.endOf(feed);
      spec.commandLine()
          .getOut()
          .printf(
              Locale.ROOT,
              "%s %s: SET current_offset = '%s', manifest = '%s'%n",
              feed.isOfStates() ? "state tag" : "tag",
              feed.name(),
              offset.value(),
              offset.manifest());
    }
  }

  /** One progress bar for each pass. */
  private static final class Bars implements Migration.Progress, AutoCloseable {
    private final Supplier<ProgressBar> newBar;
    private ProgressBar bar;
    private String pass = "";

    Bars(PrintWriter out, boolean isShown) {
      newBar = () -> new ProgressBar(out, isShown);
      bar = newBar.get();
    }

    @Override
    public void begin(String newPass, long ids) {
      pass = newPass;
      bar = newBar.get();
      bar.addToTotal(ids);
      bar.addToCompleted(0, pass);
    }

    @Override
    public void advance() {
      bar.addToCompleted(1, pass);
    }

    @Override
    public void close() {
      bar.close();
    }
  }
}
