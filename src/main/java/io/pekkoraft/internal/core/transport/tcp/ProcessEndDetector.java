package io.pekkoraft.internal.core.transport.tcp;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;

/**
 * Detects from the state of the TCP connections that the process of another node has exited. {@link
 * TcpTransport} reports the exit, so that the {@code NodeFailureDetector} normally does not have to
 * wait for its pings to time out.
 *
 * <p>Two conditions must hold: the other node refuses new connections, and all its connections to
 * this node have closed. Either condition alone could be caused by a firewall or a proxy. Once both
 * hold, no message from that node is still waiting to be read. Thread-safe.
 */
final class ProcessEndDetector {
  private final Consumer<Address> onEnd;

  /** The number of open connections from each node. */
  private final Map<String, Integer> inboundCounts = new HashMap<>();

  /**
   * The nodes that have refused a connection attempt and have not accepted one since, keyed by
   * their address as text.
   */
  private final Map<String, Address> refusingNodes = new HashMap<>();

  /**
   * Creates a detector.
   *
   * @param onEnd called when the detector concludes that a node's process has exited. It may be
   *     called more than once for the same node
   */
  ProcessEndDetector(Consumer<Address> onEnd) {
    this.onEnd = onEnd;
  }

  /** Records that another node has opened a connection to this node. */
  synchronized void inboundOpened(String from) {
    inboundCounts.merge(from, 1, Integer::sum);
  }

  /**
   * Records that a connection from another node has closed. No further messages will arrive on that
   * connection.
   */
  void inboundClosed(String from) {
    Address endedNode;
    synchronized (this) {
      inboundCounts.computeIfPresent(from, (node, count) -> count == 1 ? null : count - 1);
      endedNode = inboundCounts.containsKey(from) ? null : refusingNodes.get(from);
    }
    if (endedNode != null) {
      onEnd.accept(endedNode);
    }
  }

  synchronized boolean hasInbound(Address node) {
    return inboundCounts.containsKey(node.toString());
  }

  /** Records that another node has accepted a connection from this node. */
  synchronized void outboundConnected(Address node) {
    refusingNodes.remove(node.toString());
  }

  /** Records that another node has refused a connection from this node. */
  void outboundRefused(Address node) {
    boolean hasEnded;
    synchronized (this) {
      refusingNodes.put(node.toString(), node);
      hasEnded = !inboundCounts.containsKey(node.toString());
    }
    if (hasEnded) {
      onEnd.accept(node);
    }
  }
}
