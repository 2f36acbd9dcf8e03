package io.pekkoraft.tool.demo;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.tool.demo.NodeArguments.HostPort;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.pekko.actor.Address;

/** Builds the Pekko configuration of a node of the ticket office demo. */
final class TicketOfficeConfig {
  /** The block of {@code application.conf} for the nodes that the demo runs in one process. */
  static final String DEMO_NODES = "ticket-office";

  private static final String REPLICAS = "pekko-raft.placement.replicas";

  private TicketOfficeConfig() {}

  /**
   * Returns the default configuration of a ticket office node that {@code pekko-raft node} runs in
   * its own process.
   *
   * @param toAddress returns the address of the actor system that listens on a given host and port
   */
  static Config of(NodeArguments arguments, Function<HostPort, Address> toAddress) {
    var seeds = arguments.cluster().values().stream().map(toAddress).toList();
    var cluster = cluster(seeds, arguments.id().value());
    // Limit the number of replicas to the number of nodes, because a node hosts at most one replica
    // of each Raft group.
    var replicas = Math.min(seeds.size(), ConfigFactory.load().getInt(REPLICAS));
    return cluster
        .withFallback(ConfigFactory.parseMap(Map.of(REPLICAS, replicas)))
        .withFallback(ConfigFactory.parseResources("ticket-office-node.conf"));
  }

  /**
   * Returns the settings with which a node joins the Pekko Cluster.
   *
   * @param seeds the addresses of all nodes, so that a restarted node can join through any node
   *     that is running
   */
  static Config cluster(List<Address> seeds, String nodeName) {
    return ConfigFactory.parseMap(
        Map.of(
            "pekko.cluster.seed-nodes",
            seeds.stream().map(Address::toString).toList(),
            "pekko-raft.placement.node-name",
            nodeName));
  }
}
