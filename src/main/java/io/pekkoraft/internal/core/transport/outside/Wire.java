package io.pekkoraft.internal.core.transport.outside;

import java.nio.ByteBuffer;

/** One end of an open connection, which delivers bytes in order until it breaks. Thread-safe. */
public interface Wire {
  /** Runs a task later, on the thread that writes to the connection. */
  void execute(Runnable task);

  /**
   * Sends bytes.
   *
   * @param whenDone called when the bytes have left the process, or the connection has broken
   */
  void write(byte[] bytes, Runnable whenDone);

  void close();

  /** Receives the events of a connection, from one thread at a time. */
  interface Receiver {
    /** Handles the next bytes. The buffer is valid only during the call. */
    void received(ByteBuffer bytes);

    /** Called when the connection has closed or could not be opened, possibly more than once. */
    void closed(String reason);
  }
}
