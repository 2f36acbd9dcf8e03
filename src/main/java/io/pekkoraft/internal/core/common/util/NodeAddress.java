package io.pekkoraft.internal.core.common.util;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.NullMarked;

/**
 * The address by which other nodes know a node. The protocol of an address determines the port to
 * connect to, so one group can have nodes of both kinds:
 *
 * <ul>
 *   <li>{@code raft://shop@host:7401} is a <em>one-port node</em>, which listens on that port and
 *       needs no remoting.
 *   <li>{@code pekko://shop@host:7401} is the address of Pekko's remoting. The library listens on
 *       that port plus an offset.
 * </ul>
 */
@NullMarked
public final class NodeAddress {
  private static final String TCP = "pekko-raft.node.tcp.";
  private static final String ONE_PORT = "raft";

  private NodeAddress() {}

  public static boolean isOnePort(Address node) {
    return node.protocol().equals(ONE_PORT);
  }

  /** Returns true if the configuration is that of a one-port node. */
  private static boolean isOnePort(Config config) {
    return !config.getString(TCP + "port").isEmpty();
  }

  /**
   * Returns the address of this node. The address has no host if the node has neither its own port
   * nor remoting.
   *
   * @throws IllegalArgumentException if the settings of the address are invalid
   */
  public static Address of(ActorSystem<?> system) {
    return configured(system.name(), system.settings().config()).orElseGet(system::address);
  }

  static Optional<Address> configured(String systemName, Config config) {
    if (!isOnePort(config)) {
      for (var key : List.of("hostname", "bind-hostname", "bind-port")) {
        if (!config.getString(TCP + key).isEmpty()) {
          throw new IllegalArgumentException(
              TCP + key + " has no effect without " + TCP + "port. Set both, or neither.");
        }
      }
      return Optional.empty();
    }
    if (config.getString("pekko.actor.provider").contains("cluster")) {
      throw new IllegalArgumentException(
          TCP
              + "port is set, but the nodes of a Pekko Cluster find each other by the addresses of"
              + " their remoting. Remove the setting, and choose the port with "
              + TCP
              + "port-offset.");
    }
    var host = orElse(config, "hostname", "127.0.0.1");
    var bracketed = host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
    var address = new Address(ONE_PORT, systemName, bracketed, port(config, "port"));
    if (!isReachable(address)) {
      throw new IllegalArgumentException(
          TCP
              + "hostname = "
              + host
              + ": it must be the host name or IP address at which other nodes reach this node. To"
              + " listen on all interfaces, set "
              + TCP
              + "bind-hostname = \"0.0.0.0\".");
    }
    return Optional.of(address);
  }

  /** Returns the host and port on which the one-port node {@code self} listens. */
  public static Address bound(Config config, Address self) {
    return new Address(
        self.protocol(),
        self.system(),
        orElse(config, "bind-hostname", self.getHost().orElseThrow()),
        port(config, config.getString(TCP + "bind-port").isEmpty() ? "port" : "bind-port"));
  }

  /**
   * Parses the address of another node.
   *
   * @throws IllegalArgumentException if other nodes could not connect to such an address
   */
  public static Address parse(String text) {
    return tryParse(text)
        .filter(NodeAddress::hasHostAndPort)
        .orElseThrow(() ->
            new IllegalArgumentException(
                PrintableText.line(text)
                    + " is not the address of a node. Write raft://SYSTEM@HOST:PORT or, for a node"
                    + " that uses the port of its remoting, pekko://SYSTEM@HOST:PORT."));
  }

  private static boolean isReachable(Address node) {
    return hasHostAndPort(node) && tryParse(node.toString()).filter(node::equals).isPresent();
  }

  private static boolean hasHostAndPort(Address node) {
    return node.getHost().filter(host -> !List.of("0.0.0.0", "[::]").contains(host)).isPresent()
        && node.getPort().filter(port -> port >= 1 && port <= 65_535).isPresent();
  }

  private static Optional<Address> tryParse(String text) {
    var parsed = AddressFromURIString.unapply(text);
    return parsed.isDefined() ? Optional.of(parsed.get()) : Optional.empty();
  }

  private static String orElse(Config config, String key, String fallback) {
    var value = config.getString(TCP + key);
    return value.isEmpty() ? fallback : value;
  }

  private static int port(Config config, String key) {
    return SettingsReader.count(config, TCP + key, 65_535);
  }
}
