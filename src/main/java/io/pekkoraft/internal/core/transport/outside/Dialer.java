package io.pekkoraft.internal.core.transport.outside;

import java.util.function.Consumer;

/** Opens the connections of an outside client. */
@FunctionalInterface
public interface Dialer {
  /**
   * Starts to connect, and reports the outcome later.
   *
   * @param onOpen called before {@code receiver} gets any bytes
   */
  void dial(Endpoint node, Consumer<Wire> onOpen, Wire.Receiver receiver);
}
