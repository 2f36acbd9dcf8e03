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
 * The command-line arguments of {@code pekko-raft node}.
 *
 * @param id the id of the peer on this node
 * @param cluster the address of each node for messages between nodes, by peer id. It must contain
 *     {@code id}. With {@code sharding}, the addresses are the seed nodes of the Pekko Cluster, so
 *     they must have the same order on all nodes
 * @param http the address for clients
 * @param data the data directory
 * @param config an optional configuration file
 * @param joins whether this node is added to an existing group
 * @param sharding whether to run the ticket office instead of the key-value store
 */
public record NodeArguments(
    PeerId id,
    Map<PeerId, HostPort> cluster,
    HostPort http,
    Path data,
    Optional<Path> config,
    boolean joins,
    boolean sharding) {
  /** A network address. */
  public record HostPort(String host, int port) {
    /** A host name or an IP address, with or without brackets. */
    private static final Pattern HOST = Pattern.compile("[\\p{L}\\p{N}._:%\\[\\]-]+");

    /**
     * Parses {@code host:port}.
     *
     * @param option the name of the option, for the error message
     * @param lowestPort the lowest valid port: 1, or 0 to also allow "any free port"
     * @throws IllegalArgumentException when the text is invalid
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
        // Reported below.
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
   * @throws IllegalArgumentException when {@code cluster} lacks {@code id}, or when both {@code
   *     joins} and {@code sharding} are set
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
   * Parses the value of {@code --cluster}.
   *
   * @param text for example {@code n1=127.0.0.1:7401,n2=127.0.0.1:7402,n3=127.0.0.1:7403}
   * @throws IllegalArgumentException when the text is invalid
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
