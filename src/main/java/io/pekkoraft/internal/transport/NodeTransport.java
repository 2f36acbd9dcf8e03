package io.pekkoraft.internal.transport;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.protocol.PeerMessage;
import io.pekkoraft.internal.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.protocol.PeerMessage.InstallSnapshot;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * Sends messages to other nodes. They may be lost, delayed, duplicated or reordered, but arrive
 * unchanged. Thread-safe.
 */
interface NodeTransport {
  /** The maximum overhead in bytes around a command, an entry or a snapshot chunk on the wire. */
  int MAX_OVERHEAD = 32 * 1024;

  /**
   * Receives the messages and failures of a transport, on any thread. It must neither block nor
   * throw.
   */
  interface Listener {
    /** Another node has sent a message. */
    void received(Object message);

    /**
     * A message could not be read, or a connection was closed because its sender or its data is not
     * valid.
     */
    void malformed(String from, Throwable cause);

    /** The process of a node is not running. May be called repeatedly. */
    void ended(Address node);

    void notSent(Address to, NodeMessage message);
  }

  void start(Listener listener);

  /** The address of this node. */
  String self();

  /** The uid of this node, which changes with each start. */
  long uid();

  FrameLimits frameLimits();

  SendQueueLimits sendQueueLimits();

  /**
   * Sends a message without waiting for a reply.
   *
   * @param bytes the approximate size of the content; 0 for small messages such as heartbeats and
   *     votes, which may exceed the normal limit of the send buffer
   */
  void send(Address node, NodeMessage message, int bytes);

  /** Whether a small request would be sent at once. */
  boolean isReady(Address node);

  /** Whether there is a connection to the node; true if the transport does not know. */
  default boolean isConnected(Address node) {
    return true;
  }

  /** Called when a node does not answer, so that its connection can be replaced. */
  void reconnect(Address node);

  /**
   * Closes all connections of this library immediately and permanently, as if the process was
   * killed.
   */
  default void disconnect() {}

  /** Whether content of this size is sent over the stream for large messages. */
  default boolean isLarge(int bytes) {
    return bytes + MAX_OVERHEAD > frameLimits().ordinary();
  }

  /**
   * The approximate size of a message's content in bytes, for {@link #send}. A snapshot chunk
   * always counts as large, so that Artery sends it over the stream for large messages, where it
   * does not delay heartbeats.
   */
  default int sizeOf(PeerMessage message) {
    if (message instanceof AppendEntries append) {
      return append.entries().packed().size();
    }
    return message instanceof InstallSnapshot ? frameLimits().ordinary() : 0;
  }

  /** The failure for content that exceeds the maximum size; empty when it can be sent. */
  default Optional<RaftException> tooLarge(int bytes) {
    return bytes + MAX_OVERHEAD <= frameLimits().largest()
        ? Optional.empty()
        : Optional.of(
            new CommandRefused(
                CommandRefused.Reason.TOO_LARGE,
                "The message has "
                    + bytes
                    + " bytes, but at most "
                    + (frameLimits().largest() - MAX_OVERHEAD)
                    + " bytes can be sent between nodes. Send less at once, or raise "
                    + frameLimits().setting()
                    + " on all nodes."));
  }

  static RaftException notSerializable(RuntimeException cause) {
    return new CommandRefused(
        CommandRefused.Reason.NOT_SERIALIZABLE,
        "The message can't be sent to another node: " + cause.getMessage(),
        cause);
  }
}
