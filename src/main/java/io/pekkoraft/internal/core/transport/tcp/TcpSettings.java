package io.pekkoraft.internal.core.transport.tcp;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.NodeAddress;
import io.pekkoraft.internal.core.common.util.OptionalDependency;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * The settings of the library's TCP transport, under {@code pekko-raft.node.tcp}; see {@code
 * reference.conf}.
 *
 * @param portOffset the number that is added to a node's Artery port to get the port of its TCP
 *     transport; from -65534 to 65534, and not 0
 * @param maxFrameBytes the maximum size of a message, in bytes; from 1 MiB to 1 GiB
 */
public record TcpSettings(int portOffset, int maxFrameBytes) {

  private static final String TCP = "pekko-raft.node.tcp";
  private static final String ARTERY = "pekko.remote.artery.";
  private static final int MIN_BYTES = 1 << 20;
  private static final int MAX_BYTES = 1 << 30;

  private static final String THREADS = TCP + ".threads";

  public TcpSettings {
    requireSizeInRange("max-frame-size", maxFrameBytes);
    if (portOffset == 0 || Math.abs(portOffset) > 65_534) {
      throw new IllegalArgumentException(
          TCP + ".port-offset = " + portOffset + ": it must be from -65534 to 65534, and not 0.");
    }
  }

  private static void requireSizeInRange(String key, int bytes) {
    if (bytes < MIN_BYTES || bytes > MAX_BYTES) {
      throw new IllegalArgumentException(
          TCP + "." + key + " = " + bytes + " bytes: it must be from 1 MiB to 1 GiB.");
    }
  }

  /**
   * Reads the TCP settings from the configuration of an actor system.
   *
   * @throws IllegalArgumentException if the port offset or the maximum frame size is out of range
   * @throws IllegalStateException if Netty is not on the class path
   */
  public static TcpSettings of(Config config) {
    OptionalDependency.NETTY.requireFor("Connections between nodes");
    return SettingsReader.read(TcpSettings.class, config.getConfig("pekko-raft"), "node.tcp");
  }

  /**
   * Returns the host and port on which the transport of the node {@code self} listens. As with
   * Artery, the bind address can differ from the address that other nodes connect to, for example
   * behind NAT.
   *
   * @throws IllegalArgumentException if the port is out of range, or if this machine's own host
   *     name is needed and cannot be resolved
   */
  InetSocketAddress bindAddress(Config config, Address self) {
    var bound = boundAddress(config, self);
    return new InetSocketAddress(bound.host().get(), port(bound));
  }

  /** Returns {@code self} with the host and port of the settings for binding. */
  Address boundAddress(Config config, Address self) {
    return NodeAddress.isOnePort(self)
        ? NodeAddress.bound(config, self)
        : arteryBindAddress(config, self);
  }

  Address arteryBindAddress(Config config, Address self) {
    var port = config.getString(ARTERY + "bind.port");
    var isDefaultPort = port.isEmpty() || port.equals("0");
    return new Address(
        self.protocol(),
        self.system(),
        bindHost(config.getString(ARTERY + "bind.hostname"), self),
        isDefaultPort ? self.getPort().orElseThrow() : Integer.parseInt(port));
  }

  /** Resolves the special values of Artery's {@code bind.hostname} in the same way as Artery. */
  private static String bindHost(String setting, Address self) {
    try {
      return switch (setting) {
        case "" -> self.host().get();
        case "<getHostAddress>" -> InetAddress.getLocalHost().getHostAddress();
        case "<getHostName>" -> InetAddress.getLocalHost().getHostName();
        default -> setting;
      };
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException(
          ARTERY
              + "bind.hostname = "
              + setting
              + ": the host name of this machine can't be resolved. Add it to the DNS or to"
              + " /etc/hosts, or set an IP address: "
              + e,
          e);
    }
  }

  /**
   * Returns the local address to which outbound connections are bound, taken from Artery's {@code
   * outbound-client-hostname} setting. The result is empty if the operating system chooses the
   * address.
   */
  static Optional<SocketAddress> localAddress(Config config) {
    var key = ARTERY + "advanced.tcp.outbound-client-hostname";
    var host = config.hasPath(key) ? config.getString(key) : ""; // Missing without pekko-remote.
    return host.isEmpty() ? Optional.empty() : Optional.of(new InetSocketAddress(host, 0));
  }

  /**
   * Returns the number of event loop threads. If the setting is {@code auto}, this is half the
   * number of cores, but at least one.
   *
   * @throws IllegalArgumentException if the setting is out of range
   */
  static int threads(Config config) {
    if (config.getString(THREADS).equals("auto")) {
      return Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    }
    var threads = config.getInt(THREADS);
    if (threads < 1 || threads > 256) {
      throw new IllegalArgumentException(
          THREADS + " = " + threads + ": it must be from 1 to 256, or auto.");
    }
    return threads;
  }

  /**
   * Returns the port on which a node accepts this library's connections, which is the port of a
   * one-port node's address, or else its Artery port plus the port offset.
   *
   * @throws IllegalArgumentException if the port is out of range
   */
  public int port(Address node) {
    var port = uncheckedPort(node);
    if (port < 1 || port > 65_535) {
      throw new IllegalArgumentException(
          node
              + " has no port for Pekko Raft: "
              + port
              + " is out of range. Choose another Artery port, or another "
              + TCP
              + ".port-offset on all nodes.");
    }
    return port;
  }

  /**
   * Returns the same value as {@link #port(Address)}, but does not throw if the port is out of
   * range. This method is meant for log messages.
   */
  int uncheckedPort(Address node) {
    return (Integer) node.port().get() + (NodeAddress.isOnePort(node) ? 0 : portOffset);
  }
}
