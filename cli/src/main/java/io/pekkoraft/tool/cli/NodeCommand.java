package io.pekkoraft.tool.cli;

import io.pekkoraft.PeerId;
import io.pekkoraft.tool.demo.NodeArguments;
import io.pekkoraft.tool.demo.NodeArguments.HostPort;
import io.pekkoraft.tool.demo.NodeProcess;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code node} command, which starts one node of a demo cluster that runs in several processes.
 * The command returns when the node accepts requests, and the node keeps running.
 */
@Command(
    name = "node",
    description = {
      "Runs one node of a replicated key-value store. The other nodes are started with the same"
          + " --cluster.",
      "Nodes can be started in any order, and each accepts all requests. Ctrl-C transfers"
          + " leadership and stops the node."
    })
final class NodeCommand extends StartCommand {
  /** The lowest port that {@code --http} accepts. Port 0 selects a free port. */
  private static final int LOWEST_HTTP_PORT = 0;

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
      description = "Address for clients. Default: 127.0.0.1:8080.")
  private String http;

  @Option(
      names = {"-d", "--data"},
      required = true,
      paramLabel = "DIR",
      description = "Data directory. Each node needs its own, and the same one at every start.")
  private Path data;

  @Option(names = "--config", paramLabel = "FILE", description = "Configuration file in HOCON.")
  private Path config;

  @Option(
      names = "--join",
      description =
          "Joins an existing group. The node waits until you add it with `ctl add`. The node"
              + " announces its address to the other nodes, so their --cluster option does not need"
              + " to list it.")
  private boolean joins;

  @Option(
      names = "--sharding",
      description =
          "Runs the ticket office demo, which uses Cluster Sharding, instead of the key-value"
              + " store.")
  private boolean sharding;

  NodeCommand() {
    super("node");
  }

  @Override
  void start() {
    NodeProcess.start(
        new NodeArguments(
            PeerId.of(id),
            NodeArguments.parseCluster(cluster),
            HostPort.parse("--http", http, LOWEST_HTTP_PORT),
            data,
            Optional.ofNullable(config),
            joins,
            sharding));
  }
}
