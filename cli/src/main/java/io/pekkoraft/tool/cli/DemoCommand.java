package io.pekkoraft.tool.cli;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.tool.demo.Demo;
import io.pekkoraft.tool.demo.TicketOfficeDemo;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code demo} command, which runs a demo cluster in this process: either the key-value store
 * or, with {@code --sharding}, the ticket office. The command returns when the demo has started,
 * and the demo keeps running until the process is stopped.
 */
@Command(
    name = "demo",
    description = {
      "Runs three peers of a replicated key-value store in this process, with HTTP and a"
          + " dashboard.",
      "Stop it with Ctrl-C. The data is kept for the next start."
    })
final class DemoCommand extends StartCommand {
  @Option(
      names = "--host",
      paramLabel = "HOST",
      description =
          "Address to listen on. Any address other than a loopback address requires TLS, or"
              + " java -Dpekko-raft.trusted-network=on. Default: 127.0.0.1.")
  private String host;

  @Option(
      names = {"-p", "--port"},
      paramLabel = "PORT",
      description = "Port to listen on; 0 selects a free port. Default: 8080.")
  private Integer port;

  @Option(
      names = {"-d", "--data"},
      paramLabel = "DIR",
      description = "Data directory. Default: ./data.")
  private Path data;

  @Option(
      names = "--sharding",
      description =
          "Runs the ticket office demo, which uses Cluster Sharding, instead of the key-value"
              + " store.")
  private boolean sharding;

  DemoCommand() {
    super("demo");
  }

  @Override
  void configureLog() {
    if (sharding && System.getenv("PEKKO_RAFT_LOG") == null) {
      System.setProperty("FAILOVER_LOG", "ERROR");
    }
  }

  @Override
  void start() {
    if (sharding) {
      System.out.println("Starting the nodes of the ticket office ...");
      TicketOfficeDemo.start(config());
    } else {
      System.out.println("Starting the key-value store: three peers ...");
      Demo.start(config());
    }
  }

  private Config config() {
    Map<String, Object> settings = new HashMap<>();
    putIfGiven(settings, "pekko-raft.demo.host", host);
    putIfGiven(settings, "pekko-raft.demo.port", port);
    putIfGiven(settings, "pekko-raft.data-dir", data == null ? null : data.toString());
    return ConfigFactory.parseMap(settings, "the command line").withFallback(ConfigFactory.load());
  }

  private static void putIfGiven(Map<String, Object> settings, String key, Object value) {
    if (value != null) {
      settings.put(key, value);
    }
  }
}
