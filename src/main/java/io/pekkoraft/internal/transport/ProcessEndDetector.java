package io.pekkoraft.internal.transport;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;

/**
 * Detects that the process of another node has ended: the node refuses connections, and its own
 * connections to this node have closed. One of these signs alone may come from a firewall or a
 * proxy. When both signs are present, all messages of the node have been received. Thread-safe.
 */
final class ProcessEndDetector {
  private final Consumer<Address> onEnd;

  /** The number of open connections from each node. */
  private final Map<String, Integer> inbound = new HashMap<>();

  /** The nodes that have refused the last connection attempt, keyed by their address as text. */
  private final Map<String, Address> refusing = new HashMap<>();

  /**
   * @param onEnd called with a node whose process is not running, perhaps repeatedly
   */
  ProcessEndDetector(Consumer<Address> onEnd) {
    this.onEnd = onEnd;
  }

  /** A node has connected to this one. */
  synchronized void opened(String from) {
    inbound.merge(from, 1, Integer::sum);
  }

  /** A connection from a node has closed, and all its messages have been received. */
  void closed(String from) {
    Address ended;
    synchronized (this) {
      inbound.computeIfPresent(from, (node, open) -> open == 1 ? null : open - 1);
      ended = inbound.containsKey(from) ? null : refusing.get(from);
    }
    if (ended != null) {
      onEnd.accept(ended);
    }
  }

  /** This node has connected to another one. */
  synchronized void connected(Address node) {
    refusing.remove(node.toString());
  }

  void refused(Address node) {
    boolean hasEnded;
    synchronized (this) {
      refusing.put(node.toString(), node);
      hasEnded = !inbound.containsKey(node.toString());
    }
    if (hasEnded) {
      onEnd.accept(node);
    }
  }
}
