package io.pekkoraft.internal.core.transport;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * Sends messages to other nodes and receives theirs. Messages may be lost, delayed, duplicated or
 * reordered, but arrive unchanged. Thread-safe.
 */
public interface NodeTransport {
  /**
   * The maximum number of bytes that headers add to a command, a batch of entries or a snapshot
   * chunk on the wire.
   */
  int MAX_OVERHEAD_BYTES = 32 * 1024;

  /** The setting that limits the size of a message. */
  String MAX_FRAME_SIZE = "pekko-raft.node.tcp.max-frame-size";

  /**
   * Receives the messages and failures of a transport, on any thread. It must neither block nor
   * throw.
   */
  interface Listener {
    /** Another node has sent a message. */
    void received(NodeMessage message);

    /**
     * A message could not be read, or a connection was closed because its sender or its data is not
     * valid.
     */
    void malformed(String from, Throwable cause);

    /** The process of a node is not running. May be called repeatedly. */
    void processEnded(Address node);

    /**
     * A message was dropped before it left this node, because the send queue was full or there was
     * no connection.
     */
    void notSent(Address to, NodeMessage message);
  }

  /** Starts to receive messages. Must be called once, before the first {@link #send}. */
  void start(Listener listener);

  /** The address of this node. */
  String self();

  /** The uid of this node, which changes with each start. */
  long uid();

  /** The maximum size of a message, with its headers. */
  int maxFrameBytes();

  /**
   * Sends a message without waiting for a reply.
   *
   * @param bytes the approximate size of the content; 0 for small messages such as heartbeats and
   *     votes, which may overtake the messages of other groups. A ping with a size does not
   *     overtake requests
   */
  void send(Address node, NodeMessage message, int bytes);

  /** Whether there is a connection to the node; true if the transport does not know. */
  default boolean isConnected(Address node) {
    return true;
  }

  /**
   * Replaces the connection to a node. Called when the node has become unreachable, because the
   * connection may be broken.
   */
  void reconnect(Address node);

  /**
   * Closes the transport's own connections immediately and permanently, as if the process was
   * killed. Demos and tests use this method to simulate a crash.
   */
  default void disconnect() {}

  /** Whether processes of other machines can connect without a certificate. */
  default boolean isOpenToAnyone() {
    return false;
  }

  /** When this node's certificate expires; empty without TLS, or if unknown. May block. */
  default Optional<Instant> certificateExpiry() {
    return Optional.empty();
  }

  /** The maximum size of the content of a message. */
  default int maxContentBytes() {
    return maxFrameBytes() - MAX_OVERHEAD_BYTES;
  }

  /**
   * The approximate size of a message's content in bytes, for {@link #send}. A snapshot chunk
   * always counts as large, so that it does not delay heartbeats.
   */
  default int sizeOf(PeerMessage message) {
    if (message instanceof AppendEntries append) {
      return append.entries().packed().size();
    }
    return message instanceof InstallSnapshot ? maxFrameBytes() : 0;
  }

  /** The error for content of this size if it is too large for a message; otherwise empty. */
  default Optional<RaftException> errorIfTooLarge(int bytes) {
    return bytes <= maxContentBytes()
        ? Optional.empty()
        : Optional.of(tooLarge(bytes, maxContentBytes()));
  }

  static RaftException tooLarge(int bytes, long maxBytes) {
    return new CommandRefused(
        CommandRefused.Reason.TOO_LARGE,
        "The message has "
            + bytes
            + " bytes, but at most "
            + maxBytes
            + " bytes can be sent between nodes. Send less at once, or raise "
            + MAX_FRAME_SIZE
            + " on all nodes.");
  }

  static RaftException notSerializable(RuntimeException cause) {
    return new CommandRefused(
        CommandRefused.Reason.NOT_SERIALIZABLE,
        "The message can't be sent to another node: " + cause.getMessage(),
        cause);
  }
}
