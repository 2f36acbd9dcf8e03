package io.pekkoraft.internal.core.transport.node;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeCounters.DropCounters;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeLeaving;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.PeerAddresses;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.core.transport.liveness.HeartbeatCoalescer.UnansweredHeartbeats;
import io.pekkoraft.internal.core.transport.liveness.NodeFailureDetector;
import io.pekkoraft.internal.core.transport.request.InboundRequests;
import io.pekkoraft.internal.core.transport.request.OutboundRequests;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates the messages that arrive from other nodes, and dispatches them to the local peers (Raft
 * group members), {@link InboundRequests}, {@link OutboundRequests}, the failure detector or the
 * listener of a service. A <em>service</em> is a handler that other nodes address by its name (see
 * {@code NodeService}). {@link RaftNode} passes every received message to this class.
 *
 * <p>A message is dropped and counted if it does not come from the known address of its sender, or
 * if its receiver does not run on this node. The known addresses come from {@link PeerAddresses},
 * which mainly takes them from each group's {@code PeerLocator} (a map from peers to their nodes).
 * Two kinds of sender have restricted access:
 *
 * <ul>
 *   <li>A <em>discovered member</em> is a group member whose address {@link PeerDiscovery} has
 *       learned from another node of the group. A node that is known only in this way may use its
 *       own group and that group's discovery service. For other groups and services, it is treated
 *       as a newcomer.
 *   <li>A <em>newcomer</em> is a node whose address is not known at all. With {@code
 *       pekko-raft.node.accept-newcomers} on, it may send pings and requests, and announce which
 *       peers it runs. Otherwise it may only call the services that accept newcomers.
 * </ul>
 */
final class InboundMessageHandler {
  private static final Logger LOG = LoggerFactory.getLogger(InboundMessageHandler.class);

  private final PeerAddresses peerAddresses;
  private final OutboundRequests outboundRequests;
  private final NodeFailureDetector nodeFailureDetector;
  private final UnansweredHeartbeats unansweredHeartbeats;
  private final InboundRequests inboundRequests;
  private final DropCounters dropCounters;
  private final boolean acceptNewcomers;
  private final Map<String, Consumer<byte[]>> listeners = new ConcurrentHashMap<>();
  private volatile BiConsumer<PeerKey, String> onRejectedPeer = (_, _) -> {};
  private volatile LocalPeers peers = LocalPeers.NONE;

  /**
   * Creates a handler. Messages for peers are dropped until the local peers have been set with
   * {@link #serve}.
   *
   * @param acceptNewcomers whether nodes that no {@code PeerLocator} lists may announce their peers
   *     and send all kinds of requests
   */
  InboundMessageHandler(
      PeerAddresses peerAddresses,
      OutboundRequests outboundRequests,
      InboundRequests inboundRequests,
      NodeFailureDetector nodeFailureDetector,
      UnansweredHeartbeats unansweredHeartbeats,
      DropCounters dropCounters,
      boolean acceptNewcomers) {
    this.peerAddresses = peerAddresses;
    this.outboundRequests = outboundRequests;
    this.inboundRequests = inboundRequests;
    this.nodeFailureDetector = nodeFailureDetector;
    this.unansweredHeartbeats = unansweredHeartbeats;
    this.dropCounters = dropCounters;
    this.acceptNewcomers = acceptNewcomers;
  }

  void listen(String service, Consumer<byte[]> listener) {
    listeners.put(service, listener);
  }

  /**
   * Sets the listener for a peer whose message or announcement was not accepted. It also receives
   * the sender's address, and is called for a repeated announcement of a known address too.
   */
  void reportRejectedPeersTo(BiConsumer<PeerKey, String> listener) {
    onRejectedPeer = listener;
  }

  void serve(LocalPeers local) {
    peers = local;
    inboundRequests.serve(local);
  }

