package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import java.time.Duration;
import java.util.List;

/** A message from one node to another. It may be lost, delayed, duplicated or reordered. */
public sealed interface NodeMessage {
  /** The address of the sending node. */
  String from();

  /**
   * Delivers a message from one peer to another.
   *
   * @param sender the sending peer, on the node {@code from}
   */
  record PeerDelivery(String from, String group, PeerId sender, PeerId to, PeerEnvelope envelope)
      implements NodeMessage {
    public PeerMessage message() {
      return envelope.message();
    }
  }

  /**
   * Identifies a request uniquely across all nodes and their restarts.
   *
   * @param requesterUid the uid of the requesting node
   * @param number the sequence number of the request on that node
   */
  record RequestId(long requesterUid, long number) {}

  /** A request to another node. */
  sealed interface NodeRequest extends NodeMessage {
    /**
     * The maximum timeout of a request. It is limited because Pekko's scheduler rejects very long
     * delays.
     */
    Duration MAX_TIMEOUT = Duration.ofDays(1);

    /** The id of the request, which the reply repeats. */
    public RequestId id();

    /** The timeout as sent by the requester, in milliseconds. */
    long timeoutMillis();

    /** The timeout, limited to the range from 1 ms to {@link #MAX_TIMEOUT}. */
    default Duration timeout() {
      return Duration.ofMillis(Math.max(1, Math.min(timeoutMillis(), MAX_TIMEOUT.toMillis())));
    }
  }

  /**
   * Delivers heartbeats of many groups, or replies to them.
   *
   * @param deliveries the messages, all sent by peers on the node {@code from}
   */
  record CoalescedMessages(String from, List<PeerDelivery> deliveries) implements NodeMessage {}

  /**
   * Sends a client's request to a peer on the receiving node.
   *
   * @param groupId the id of the group as the sending node knows it; {@link GroupId#NONE} if a
   *     group with any id may answer
   * @param deletedGroupId a group that must not answer, because the sending node has deleted it
   * @param request the request, serialized by {@code ClientMessageFormat}
   */
  record ClientRequest(
      String from,
      RequestId id,
      String group,
      GroupId groupId,
      GroupId deletedGroupId,
      PeerId to,
      long timeoutMillis,
      byte[] request)
      implements NodeRequest {}

  /**
   * Sends a request to a {@code NodeService} of the receiving node.
   *
   * @param content the request, in the format of the service
   */
  record ServiceRequest(
      String from, RequestId id, String service, long timeoutMillis, byte[] content)
      implements NodeRequest {}

  /**
   * Replies to a {@link NodeRequest}.
   *
   * @param content the reply, serialized by {@code ClientMessageFormat}. Empty if the peer or
   *     service does not run on the replying node; the request has certainly had no effect
   */
  record Reply(String from, RequestId id, byte[] content) implements NodeMessage {
    /** The first byte of a content whose rest is bulk data, such as a piece of a file. */
    public static final byte BULK = -1;

    public boolean isBulk() {
      return content.length > 0 && content[0] == BULK;
    }
  }

  /**
   * Checks whether a node is reachable.
   *
   * @param uid the uid of the sender
   * @param sentAt the time of the ping by the sender's monotonic clock, in nanoseconds; the pong
   *     repeats it
   */
  record Ping(String from, long uid, long sentAt) implements NodeMessage {}

  /**
   * Answers a {@link Ping}, with the uid of the answering node and the {@code sentAt} of the ping.
   */
  record Pong(String from, long uid, long sentAt) implements NodeMessage {}

  /**
   * A small message to a service, without a reply. The limits and queues of requests do not apply.
   */
  record ServiceMessage(String from, String service, byte[] content) implements NodeMessage {}

  /** The sender is shutting down and will not answer new requests. */
  record NodeLeaving(String from, long uid) implements NodeMessage {}

  /** Announces that a peer runs on the sending node. */
  record PeerAnnouncement(String from, String group, PeerId peer) implements NodeMessage {}

  /**
   * Carries a message over a third node, because the direct link does not work.
   *
   * @param from the sender of {@code message} on the first hop, and the relay on the second
   * @param to the address of the final receiver
   * @param bytes as for {@link NodeTransport#send}
   * @param message any message except another {@code Relayed}
   */
  record Relayed(String from, String to, int bytes, NodeMessage message) implements NodeMessage {}
}
