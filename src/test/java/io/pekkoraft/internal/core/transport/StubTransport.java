package io.pekkoraft.internal.core.transport;

import java.util.function.BiConsumer;
import org.apache.pekko.actor.Address;

/**
 * A transport that is always connected, and passes the messages that it should send to {@code
 * onSend}.
 */
public record StubTransport(String self, long uid, BiConsumer<Address, NodeMessage> onSend)
    implements NodeTransport {
  /** Discards all messages. */
  public StubTransport(Address self, long uid) {
    this(self.toString(), uid, (node, message) -> {});
  }

  @Override
  public void start(Listener listener) {}

  @Override
  public int maxFrameBytes() {
    return 2 << 20;
  }

  @Override
  public void send(Address node, NodeMessage message, int bytes) {
    onSend.accept(node, message);
  }

  @Override
  public void reconnect(Address node) {}
}
