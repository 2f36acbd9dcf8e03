package io.pekkoraft.internal.transport;

import io.pekkoraft.ClientMessage;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.internal.protocol.Envelope;
import io.pekkoraft.internal.transport.HeartbeatCoalescer.UnansweredHeartbeats;
import io.pekkoraft.internal.transport.NodeCounters.DropCounters;
import io.pekkoraft.internal.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.util.ExtensionKey;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.tls.ArteryTls;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.serialization.SerializationExtension;
import scala.concurrent.ExecutionContextExecutor;

/**
 * Connects this actor system to the other nodes that run peers. It is started by {@link #get} and
 * needs Pekko's remoting, which {@code include "pekko-raft-node"} in the application's
 * configuration enables with suitable settings. Thread-safe.
 */
public final class RaftNode implements Extension {
  private static final ExtensionKey<RaftNode> ID = new ExtensionKey<>(RaftNode::new);

  /**
   * How long to wait for requests that other nodes sent before they knew of this node's shutdown,
   * and how often to check whether all are answered.
   */
  private static final Duration LINGER = Duration.ofMillis(50);

  /**
   * The interval of the cleanup that forgets peers which were not announced again since its last
   * run.
   */
  private static final Duration MAX_SILENCE_OF_PEERS = Duration.ofMinutes(10);

  private final Scheduler scheduler;
  private final ExecutionContextExecutor dispatcher;
  private final Address address;
  private final NodeSettings settings;
  private final NodeTransport nodeTransport;
  private final Optional<HeartbeatCoalescer> heartbeatCoalescer;
  private final UnansweredHeartbeats unanswered = new UnansweredHeartbeats();
  private final PeerAddresses peerAddresses = new PeerAddresses();
  private final NodeFailureDetector nodeFailureDetector;
  private final OutboundRequests outboundRequests;
  private final InboundRequests inboundRequests;
  private final DropCounters dropCounters = new DropCounters();
  private final InboundMessageHandler inboundMessageHandler;

  private RaftNode(ActorSystem<?> system) {
    this.scheduler = system.scheduler();
    this.dispatcher = system.dispatchers().lookup(RaftDispatchers.PEERS);
    var classic = (ExtendedActorSystem) system.classicSystem();
    this.address = reachableAddress(classic);
    var config = system.settings().config();
    ArteryTls.requireConfigured(config);
    FrameLimits.ofArtery(config); // Throws if pekko-raft-node is not included.
    this.settings = NodeSettings.of(config);
    var format = new ClientMessageFormat(SerializationExtension.get(system));
    var uid = new SplittableRandom().nextLong();
    this.nodeTransport =
        TcpSettings.of(config)
            .<NodeTransport>map(tcp -> new TcpTransport(classic, address, uid, tcp))
            .orElseGet(() -> new ArteryTransport(classic, address, uid));
    this.nodeFailureDetector =
        new NodeFailureDetector(nodeTransport, peerAddresses, settings, System::nanoTime);
    this.outboundRequests =
        new OutboundRequests(this::later, nodeTransport, format, settings.maxPending());
    this.inboundRequests =
        new InboundRequests(
            this::later, nodeTransport, format, settings.maxPending(), dropCounters);
    this.inboundMessageHandler =
        new InboundMessageHandler(
            peerAddresses,
            outboundRequests,
            inboundRequests,
            nodeFailureDetector,
            unanswered,
            dropCounters,
            settings.acceptNewcomers());
    this.heartbeatCoalescer = settings.heartbeatWait().map(this::heartbeatCoalescer);
    nodeFailureDetector.subscribe(this::failLostRequests);
    nodeTransport.start(new TransportListener());
    CoordinatedShutdown.get(system)
        .addTask(
            // The previous phase has already transferred leadership.
            CoordinatedShutdown.PhaseServiceUnbind(), "pekko-raft-announce-leaving", this::leave);
    scheduler.scheduleWithFixedDelay(
        Duration.ZERO, settings.pingInterval(), nodeFailureDetector::tick, dispatcher);
    scheduler.scheduleWithFixedDelay(
        MAX_SILENCE_OF_PEERS, MAX_SILENCE_OF_PEERS, peerAddresses::forgetSilentPeers, dispatcher);
  }

  private static Address reachableAddress(ExtendedActorSystem system) {
    var address = system.provider().getDefaultAddress();
    if (!address.hasGlobalScope()) {
      throw new IllegalArgumentException(
          "Other nodes can't reach the actor system "
              + system.name()
              + ". Set pekko.actor.provider to remote or cluster, for example with include"
              + " \"pekko-raft-node\" in the configuration.");
    }
    return address;
  }

