package io.pekkoraft.internal.core.transport.tcp;

import io.pekkoraft.internal.core.common.util.NodeAddress;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.NullMarked;

/** Derives from the state of the two connections with another node why it does not answer. */
@NullMarked
record ConnectionAdvice(TcpSettings settings, Address self) {
  /**
   * Returns the advice in full sentences.
   *
   * @param failure why this node has no lasting connection to the other node, or empty if it has
   *     one
   * @param hasInbound whether the other node has a connection to this node
   */
  String about(Address node, Optional<String> failure, boolean hasInbound) {
    if (failure.isEmpty()) {
      return hasInbound
          ? "Both connections are open, so that node is probably paused or overloaded."
          : "It accepts connections, but does not connect back. Check that it can reach "
              + portOf(self)
              + ". If that node does not know this node as "
              + self
              + ", correct its map of addresses, or give it pekko-raft.node.accept-newcomers = on.";
    }
    var problem = "This node cannot connect to " + portOf(node) + ": " + failure.get() + ". ";
    if (failure.get().equals(OutboundConnection.CLOSED_AT_ONCE)) {
      return problem
          + "The log of that node names the cause. Check that the port belongs to exactly "
          + node
          + ", and that both nodes have the same TLS settings.";
    }
    if (failure.get().contains("SSL")) {
      return problem + "Check that both nodes use TLS, with certificates of the same cluster.";
    }
    return problem
        + (hasInbound
            ? "That node is running, because it has connected to this node. Check that"
            : "Check that the node is running, that")
        + " it listens there, and that no firewall blocks the port.";
  }

  private String portOf(Address node) {
    return "port "
        + settings.uncheckedPort(node)
        + " of "
        + node.getHost().orElseThrow()
        + (NodeAddress.isOnePort(node)
            ? ""
            : " (the port of the remoting plus pekko-raft.node.tcp.port-offset)");
  }
}
