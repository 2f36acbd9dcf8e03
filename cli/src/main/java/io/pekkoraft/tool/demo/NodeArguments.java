package io.pekkoraft.tool.demo;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.PrintableText;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The command-line arguments of {@code pekko-raft node}, which runs one node of a demo application
 * in its own process (see {@link NodeProcess}). The application is either a replicated key-value
 * store or the ticket office, which sells seats with Pekko Cluster Sharding.
 *
 * @param id the id of the Raft peer on this node. The ticket office uses the id as the node's name
 * @param cluster the Pekko remoting (Artery) address of each node, by id. The map must contain
 *     {@code id}. With {@code sharding}, the addresses are the seed nodes of the Pekko Cluster, so
 *     they must have the same order on all nodes
 * @param http the address on which the node accepts HTTP requests from clients
 * @param data the directory in which the node stores its data
 * @param config an optional configuration file
 * @param joins true if this node is being added to an existing Raft group of the key-value store
 * @param sharding true to run the ticket office instead of the key-value store
 */
public record NodeArguments(
    PeerId id,
    Map<PeerId, HostPort> cluster,
    HostPort http,
    Path data,
    Optional<Path> config,
    boolean joins,
    boolean sharding) {
  public record HostPort(String host, int port) {
    /**
     * Matches a host name or an IP address. An IPv6 address may be written with or without
     * brackets.
     */
    private static final Pattern HOST = Pattern.compile("[\\p{L}\\p{N}._:%\\[\\]-]+");

    /**
     * Parses an address of the form {@code host:port}.
     *
     * @param option the name of the command-line option that supplied the text, for the error
     *     message
     * @param lowestPort the lowest valid port: 1, or 0 to also allow "any free port"
     * @throws IllegalArgumentException if the text is not a valid address
     */
    public static HostPort parse(String option, String text, int lowestPort) {
      var colon = text.lastIndexOf(':');
      try {
        var port = Integer.parseInt(text.substring(colon + 1));
        var host = text.substring(0, Math.max(0, colon));
        if (HOST.matcher(host).matches() && port >= lowestPort && port <= 65535) {
          return new HostPort(host, port);
        }
      } catch (NumberFormatException e) {
        // A port that is not a number is reported by the exception below.
      }
      throw new IllegalArgumentException(
          option
              + " \""
              + PrintableText.line(text)
              + "\" must be host:port with a port from "
              + lowestPort
              + " to 65535, for example 127.0.0.1:7401.");
    }

    @Override
    public String toString() {
      return host + ":" + port;
    }
  }

  /**
   * Validates the arguments.
   *
   * @throws IllegalArgumentException if {@code cluster} does not contain {@code id}, or if both
   *     {@code joins} and {@code sharding} are set
   */
  public NodeArguments {
    cluster = Collections.unmodifiableMap(new LinkedHashMap<>(cluster));
    if (!cluster.containsKey(id)) {
      throw new IllegalArgumentException(
          "--id "
              + id
              + " is not in --cluster, which contains "
              + PeerId.sorted(cluster.keySet())
              + ". Add "
              + id
              + "=host:port, or use one of these ids.");
    }
    if (joins && sharding) {
      throw new IllegalArgumentException(
          "--join can't be used with --sharding, where a new node gets its replicas automatically."
              + " Remove --join.");
    }
  }

  /**
   * Parses the value of {@code --cluster} into a map that keeps the order of the nodes.
   *
   * @param text a list such as {@code n1=127.0.0.1:7401,n2=127.0.0.1:7402,n3=127.0.0.1:7403}
   * @throws IllegalArgumentException if the text is malformed, or contains an id or an address
   *     twice
   */
  public static Map<PeerId, HostPort> parseCluster(String text) {
    var cluster = new LinkedHashMap<PeerId, HostPort>();
    for (var part : text.split(",", -1)) {
      var equals = part.indexOf('=');
      if (equals <= 0) {
        throw new IllegalArgumentException(
            "--cluster contains \""
                + PrintableText.line(part)
                + "\" instead of id=host:port. An example is"
                + " n1=127.0.0.1:7401,n2=127.0.0.1:7402,n3=127.0.0.1:7403.");
      }
      var id = PeerId.of(part.substring(0, equals).strip());
      var address = HostPort.parse("--cluster: " + id, part.substring(equals + 1).strip(), 1);
      if (cluster.containsValue(address)) {
        throw new IllegalArgumentException(
            "--cluster contains " + address + " twice. Each node needs its own address.");
      }
      if (cluster.put(id, address) != null) {
        throw new IllegalArgumentException(
            "--cluster contains " + id + " twice. Each node needs its own id.");
      }
    }
    return cluster;
  }
}