  /**
   * Handles a message from another node. This method does not throw, because an exception would
   * close the connection, and the subsequent messages on that connection would be lost.
   */
  void receive(NodeMessage message) {
    if (message instanceof CoalescedMessages coalescedMessages) {
      coalescedMessages
          .deliveries()
          .forEach(delivery -> receiveOrDrop(delivery, this::deliverCoalesced));
    } else {
      receiveOrDrop(message, this::dispatch);
    }
  }

  private <M extends NodeMessage> void receiveOrDrop(M message, Consumer<M> receiver) {
    try {
      receiver.accept(message);
    } catch (Exception
        | AssertionError
        | LinkageError
        | StackOverflowError e) { // Scala code also throws checked exceptions.
      dropCounters.recordFailed(message.from(), e);
    }
  }

  private void dispatch(NodeMessage message) {
    if (message instanceof PeerAnnouncement announcement) {
      onAnnouncement(announcement);
      return;
    }
    if (message instanceof PeerDelivery delivery) {
      announceIfUnknown(delivery);
    }
    var sender = senderOf(message);
    if (sender.isEmpty()) {
      dropFromUnknownSender(message);
      return;
    }
    var from = sender.get();
    switch (message) {
      case PeerDelivery delivery -> deliver(from, delivery);
      case NodeRequest nodeRequest -> inboundRequests.onRequest(from, nodeRequest);
      case Reply reply -> onReply(from, reply);
      case ServiceMessage told ->
          listeners
              .getOrDefault(told.service(), content -> dropCounters.recordUnknownReceiver())
              .accept(told.content());
      case Ping ping -> nodeFailureDetector.onPing(from, ping);
      case Pong pong -> nodeFailureDetector.onPong(from, pong);
      case NodeLeaving nodeLeaving -> nodeFailureDetector.onLeaving(from, nodeLeaving);
      case PeerAnnouncement _, CoalescedMessages _, NodeMessage.Relayed _ -> {
        // Announcements are handled above. Coalesced messages are unpacked by receive(), and
        // relayed messages by RelayingTransport.
      }
    }
  }

  /**
   * Returns the address of the node that sent the message, or empty if that node is not allowed to
   * send this message.
   */
  private Optional<Address> senderOf(NodeMessage message) {
    var known = peerAddresses.node(message.from());
    return known.isPresent()
        ? known
        : peerAddresses
            .discoveredNode(message.from())
            .filter(node -> concernsOwnGroup(node, message))
            .or(() -> newcomerAddress(message));
  }

  /**
   * Returns true if the node of a discovered member may send this message. Such a node is known
   * only because another node of its group has reported it. To pass this check, a client request
   * must therefore be for that group, and a message to a service must be a request to {@link
   * PeerDiscovery} or {@link AddressExchange} about that group. All other kinds of message pass
   * this check. Messages between peers are validated by {@link #accepts} instead.
   */
  private boolean concernsOwnGroup(Address node, NodeMessage message) {
    if (message instanceof ClientRequest request) {
      return peerAddresses.runsDiscoveredMember(node, request.group());
    }
    return !(message instanceof ServiceRequest || message instanceof ServiceMessage)
        || PeerDiscovery.groupOf(message)
            .or(() -> AddressExchange.groupOf(message))
            .filter(group -> peerAddresses.runsDiscoveredMember(node, group))
            .isPresent();
  }

  /**
   * Returns the address of a sender that no {@code PeerLocator} lists, such as a node that runs a
   * client but no peers, or empty if such a sender may not send this message. It may always send a
   * request to a service that accepts newcomers. With {@code accept-newcomers} on, it may also send
   * pings and all other requests.
   */
  private Optional<Address> newcomerAddress(NodeMessage message) {
    return inboundRequests.acceptsNewcomer(message)
            || acceptNewcomers && (message instanceof Ping || message instanceof NodeRequest)
        ? Optional.of(addressOf(message))
        : Optional.empty();
  }

  private static Address addressOf(NodeMessage message) {
    // Replace unprintable characters before parsing. An invalid address appears in an exception
    // that is logged, so the sender could otherwise write control characters to the log.
    var from = AddressFromURIString.parse(PrintableText.line(message.from()));
    if (!from.hasGlobalScope()) {
      throw new IllegalArgumentException(from + " is not an address that other nodes can reach.");
    }
    return from;
  }

