package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import java.time.Duration;
import java.util.List;

/**
 * A message that one node sends to another through the {@link NodeTransport}. Messages may be lost,
 * delayed, duplicated or reordered.
 *
 * <p>A message is addressed to a <em>peer</em> (one member of a Raft group), to a <em>service</em>
 * (a named request handler on the node), or to the node itself, as in the case of a ping. A node is
 * identified by its address, and each run of a node has a <em>uid</em>, which changes when the node
 * restarts.
 */
public sealed interface NodeMessage {
  /** Returns the address of the sending node. */
  String from();

  /**
   * Carries a Raft message from one peer to another peer of the same group.
   *
   * @param group the name of the group
   * @param sender the sending peer, which runs on the node {@code from}
   * @param to the receiving peer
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
   * @param requesterUid the uid of the requesting node, which changes when that node restarts
   * @param number the sequence number of the request on the requesting node
   */
  record RequestId(long requesterUid, long number) {}

  /** A request to another node, which that node normally answers with a {@link Reply}. */
  sealed interface NodeRequest extends NodeMessage {
    /**
     * The maximum timeout of a request. It is limited because Pekko's scheduler rejects very long
     * delays.
     */
    Duration MAX_TIMEOUT = Duration.ofDays(1);

    /** Returns the id of the request, which the reply repeats. */
    public RequestId id();

    /** Returns the timeout that the requester sent, in milliseconds. */
    long timeoutMillis();

    /** Returns the requester's timeout, clamped to the range from 1 ms to {@link #MAX_TIMEOUT}. */
    default Duration timeout() {
      return Duration.ofMillis(Math.max(1, Math.min(timeoutMillis(), MAX_TIMEOUT.toMillis())));
    }
  }

  /**
   * Carries the heartbeats of many groups, or the replies to such heartbeats, in a single message.
   *
   * @param deliveries the individual messages, all of which were sent by peers on the node {@code
   *     from}
   */
  record CoalescedMessages(String from, List<PeerDelivery> deliveries) implements NodeMessage {}

  /**
   * Carries a client's request, such as a command or a query, to a peer on the receiving node.
   *
   * @param groupId the id that the sending node expects the group to have, or {@link GroupId#NONE}
   *     if a group with any id may answer. The id distinguishes groups that have the same name
   * @param deletedGroupId the id of an earlier group that had the same name and that the sending
   *     node has deleted. That group must not answer. The value is {@link GroupId#NONE} if the
   *     request does not exclude such a group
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
   * Carries a request to the {@code NodeService} that has the name {@code service} on the receiving
   * node.
   *
   * @param content the request, in the format of the service
   */
  record ServiceRequest(
      String from, RequestId id, String service, long timeoutMillis, byte[] content)
      implements NodeRequest {}

  /**
   * The reply to a {@link NodeRequest}.
   *
   * @param content the reply, serialized by {@code ClientMessageFormat}. Empty content means that
   *     the peer or service does not run on the replying node or is about to be stopped, so the
   *     request has had no effect
   */
  record Reply(String from, RequestId id, byte[] content) implements NodeMessage {
    /**
     * The value of the first byte of {@code content} if the remaining bytes are bulk data, such as
     * a chunk of a file. The TCP transport queues bulk replies separately, so that they do not
     * delay other replies.
     */
    public static final byte BULK = -1;

    public boolean isBulk() {
      return content.length > 0 && content[0] == BULK;
    }
  }

  /**
   * Checks whether a node is reachable. The receiving node normally answers with a {@link Pong}.
   *
   * @param uid the uid of the sending node, which changes when that node restarts
   * @param sentAt the time at which the ping was sent, in nanoseconds on the sender's monotonic
   *     clock. The pong repeats this value
   */
  record Ping(String from, long uid, long sentAt) implements NodeMessage {}

  /**
   * Answers a {@link Ping}, with the uid of the answering node and the {@code sentAt} of the ping.
   */
  record Pong(String from, long uid, long sentAt) implements NodeMessage {}

  /**
   * A small one-way message to a service on the receiving node. It has no reply, and is not subject
   * to the limits and queues that apply to requests.
   */
  record ServiceMessage(String from, String service, byte[] content) implements NodeMessage {}

  /**
   * Announces that the sending node is shutting down, so that the receiver treats it as
   * unreachable.
   */
  record NodeLeaving(String from, long uid) implements NodeMessage {}

  /**
   * Announces that a peer runs on the sending node, so that the receiving node can learn the peer's
   * address. The receiver ignores the announcement unless {@code pekko-raft.node.accept-newcomers}
   * is on.
   */
  record PeerAnnouncement(String from, String group, PeerId peer) implements NodeMessage {}

  /**
   * Carries a message through a third node, the relay, because the direct link between the sender
   * and the receiver does not work.
   *
   * @param from the original sender of {@code message} on the first hop, and the relay on the
   *     second hop
   * @param to the address of the final receiver
   * @param bytes the approximate size of the message's content, as passed to {@link
   *     NodeTransport#send}
   * @param message the relayed message, which must not itself be a {@code Relayed}
   */
  record Relayed(String from, String to, int bytes, NodeMessage message) implements NodeMessage {}
}