  /**
   * Closes the connections of this library at once, as if the process was killed. Has no effect on
   * Pekko's remoting. For demos and tests.
   */
  public void disconnect() {
    nodeTransport.disconnect();
  }

  private HeartbeatCoalescer heartbeatCoalescer(Duration wait) {
    return new HeartbeatCoalescer(
        nodeTransport::send,
        nodeTransport.frameLimits().ordinary() - NodeTransport.MAX_OVERHEAD,
        sending -> later(wait, sending));
  }

  private final class TransportListener implements NodeTransport.Listener {
    @Override
    public void received(Object message) {
      inboundMessageHandler.receive(message);
    }

    @Override
    public void malformed(String from, Throwable cause) {
      dropCounters.malformed(from, cause);
    }

    @Override
    public void ended(Address node) {
      nodeFailureDetector.ended(node);
    }

    @Override
    public void notSent(Address to, NodeMessage message) {
      if (message instanceof NodeMessage.NodeRequest nodeRequest
          && nodeRequest.id().requesterUid() == nodeTransport.uid()) {
        outboundRequests.notSent(nodeRequest);
      } else if (message instanceof NodeMessage.Reply reply && nodeFailureDetector.hasPinged(to)) {
        inboundRequests.notSent(to, reply);
      }
    }
  }

  private Cancellable later(Duration delay, Runnable task) {
    return scheduler.scheduleOnce(delay, task, dispatcher);
  }

  /**
   * Tells the other nodes that this one is shutting down. Completes when the requests that they
   * sent before are answered, or after the shutdown timeout.
   */
  private CompletionStage<Done> leave() {
    nodeFailureDetector.announceLeaving();
    var ended = new CompletableFuture<Done>();
    try {
      later(LINGER, () -> endWhenAllIsAnswered(ended, System.nanoTime()));
    } catch (IllegalStateException e) { // The actor system was terminated directly.
      ended.complete(Done.done());
    }
    return ended;
  }

  private void endWhenAllIsAnswered(CompletableFuture<Done> ended, long since) {
    if (inboundRequests.isPending()
        && System.nanoTime() - since < settings.shutdownTimeout().toNanos()) {
      later(LINGER, () -> endWhenAllIsAnswered(ended, since));
    } else {
      ended.complete(Done.done());
    }
  }

  /**
   * Fails the requests in flight to a node that does not answer any more. A node that shuts down
   * gets the shutdown timeout to answer them.
   */
  private void failLostRequests(NodeEvent event) {
    var latest = outboundRequests.latest();
    if (event instanceof NodeEvent.Unreachable unreachable) {
      outboundRequests.failRequestsTo(unreachable.node(), latest);
      if (nodeFailureDetector.uidOf(unreachable.node()).isEmpty()) { // Otherwise it has restarted.
        nodeTransport.reconnect(unreachable.node());
      }
    } else if (event instanceof NodeEvent.Leaving leaving) {
      try {
        later(
            settings.shutdownTimeout(),
            () -> outboundRequests.failRequestsTo(leaving.node(), latest));
      } catch (IllegalStateException e) {
        // This actor system is terminating, which ends all requests.
      }
    }
  }

  /**
   * Returns this node, and starts it at the first call.
   *
   * @throws IllegalArgumentException when a setting is missing or invalid
   */
  public static RaftNode get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** This node, if it was started. */
  public static Optional<RaftNode> find(ActorSystem<?> system) {
    return system.hasExtension(ID) ? Optional.of(get(system)) : Optional.empty();
  }

  /** The address at which other nodes reach this one. */
  public Address address() {
    return address;
  }

  /** Sets the receiver of messages from other nodes. */
  public void serve(LocalPeers peers) {
    inboundMessageHandler.serve(peers);
  }

  /**
   * Sets the locator of a group's peers. Messages of groups without a locator are neither sent nor
   * accepted.
   */
  public void useLocator(String group, PeerLocator locator) {
    peerAddresses.useLocator(group, locator);
  }

  /**
   * Announces a peer of this node periodically to all other nodes. Nodes whose {@link PeerLocator}
   * does not list the peer accept this if their setting {@code accept-newcomers} is on.
   */
  public void announce(String group, PeerId peer) {
    nodeFailureDetector.announce(group, peer);
  }

  /** Ends the announcements of a peer, so that the other nodes forget it. */
  public void stopAnnouncing(String group, PeerId peer) {
    nodeFailureDetector.stopAnnouncing(group, peer);
  }