  private void dropFromUnknownSender(NodeMessage message) {
    dropCounters.recordUnknownSender();
    if (message instanceof PeerDelivery delivery) {
      onRejectedPeer.accept(new PeerKey(delivery.group(), delivery.sender()), delivery.from());
    }
    LOG.debug(
        "Dropped a message from node {}, because this node does not know the sender under that"
            + " address. If the sender belongs to the cluster, let the PeerLocator return its"
            + " address, or set pekko-raft.node.accept-newcomers = on",
        PrintableText.line(message.from()));
  }

  private void onAnnouncement(PeerAnnouncement announcement) {
    var peer = new PeerKey(announcement.group(), announcement.peer());
    // Announcements are trusted only with accept-newcomers on, so ignore this one. Count it as
    // dropped if its sender is unknown.
    if (!acceptNewcomers) {
      if (senderOf(announcement).isEmpty()) {
        dropFromUnknownSender(announcement);
        onRejectedPeer.accept(peer, announcement.from());
      }
      return;
    }
    var from = addressOf(announcement);
    if (peerAddresses.recordAnnouncement(
        announcement.group(),
        announcement.peer(),
        from,
        node -> nodeFailureDetector.uidOf(node).isPresent())) {
      LOG.info(
          "Peer {}/{} has announced that it runs on node {}",
          announcement.group(),
          announcement.peer(),
          from);
    } else {
      onRejectedPeer.accept(peer, announcement.from());
    }
  }

  /**
   * Treats the message of a peer without a known address as its announcement, if this node accepts
   * newcomers. Otherwise a founding member that lists no later member would never hear its group.
   */
  private void announceIfUnknown(PeerDelivery delivery) {
    if (acceptNewcomers
        && peerAddresses.hasLocator(delivery.group())
        && peerAddresses.of(delivery.group(), delivery.sender()).isEmpty()) {
      onAnnouncement(new PeerAnnouncement(delivery.from(), delivery.group(), delivery.sender()));
    }
  }

  private void deliver(Address from, PeerDelivery delivery) {
    if (accepts(from, delivery)) {
      tell(delivery);
    }
  }

  /**
   * Delivers one message out of a coalesced batch, in which another node has combined several
   * heartbeats or heartbeat replies, normally of different groups. If the message is a heartbeat,
   * it is also recorded, so that the peer's reply may be coalesced too.
   */
  private void deliverCoalesced(PeerDelivery delivery) {
    announceIfUnknown(delivery);
    var from = senderOf(delivery);
    if (from.isEmpty()) {
      dropFromUnknownSender(delivery);
    } else if (accepts(from.get(), delivery)) {
      // Record the heartbeat before delivering it, because the peer may reply immediately on
      // another thread.
      unansweredHeartbeats.add(delivery);
      tell(delivery);
    }
  }

  /**
   * Returns true if the message's group is known on this node, the enclosed Raft message names the
   * same sending peer as the delivery, and the message comes from the node on which that peer is
   * known to run. Otherwise this method counts the message as dropped.
   */
  private boolean accepts(Address from, PeerDelivery delivery) {
    if (!peerAddresses.hasLocator(delivery.group())) {
      dropCounters.recordUnknownReceiver();
      return false;
    }
    var isFromSender =
        delivery.sender().equals(delivery.message().from())
            && peerAddresses
                .of(delivery.group(), delivery.sender())
                .filter(from::equals)
                .isPresent();
    if (!isFromSender) {
      dropFromUnknownSender(delivery);
    }
    return isFromSender;
  }

  private void tell(PeerDelivery delivery) {
    if (!peers.tell(delivery.group(), delivery.to(), delivery.envelope())) {
      dropCounters.recordUnknownReceiver();
    }
  }

  private void onReply(Address from, Reply reply) {
    if (!outboundRequests.onReply(
        from, reply, e -> dropCounters.recordMalformed(reply.from(), e))) {
      dropCounters.recordLate();
    }
  }
}
