package io.pekkoraft.internal.core.transport;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * Sends messages to other nodes and receives messages from them. {@code RaftNode} uses one
 * transport for the traffic of all Raft groups in an actor system. In production, {@code
 * TcpTransport} carries the messages; simulations and tests can substitute their own
 * implementation.
 *
 * <p>Messages may be lost, delayed, duplicated or reordered, but their content arrives unchanged.
 * Implementations must be thread-safe.
 */
public interface NodeTransport {
  /**
   * The maximum number of bytes that headers add to a command, a batch of entries or a snapshot
   * chunk on the wire.
   */
  int MAX_OVERHEAD_BYTES = 32 * 1024;

  /** The path of the setting that limits the size of a message. */
  String MAX_FRAME_SIZE = "pekko-raft.node.tcp.max-frame-size";

  /**
   * The callbacks through which a transport reports received messages and failures. The methods may
   * be called on any thread, and must neither block nor throw.
   */
  interface Listener {
    /** Called when a message from another node has arrived. */
    void received(NodeMessage message);

    /**
     * Called when a message could not be deserialized, or when a connection was closed because its
     * sender or its data was invalid.
     */
    void malformed(String from, Throwable cause);

    /**
     * Called when the transport detects that the process of another node is not running. This
     * method may be called repeatedly for the same node.
     */
    void processEnded(Address node);

    /**
     * Called when a message was dropped before it left this node, because the send queue was full
     * or there was no connection.
     */
    void notSent(Address to, NodeMessage message);
  }

  /**
   * Starts receiving messages and passing them to {@code listener}. This method must be called
   * exactly once, before the first {@link #send}.
   */
  void start(Listener listener);

  /** Returns the address of this node, as a string. */
  String self();

  /**
   * Returns the uid of this node. The uid changes each time the node starts, which lets other nodes
   * detect a restart.
   */
  long uid();

  /** Returns the maximum size of a message in bytes, including its headers. */
  int maxFrameBytes();

  /**
   * Sends a message without waiting for a reply.
   *
   * @param bytes the approximate size of the message's content, which can also affect its priority.
   *     Pass 0 for a small, urgent message such as a heartbeat or a vote, which may then overtake
   *     the queued messages of other groups. In {@code TcpTransport}, a {@link NodeMessage.Ping}
   *     with a size above 0 does not overtake any earlier {@link NodeMessage.NodeRequest}. The
   *     reply to that ping then normally shows that the earlier requests are no longer in transit
   */
  void send(Address node, NodeMessage message, int bytes);

  /**
   * Returns true if there is a connection to the node, or if the transport does not track
   * connections.
   */
  default boolean isConnected(Address node) {
    return true;
  }

  /** Explains, in full sentences, what to check if a node does not answer this node's pings. */
  default String whyUnreachable(Address node) {
    return "Check that it is running and can be reached. If that node does not know this node's"
        + " address, that node needs pekko-raft.node.accept-newcomers = on.";
  }

  /** Sets the {@link NodeFormats#active} version that this node reports to other nodes. */
  default void advertise(int activeFormat) {}

  /**
   * Returns what another node has last reported, or empty if that node has not connected yet. The
   * default describes a new node of this release.
   */
  default Optional<NodeFormats> formatsOf(Address node) {
    return Optional.of(NodeFormats.ofThisRelease(FormatVersions.SUPPORTED.newest()));
  }

  /**
   * Replaces the connection to a node. This method is called when the node has become unreachable,
   * because the existing connection may be broken.
   */
  void reconnect(Address node);

  /**
   * Closes the transport's connections immediately and permanently, as if the process was killed.
   * Pekko's remoting is not affected. Demos and tests use this method to simulate a crash.
   */
  default void disconnect() {}

  /**
   * Returns true if processes on other machines can connect to this transport without presenting a
   * certificate.
   */
  default boolean isOpenToAnyone() {
    return false;
  }

  /**
   * Returns the time at which this node's TLS certificate expires, or empty if TLS is off or the
   * time is unknown. This method may block.
   */
  default Optional<Instant> certificateExpiry() {
    return Optional.empty();
  }

  /** Returns the maximum size of a message's content in bytes, which excludes the headers. */
  default int maxContentBytes() {
    return maxFrameBytes() - MAX_OVERHEAD_BYTES;
  }

  /**
   * Returns the approximate size of a Raft message's content in bytes, as the argument for {@link
   * #send}. A snapshot chunk always counts as a message of the maximum size, so that it is never
   * treated as urgent.
   */
  default int sizeOf(PeerMessage message) {
    if (message instanceof AppendEntries append) {
      return append.entries().packed().size();
    }
    return message instanceof InstallSnapshot ? maxFrameBytes() : 0;
  }

  /**
   * Returns the error to report if content of the given size does not fit into a message, or empty
   * if the content fits.
   */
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
            + " bytes can be sent between nodes. Make the request or its result smaller, or raise "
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
