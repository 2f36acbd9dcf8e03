package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.transport.NodeFormats;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Address;

/**
 * Tracks the {@link NodeFormats} that this node and the other nodes have reported to each other in
 * their {@link HelloFrame}s. Thread-safe.
 */
final class HelloExchange {
  /** Bounds the memory for clients that have come and gone. */
  private static final int MAX_NODES = 10_000;

  private final String self;

  /** The last report of each node, the least recently used first. */
  private final LinkedHashMap<String, NodeFormats> received = new LinkedHashMap<>(16, 0.75f, true);

  /** The active version that each node was last told. */
  private final Map<Address, Integer> sent = new ConcurrentHashMap<>();

  private volatile int active = FormatVersions.SUPPORTED.oldest();

  HelloExchange(String self) {
    this.self = self;
  }

  ByteBuf frameFor(Address node) {
    var hello = new HelloFrame(self, node.toString(), FormatVersions.SUPPORTED, active);
    sent.put(node, hello.active());
    return FrameFormat.write(HelloFrame.TYPE, hello.toBytes());
  }

  synchronized void record(HelloFrame hello) {
    received.put(hello.from(), new NodeFormats(hello.formats().newest(), hello.active()));
    if (received.size() > MAX_NODES) {
      received.pollFirstEntry();
    }
  }

  synchronized Optional<NodeFormats> of(Address node) {
    return Optional.ofNullable(received.get(node.toString()));
  }

  /**
   * Sets this node's active version, and sends another hello on each connection that has carried a
   * different version. Nodes of release 0.4.0 are left out, because they accept only one hello.
   */
  void advertise(int version, Map<Address, OutboundConnection> connections) {
    active = version;
    connections.forEach((node, connection) -> {
      if (sent.getOrDefault(node, version) != version
          && of(node).filter(it -> it.supported() >= FormatVersions.OF_0_5_0).isPresent()
          && connection.isConnected()
          && connection.isReady(MessageStream.CONTROL, /* isUrgent= */ true)) {
        connection.send(MessageStream.CONTROL, /* isUrgent= */ true, frameFor(node));
      }
    });
  }
}
