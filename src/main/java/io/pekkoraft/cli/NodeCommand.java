package io.pekkoraft.cli;

import com.typesafe.config.ConfigException;
import io.pekkoraft.PeerId;
import io.pekkoraft.demo.NodeArguments;
import io.pekkoraft.demo.NodeArguments.HostPort;
import io.pekkoraft.demo.NodeProcess;
import io.pekkoraft.demo.StartupException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs one of several nodes, and returns when it has started. */
@Command(
    name = "node",
    description = {
      "Runs one node of a replicated key-value store. The other nodes are started with the same"
          + " --cluster.",
      "Nodes can be started in any order, and each accepts all requests. Ctrl-C transfers"
          + " leadership and stops the node."
    })
final class NodeCommand implements Runnable {
  @Option(names = "--id", required = true, paramLabel = "ID", description = "Id of this node.")
  private String id;

  @Option(
      names = "--cluster",
      required = true,
      paramLabel = "ID=HOST:PORT,...",
      description = "Addresses of all nodes, including this one, for messages between nodes.")
  private String cluster;

  @Option(
      names = "--http",
      defaultValue = "127.0.0.1:8080",
      paramLabel = "HOST:PORT",
      description = "Address for clients (127.0.0.1:8080).")
  private String http;

  @Option(
      names = {"-d", "--data"},
      required = true,
      paramLabel = "DIR",
      description = "Data directory of this node only. Use the same one at every start.")
  private Path data;

  @Option(names = "--config", paramLabel = "FILE", description = "Configuration file in HOCON.")
  private Path config;

  @Option(
      names = "--join",
      description =
          "Joins an existing group; add this node there with `ctl add`. Nodes whose --cluster does"
              + " not list this node learn its address when it announces itself.")
  private boolean joins;

  @Option(
      names = "--sharding",
      description = "Runs a ticket office with replicated entities instead of the key-value store.")
  private boolean sharding;

  @Option(
      names = "--plain",
      paramLabel = "JDBC-URL",
      description =
          "With --sharding: also runs the ticket office with plain event-sourced entities, with the"
              + " database that `pekko-raft database` runs.")
  private String plain;

  @Override
  public void run() {
    // Initializes the logging on this thread, because Pekko logs from many threads at once.
    LoggerFactory.getILoggerFactory();
    try {
      NodeProcess.start(
          new NodeArguments(
              PeerId.of(id),
              NodeArguments.parseCluster(cluster),
              HostPort.parse("--http", http, 0),
              data,
              Optional.ofNullable(config),
              joins,
              sharding,
              Optional.ofNullable(plain)));
    } catch (StartupException | ConfigException | IllegalArgumentException e) {
      throw new CommandException(ExitCode.FAILED, "The node can't start: " + e.getMessage());
    }
  }
}
