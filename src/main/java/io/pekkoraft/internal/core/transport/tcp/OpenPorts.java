package io.pekkoraft.internal.core.transport.tcp;

import io.pekkoraft.internal.core.common.settings.TrustedNetwork;
import io.pekkoraft.internal.core.common.util.NodeAddress;
import io.pekkoraft.internal.core.transport.tls.NodeTls;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Optional;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.jspecify.annotations.NullMarked;

/** Refuses a node that would listen beyond loopback without mutual TLS. */
@NullMarked
public final class OpenPorts {
  private OpenPorts() {}

  /**
   * Checks Artery's port while the actor system starts. That port gives access to all actors, long
   * before the application spawns a group and thereby starts the library's own transport.
   */
  public static void refuse(ExtendedActorSystem system) {
    var config = system.settings().config();
    var _ = NodeAddress.of(Adapter.toTyped(system)); // Rejects invalid settings.
    var self = system.provider().getDefaultAddress();
    if (self.hasGlobalScope()
        && config.getBoolean("pekko-raft.node.enabled")
        && !TrustedNetwork.isDeclared(config)) {
      var artery = TcpSettings.of(config).arteryBindAddress(config, self);
      var address = new InetSocketAddress(artery.getHost().orElseThrow(), 0);
      // On loopback, the keys are not loaded here.
      if (!address.isUnresolved()
          && isOpen(address, Optional.empty())
          && isOpen(address, NodeTls.of(system, artery))) {
        throw refusal(address, /* isOnePort= */ false);
      }
    }
  }

  static boolean isOpen(InetSocketAddress address, Optional<NodeTls> tls) {
    return tls.filter(NodeTls::isMutual).isEmpty() && !address.getAddress().isLoopbackAddress();
  }

  /** Returns false if the host is known not to be an address of this machine. */
  static boolean isOwn(InetAddress host) {
    try {
      return host.isAnyLocalAddress()
          || host.isLoopbackAddress()
          || NetworkInterface.getByInetAddress(host) != null;
    } catch (SocketException _) {
      return true;
    }
  }

  static IllegalArgumentException refusal(InetSocketAddress address, boolean isOnePort) {
    return new IllegalArgumentException(
        "This node would listen on "
            + address.getHostString()
            + " without mutual TLS, so any process that reaches it could read and delete all"
            + " data. Turn on mutual TLS as docs/operations/security.md describes, or listen on"
            + " 127.0.0.1 ("
            + (isOnePort
                ? "pekko-raft.node.tcp.hostname and bind-hostname"
                : "pekko.remote.artery.canonical.hostname and bind.hostname")
            + "). "
            + TrustedNetwork.ADVICE);
  }
}
