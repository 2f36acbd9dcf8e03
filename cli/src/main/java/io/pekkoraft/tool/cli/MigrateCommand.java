package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.tool.migration.MigrationNode;
import io.pekkoraft.tool.migration.PassRunner;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.RequiredIncludes;
import java.io.File;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code migrate} command, whose subcommands copy an application's data between another journal
 * and the replicated journal (this library's Pekko Persistence plugin). A subcommand starts a node
 * with the application's configuration, in place of one of the application's nodes. In a cluster,
 * the other nodes run {@code migrate serve} in the meantime, so that the replicated journal's
 * replicas on those nodes are available.
 */
@Command(
    name = "migrate",
    description = {
      "Copies events, snapshots and durable states from another journal into the replicated"
          + " journal, or back to pekko-persistence-jdbc.",
      "The command runs in place of one of the application's nodes. If it is interrupted, run it"
          + " again."
    },
    subcommands = {
      FromJdbcCommand.class,
      FromExportCommand.class,
      FromCassandraCommand.class,
      ToJdbcCommand.class,
      MigrateCommand.Serve.class
    })
final class MigrateCommand {
  private static final String DATA_DIRECTORY = "pekko-raft.data-dir";
  private static final String NO_CLUSTER =
      "The configuration is not that of a cluster node: it does not include pekko-raft.";
  static final String CHECKED = "Everything can be copied. Nothing was changed.";
  static final String EQUAL = "Both sides are equal. ";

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
        description = "The data directory. It overrides pekko-raft.data-dir in the configuration.")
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
          "Runs the replicas of this node while another node of the cluster copies the data. Stop"
              + " it with Ctrl-C.")
  static final class Serve extends Subcommand {
    @Override
    public Integer call() throws InterruptedException {
      var settings = settings();
      requireUsage(MigrationNode.isForCluster(settings), NO_CLUSTER);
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
            ? "A copy is unfinished: the application will not start on this node's data directory."
                + " Keep this command running until the copy has finished."
            : "No copy is unfinished. Press Ctrl-C after the command on the node that copies the"
                + " data has exited.";
      } catch (CompletionException e) {
        return "Waiting for a quorum.";
      }
    }
  }

  abstract static class Copy extends Subcommand {
    @Option(
        names = "--no-cluster",
        description = "Confirms that the application runs in one JVM, without Pekko Cluster.")
    private boolean isWithoutCluster;

    @Option(names = "--dry-run", description = "Only checks that everything can be copied.")
    boolean isDryRun;

    @Mixin private ProgressBar progress;

    final PassRunner passes() {
      return new PassRunner(progress);
    }

    /**
     * Starts a node, runs the copy on that node, prints the result, and stops the node.
     *
     * @param storage creates the access to the replicated journal from the node's actor system
     * @param copy performs the copy, and returns the text to print
     */
    final int onNode(
        Function<ActorSystem<?>, RaftStorage> storage, Function<RaftStorage, String> copy)
        throws InterruptedException {
      var settings = settings();
      requireUsage(
          MigrationNode.isForCluster(settings) != isWithoutCluster,
          isWithoutCluster
              ? "The configuration is that of a cluster node. Remove --no-cluster."
              : NO_CLUSTER + " If the application runs in one JVM, add --no-cluster.");
      try (var node = MigrationNode.startForCopy(settings)) {
        if (!isWithoutCluster) {
          warn(
              "Waiting for the replicated journal's Raft groups to become available. Run `migrate"
                  + " serve` on the other nodes.");
        }
        var journal = storage.apply(node.system());
        warn("The replicated journal is " + node.awaitAllNodes() + ".");
        journal.guardDirectory();
        out().println(PrintableText.lines(copy.apply(journal)));
        return ExitCode.OK;
      }
    }
  }
}