  /** Whether the peer is being added to its group or removed from it. */
  public boolean isMoving(String group, PeerId peer) {
    return peerAddresses.isMoving(group, peer);
  }

  /** The peers of a group that its locator knows, or that were announced to this node. */
  public SortedSet<PeerId> peersOf(String group) {
    return peerAddresses.peersOf(group);
  }

  /** The node of a peer; empty when it is unknown. */
  public Optional<Address> nodeOf(String group, PeerId peer) {
    return peerAddresses.of(group, peer);
  }

  /** Sends a message without waiting for a reply. */
  public void send(Address node, String group, PeerId to, Envelope envelope) {
    var delivery = delivery(group, to, envelope);
    if (unanswered.removeIfAnsweredBy(delivery)) {
      sendCoalesced(node, delivery);
    } else {
      nodeTransport.send(node, delivery, nodeTransport.sizeOf(envelope.message()));
    }
  }

  /** Sends a heartbeat, which may wait to be coalesced with those of other groups. */
  public void sendCoalesced(Address node, String group, PeerId to, Envelope envelope) {
    sendCoalesced(node, delivery(group, to, envelope));
  }

  private void sendCoalesced(Address node, PeerDelivery delivery) {
    heartbeatCoalescer.ifPresentOrElse(
        coalescer -> coalescer.add(node, delivery), () -> nodeTransport.send(node, delivery, 0));
  }

  private PeerDelivery delivery(String group, PeerId to, Envelope envelope) {
    return new PeerDelivery(nodeTransport.self(), group, envelope.message().from(), to, envelope);
  }

  /**
   * Sends a request to a peer on another node.
   *
   * @param request its {@code replyTo} is ignored; the future gets the reply
   * @param timeout the timeout, at most one day
   * @return the peer's reply. Fails with a {@link java.util.concurrent.TimeoutException} after
   *     {@code timeout}. If the node can't be reached or restarts meanwhile, a {@code
   *     ClientMessage.Request} is answered with an error {@code StatusReply}; for any other
   *     message, the future fails at once. Callbacks must not block
   */
  public CompletableFuture<Object> ask(
      Address node, String group, PeerId to, ClientMessage request, Duration timeout) {
    return outboundRequests.ask(node, group, to, request, timeout);
  }

  /** Offers a service to other nodes, under the given name. */
  public void serve(String name, NodeService service) {
    inboundRequests.serve(name, service);
  }

  /**
   * Sends a request to a service of another node.
   *
   * <p>A request may be overtaken by later ones if Artery sends it as a large message, or if it has
   * failed with an unknown outcome.
   *
   * @return a {@link org.apache.pekko.pattern.StatusReply} with the peer that served the request,
   *     or with the failure; fails like {@link #ask}
   */
  public CompletableFuture<Object> call(
      Address node, String service, byte[] content, Duration timeout) {
    return outboundRequests.call(node, service, content, timeout);
  }

  /** Whether another small request to that node would be sent at once. */
  public boolean hasRoom(Address node) {
    return outboundRequests.hasRoom(node);
  }

  /** Whether the process of another node that had this uid has certainly ended. */
  public boolean hasEnded(Address node, long uid) {
    return nodeFailureDetector.hasEnded(node, uid);
  }

  /** The uid of a node; empty when it does not answer. */
  public Optional<Long> uidOf(Address node) {
    return nodeFailureDetector.uidOf(node);
  }

  /**
   * @param listener receives the events of all other nodes, on any thread
   */
  public void subscribe(Consumer<NodeEvent> listener) {
    nodeFailureDetector.subscribe(listener);
  }

  /** The numbers of messages from other nodes that were dropped or not handled. */
  public NodeCounters counters() {
    return dropCounters.counters();
  }

  /**
   * @throws IllegalArgumentException when the messages of a group with these settings would be too
   *     large to be sent between nodes, or its heartbeats would be delayed too much
   */
  public void requireSupported(RaftSettings group) {
    settings.requireValidHeartbeatWait(group.heartbeatInterval());
    var frameLimits = nodeTransport.frameLimits();
    frameLimits.requireRoomFor(
        "pekko-raft.proposals.max-command-size", group.proposals().maxCommandBytes());
    frameLimits.requireRoomFor(
        "pekko-raft.replication.max-batch-size", group.replication().maxBatchBytes());
    frameLimits.requireRoomFor(
        "pekko-raft.snapshots.chunk-size", group.snapshots().transferLimits().chunkBytes());
  }
}
