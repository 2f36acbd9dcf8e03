package io.pekkoraft.internal.core.transport.tcp;

import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.Relayed;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;

/**
 * Identifies a stream of messages within one TCP connection. The messages of a stream are sent in
 * order, but {@link SendQueue} interleaves different streams. For example, the log replication of
 * one Raft group does not have to wait until a large snapshot of another group has been sent.
 *
 * <p>Each group has one stream for its snapshot chunks and one for its log replication and other
 * Raft messages. Requests, replies, {@linkplain #BULK_REPLIES bulk replies} and control messages
 * each have one stream for the whole connection. Control messages include most pings, messages that
 * combine the heartbeats or heartbeat replies of several groups, and those heartbeats that
 * {@linkplain AppendEntries#mayOvertake may overtake} the earlier messages of their group.
 *
 * @param group the name of the Raft group for a log or snapshot stream; otherwise the empty string
 */
record MessageStream(Kind kind, String group) {
  static final MessageStream CONTROL = new MessageStream(Kind.CONTROL, "");
  static final MessageStream REQUESTS = new MessageStream(Kind.REQUESTS, "");
  static final MessageStream REPLIES = new MessageStream(Kind.REPLIES, "");

  /**
   * The stream for replies that carry bulk data. It is separate from {@link #REPLIES} so that
   * transferring the files of a replica or a backup does not delay the replies to writes.
   */
  static final MessageStream BULK_REPLIES = new MessageStream(Kind.BULK_REPLIES, "");

  enum Kind {
    CONTROL,
    REQUESTS,
    REPLIES,
    BULK_REPLIES,
    LOG,
    SNAPSHOT
  }

  /**
   * Returns the stream in which a message is sent.
   *
   * @param bytes the approximate size of the message's content, or 0 for a small, urgent message.
   *     The size matters only for a ping. A ping of size 0 is a control message. A ping with a size
   *     above 0 is queued behind the requests, so its reply normally shows that the earlier
   *     requests are no longer in transit
   */
  static MessageStream of(NodeMessage message, int bytes) {
    if (message instanceof PeerDelivery delivery) {
      if (delivery.message() instanceof AppendEntries append && append.mayOvertake()) {
        return CONTROL;
      }
      return new MessageStream(
          delivery.message() instanceof InstallSnapshot ? Kind.SNAPSHOT : Kind.LOG,
          delivery.group());
    }
    if (message instanceof Relayed relayed) {
      return of(relayed.message(), bytes);
    }
    if (message instanceof Reply reply) {
      return reply.isBulk() ? BULK_REPLIES : REPLIES;
    }
    return message instanceof NodeRequest || message instanceof Ping && bytes > 0
        ? REQUESTS
        : CONTROL;
  }

  /**
   * Returns true if this stream can carry log entries or snapshot chunks, which the receiver needs
   * without gaps.
   */
  boolean isContiguous() {
    return kind == Kind.LOG || kind == Kind.SNAPSHOT;
  }
}
