package io.pekkoraft.internal.transport;

import io.pekkoraft.internal.transport.HeartbeatCoalescer.UnansweredHeartbeats;
import io.pekkoraft.internal.transport.NodeCounters.DropCounters;
import io.pekkoraft.internal.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.transport.NodeMessage.NodeLeaving;
import io.pekkoraft.internal.transport.NodeMessage.NodeRequest;
import io.pekkoraft.internal.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.transport.NodeMessage.Ping;
import io.pekkoraft.internal.transport.NodeMessage.Pong;
import io.pekkoraft.internal.transport.NodeMessage.Reply;
import io.pekkoraft.internal.util.PrintableText;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates the messages of other nodes before they reach a peer. Messages whose sender is not at
 * its known address, or whose receiver does not run here, are counted and dropped.
 */
final class InboundMessageHandler {
  private static final Logger LOG = LoggerFactory.getLogger(InboundMessageHandler.class);

  private final PeerAddresses peerAddresses;
  private final OutboundRequests outboundRequests;
  private final NodeFailureDetector nodeFailureDetector;
  private final UnansweredHeartbeats unanswered;
  private final InboundRequests inboundRequests;
  private final DropCounters dropCounters;
  private final boolean acceptNewcomers;
  private volatile LocalPeers peers = LocalPeers.NONE;

  /**
   * @param acceptNewcomers whether nodes that no {@code PeerLocator} lists may announce their peers
   *     and send requests
   */
  InboundMessageHandler(
      PeerAddresses peerAddresses,
      OutboundRequests outboundRequests,
      InboundRequests inboundRequests,
      NodeFailureDetector nodeFailureDetector,
      UnansweredHeartbeats unanswered,
      DropCounters dropCounters,
      boolean acceptNewcomers) {
    this.peerAddresses = peerAddresses;
    this.outboundRequests = outboundRequests;
    this.inboundRequests = inboundRequests;
    this.nodeFailureDetector = nodeFailureDetector;
    this.unanswered = unanswered;
    this.dropCounters = dropCounters;
    this.acceptNewcomers = acceptNewcomers;
  }

  void serve(LocalPeers local) {
    peers = local;
    inboundRequests.serve(local);
  }

  /**
   * Handles any message without throwing, because an endpoint that stops would leave its node
   * unable to receive.
   */
  void receive(Object message) {
    if (message instanceof CoalescedMessages coalescedMessages) {
      coalescedMessages
          .deliveries()
          .forEach(delivery -> receiveOrDrop(delivery, this::deliverCoalesced));
    } else if (message instanceof NodeMessage nodeMessage) {
      receiveOrDrop(nodeMessage, this::dispatch);
    } else {
      dropCounters.malformed(
          "an unknown node",
          new IllegalArgumentException(
              message.getClass().getName() + " is not a message between endpoints."));
    }
  }

  private <M extends NodeMessage> void receiveOrDrop(M message, Consumer<M> receiver) {
    try {
      receiver.accept(message);
    } catch (Exception
        | LinkageError
        | StackOverflowError e) { // Scala code also throws checked exceptions.
      dropCounters.failed(message.from(), e);
    }
  }

  private void dispatch(NodeMessage message) {
    if (message instanceof PeerAnnouncement announcement) {
      onAnnouncement(announcement);
      return;
    }
    var sender = peerAddresses.node(message.from()).or(() -> unlistedNode(message));
    if (sender.isEmpty()) {
      dropFromUnknownSender(message);
      return;
    }
    var from = sender.get();
    if (message instanceof PeerDelivery delivery) {
      deliver(from, delivery);
    } else if (message instanceof NodeRequest nodeRequest) {
      inboundRequests.asked(from, nodeRequest);
    } else if (message instanceof Reply reply) {
      answered(from, reply);
    } else if (message instanceof Ping ping) {
      nodeFailureDetector.pinged(from, ping);
    } else if (message instanceof Pong pong) {
      nodeFailureDetector.answered(from, pong);
    } else if (message instanceof NodeLeaving nodeLeaving) {
      nodeFailureDetector.leaving(from, nodeLeaving);
    }
  }

  /**
   * The address of a node that no {@code PeerLocator} lists, such as one with a client but no
   * peers.
   */
  private Optional<Address> unlistedNode(NodeMessage message) {
    return acceptNewcomers && (message instanceof Ping || message instanceof NodeRequest)
        ? Optional.of(addressOf(message))
        : Optional.empty();
  }

  private static Address addressOf(NodeMessage message) {
    // An invalid address is logged with the exception.
    var from = AddressFromURIString.parse(PrintableText.line(message.from()));
    if (!from.hasGlobalScope()) {
      throw new IllegalArgumentException(from + " is not an address that other nodes can reach.");
    }
    return from;
  }

  private void dropFromUnknownSender(NodeMessage message) {
    dropCounters.unknownSender();
    LOG.debug(
        "Dropped a message from {}, which is not the known address of its sender. Let the"
            + " PeerLocator return this address, or set pekko-raft.node.accept-newcomers = on",
        PrintableText.line(message.from()));
  }

  private void onAnnouncement(PeerAnnouncement announcement) {
    if (!acceptNewcomers) { // Only the PeerLocator tells where peers run.
      if (peerAddresses.node(announcement.from()).isEmpty()) {
        dropFromUnknownSender(announcement);
      }
      return;
    }
    var from = addressOf(announcement);
    if (peerAddresses.announced(
        announcement.group(),
        announcement.peer(),
        from,
        node -> nodeFailureDetector.uidOf(node).isPresent())) {
      LOG.info("Peer {}/{} runs on {}", announcement.group(), announcement.peer(), from);
    }
  }

  private void deliver(Address from, PeerDelivery delivery) {
    if (accepts(from, delivery)) {
      tell(delivery);
    }
  }

  /** Handles a message like one that arrived alone, except that its reply may be delayed. */
  private void deliverCoalesced(PeerDelivery delivery) {
    var from = peerAddresses.node(delivery.from());
    if (from.isEmpty()) {
      dropFromUnknownSender(delivery);
    } else if (accepts(from.get(), delivery)) {
      // Before the delivery: the peer may reply at once on another thread.
      unanswered.add(delivery);
      tell(delivery);
    }
  }

  /**
   * Whether the group of a message is known, and its sender is at its known address. Otherwise the
   * message is counted as dropped.
   */
  private boolean accepts(Address from, PeerDelivery delivery) {
    if (!peerAddresses.knows(delivery.group())) {
      dropCounters.unknownReceiver();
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
      dropCounters.unknownReceiver();
    }
  }

  private void answered(Address from, Reply reply) {
    if (!outboundRequests.answered(from, reply, e -> dropCounters.malformed(reply.from(), e))) {
      dropCounters.late();
    }
  }
}
