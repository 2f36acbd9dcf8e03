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
 * The messages of a connection that keep their order among themselves.
 *
 * @param group empty unless the lane belongs to a group
 */
record MessageStream(Kind kind, String group) {
  static final MessageStream CONTROL = new MessageStream(Kind.CONTROL, "");
  static final MessageStream REQUESTS = new MessageStream(Kind.REQUESTS, "");
  static final MessageStream REPLIES = new MessageStream(Kind.REPLIES, "");

  /** The files of a copy or a backup must not delay the replies to writes. */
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
   * @param bytes as for {@code NodeTransport.send}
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

  /** Whether the receiver can't use the data that follows a dropped message. */
  boolean isContiguous() {
    return kind == Kind.LOG || kind == Kind.SNAPSHOT;
  }
}
