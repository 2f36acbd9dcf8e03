package io.pekkoraft.internal.core.transport.node;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.core.common.files.NodeFormat;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.settings.ShutdownPhases;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.NodeAddress;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.RetryingExtensionKey;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeCounters;
import io.pekkoraft.internal.core.transport.NodeCounters.DropCounters;
import io.pekkoraft.internal.core.transport.NodeFormats;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.NodeSettings;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.PeerAddresses;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.liveness.HeartbeatCoalescer;
import io.pekkoraft.internal.core.transport.liveness.HeartbeatCoalescer.UnansweredHeartbeats;
import io.pekkoraft.internal.core.transport.liveness.NodeEvent;
import io.pekkoraft.internal.core.transport.liveness.NodeFailureDetector;
import io.pekkoraft.internal.core.transport.relay.RelayingTransport;
import io.pekkoraft.internal.core.transport.request.ClientMessageFormat;
import io.pekkoraft.internal.core.transport.request.InboundRequests;
import io.pekkoraft.internal.core.transport.request.NodeService;
import io.pekkoraft.internal.core.transport.request.OutboundLists;
import io.pekkoraft.internal.core.transport.request.OutboundRequests;
import io.pekkoraft.internal.core.transport.tcp.TcpSettings;
import io.pekkoraft.internal.core.transport.tcp.TcpTransport;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import scala.concurrent.ExecutionContextExecutor;

/**
 * The extension that connects this actor system (a node) to the other nodes that run peers, the
 * members of Raft groups. All groups and services of the node share its connections and its failure
 * detector.
 *
 * <p>The extension carries three kinds of traffic: Raft messages between peers ({@link #send}),
 * client requests to a peer ({@link #ask}), and requests or one-way messages to a named service of
 * another node ({@link #call}, {@link #tell}). A {@link PeerLocator} for each group normally
 * provides the addresses of the peers.
 *
 * <p>The first call of {@link #get} starts the extension. It requires a {@link NodeAddress}, and
 * the include {@code pekko-raft-tcp} or {@code pekko-raft-node}. Thread-safe.
 */
public final class RaftNode implements Extension {
  private static final RetryingExtensionKey<RaftNode> ID =
      new RetryingExtensionKey<>(RaftNode::new);

  private record Start(CompletableFuture<Done> done) implements Extension {}

  private static final ExtensionKey<Start> START =
      new ExtensionKey<>(_ -> new Start(new CompletableFuture<>()));

  /**
   * How often a node that is shutting down checks whether it has answered all requests. The first
   * check is also delayed by this interval, so that requests that are still in transit can arrive.
   */
  private static final Duration SHUTDOWN_CHECK_INTERVAL = Duration.ofMillis(50);

  /**
   * How often the peers that other nodes have announced are checked for expiry. A peer's address is
   * removed if the peer was not announced during the last interval.
   */
  private static final Duration ANNOUNCEMENT_CLEANUP_INTERVAL = Duration.ofMinutes(10);

  private final Scheduler scheduler;
  private final ExecutionContextExecutor dispatcher;
  private final Address address;
  private final LogicalClock clock;
  private final SystemClock systemClock;
  private final NodeSettings settings;
  private final NodeFormat nodeFormat;
  private final NodeTransport directTransport;
  private final NodeTransport nodeTransport;
  private final HeartbeatCoalescer heartbeatCoalescer;
  private final UnansweredHeartbeats unansweredHeartbeats = new UnansweredHeartbeats();
  private final PeerAddresses peerAddresses = new PeerAddresses();
  private final NodeFailureDetector nodeFailureDetector;
  private final OutboundRequests outboundRequests;
  private final OutboundLists outboundLists;
  private final InboundRequests inboundRequests;
  private final DropCounters dropCounters = new DropCounters();
  private final InboundMessageHandler inboundMessageHandler;
  private final PeerDiscovery peerDiscovery;
  private final AddressExchange addressExchange;
  private final RejectedPeers rejectedPeers = new RejectedPeers();
  private volatile LocalPeers localPeers = LocalPeers.NONE;

  private RaftNode(ActorSystem<?> system) {
    this.scheduler = system.scheduler();
    this.clock = LogicalClock.get(system);
    this.systemClock = SystemClock.of(system);
    this.dispatcher = system.dispatchers().lookup(RaftDispatchers.PEERS);
    this.settings = NodeSettings.of(system.settings().config());
    var classic = (ExtendedActorSystem) system.classicSystem();
    this.directTransport =
        system
            .settings()
            .setup()
            .get(TransportSetup.class)
            .map(setup -> setup.factory)
            .orElse(RaftNode::newTransport)
            .apply(classic);
    this.nodeTransport = new RelayingTransport(directTransport, new RelayLiveness());
    this.address = AddressFromURIString.parse(nodeTransport.self());
    var format = new ClientMessageFormat(SerializationExtension.get(system));
    this.nodeFailureDetector =
        new NodeFailureDetector(
            nodeTransport, peerAddresses, settings, LocalAsk.in(system)::nanoTime);
    this.outboundRequests =
        new OutboundRequests(this::scheduleOnce, nodeTransport, format, settings.maxPending());
    this.outboundLists =
        new OutboundLists(
            outboundRequests, nodeTransport, format, () -> localPeers, dropCounters, dispatcher);
    this.inboundRequests =
        new InboundRequests(
            this::scheduleOnce,
            dispatcher,
            nodeTransport,
            format,
            settings.maxPending(),
            dropCounters);
    this.inboundMessageHandler =
        new InboundMessageHandler(
            peerAddresses,
            outboundRequests,
            inboundRequests,
            nodeFailureDetector,
            unansweredHeartbeats,
            dropCounters,
            settings.acceptNewcomers());
    this.heartbeatCoalescer =
        new HeartbeatCoalescer(
            nodeTransport::send,
            nodeTransport.maxContentBytes(),
            flush -> scheduleOnce(NodeSettings.HEARTBEAT_WAIT, flush));
    this.addressExchange =
        new AddressExchange(
            this, peerAddresses, () -> localPeers, RaftDispatchers.blocking(system));
    this.peerDiscovery = new PeerDiscovery(this, peerAddresses, addressExchange, () -> localPeers);
    inboundMessageHandler.reportRejectedPeersTo(this::onRejectedPeer);
    inboundRequests.serve(AddressExchange.SERVICE, addressExchange);
    inboundRequests.serve(PeerDiscovery.SERVICE, peerDiscovery);
    nodeFailureDetector.subscribe(this::onNodeEvent);
    this.nodeFormat = NodeFormat.get(system);
    nodeTransport.advertise(nodeFormat.active());
    nodeTransport.start(new TransportListener());
    CoordinatedShutdown.get(system)
        .addTask(
            // Other nodes treat this node as unreachable once they receive the announcement of its
            // shutdown. This task therefore runs one phase after the phase in which this node's
            // peers transfer their leadership.
            ShutdownPhases.of(system).announceLeaving(),
            "pekko-raft-announce-leaving",
            this::leave);
    scheduler.scheduleWithFixedDelay(
        Duration.ZERO, settings.pingInterval(), this::tick, dispatcher);
    scheduler.scheduleWithFixedDelay(
        ANNOUNCEMENT_CLEANUP_INTERVAL,
        ANNOUNCEMENT_CLEANUP_INTERVAL,
        peerAddresses::forgetSilentPeers,
        dispatcher);
    START.apply(system).done().complete(Done.done());
  }

  private void tick() {
    nodeTransport.advertise(nodeFormat.active());
    nodeFailureDetector.tick();
    peerDiscovery.tick();
  }

  /**
   * An actor system setup that replaces the node's TCP transport with another {@link
   * NodeTransport}, for simulations and tests.
   */
  public static final class TransportSetup extends Setup {
    private final Function<ExtendedActorSystem, NodeTransport> factory;

    public TransportSetup(Function<ExtendedActorSystem, NodeTransport> factory) {
      this.factory = factory;
    }
  }

  static NodeTransport newTransport(ExtendedActorSystem system) {
    var address = reachableAddress(system);
    var config = system.settings().config();

    if (!config.getBoolean("pekko-raft.node.enabled")) {
      throw new IllegalArgumentException(
          "The settings that peers need to communicate between nodes are missing. Add include"
              + " classpath(\""
              + (NodeAddress.isOnePort(address) ? "pekko-raft-tcp" : "pekko-raft-node")
              + "\") (or \"pekko-raft\", for a Pekko Cluster) to the application's configuration.");
    }
    // Read the settings first. This reports a missing Netty dependency before TcpTransport loads
    // Netty's classes.
    var tcp = TcpSettings.of(config);
    return new TcpTransport(system, address, new SplittableRandom().nextLong(), tcp);
  }

  private static Address reachableAddress(ExtendedActorSystem system) {
    var address = NodeAddress.of(Adapter.toTyped(system));
    if (!address.hasGlobalScope()) {
      throw new IllegalArgumentException(
          "Other nodes can't reach the actor system "
              + system.name()
              + ". Set pekko-raft.node.tcp.port, with include classpath(\"pekko-raft-tcp\") in the"
              + " configuration. Or turn on Pekko's remoting, with include"
              + " classpath(\"pekko-raft-node\").");
    }
    return address;
  }

  /**
   * Closes this library's connections immediately, as if the process had been killed. Pekko's
   * remoting is not affected. Demos and tests use this method to simulate a crash.
   */
  public void disconnect() {
    nodeTransport.disconnect();
  }

  private final class RelayLiveness implements RelayingTransport.Liveness {
    @Override
    public boolean isReachable(Address node) {
      return uidOf(node).isPresent();
    }

    @Override
    public void recordPing(Address from) {
      nodeFailureDetector.recordPing(from);
    }

    @Override
    public void admitClient(String client) {
      peerAddresses.node(client);
    }
  }

  private final class TransportListener implements NodeTransport.Listener {
    @Override
    public void received(NodeMessage message) {
      inboundMessageHandler.receive(message);
    }

    @Override
    public void malformed(String from, Throwable cause) {
      dropCounters.recordMalformed(from, cause);
    }

    @Override
    public void processEnded(Address node) {
      nodeFailureDetector.onProcessEnded(node);
    }

    @Override
    public void notSent(Address to, NodeMessage message) {
      if (message instanceof NodeMessage.NodeRequest nodeRequest
          && nodeRequest.id().requesterUid() == nodeTransport.uid()) {
        outboundRequests.onRequestNotSent(nodeRequest);
      } else if (message instanceof NodeMessage.Reply reply && nodeFailureDetector.hasPinged(to)) {
        inboundRequests.onReplyNotSent(to, reply);
      }
    }
  }

  private Cancellable scheduleOnce(Duration delay, Runnable task) {
    return SchedulerTimers.once(scheduler, delay, task, dispatcher);
  }

  /**
   * Notifies the other nodes that this node is shutting down. The returned stage completes when
   * this node has answered their requests in flight, or after the shutdown timeout. It does not
   * wait for subscribers' polls for notifications.
   */
  private CompletionStage<Done> leave() {
    nodeFailureDetector.announceLeaving();
    var done = new CompletableFuture<Done>();
    completeWhenRequestsAnswered(done, systemClock.nanoTime());
    return done;
  }

  private void completeWhenRequestsAnswered(CompletableFuture<Done> done, long startNanos) {
    var timer =
        scheduleOnce(
            SHUTDOWN_CHECK_INTERVAL,
            () -> {
              if (inboundRequests.hasRequestsInFlight()
                  && systemClock.nanoTime() - startNanos < settings.shutdownTimeout().toNanos()) {
                completeWhenRequestsAnswered(done, startNanos);
              } else {
                done.complete(Done.done());
              }
            });
    if (timer.isCancelled()) { // The scheduler has already stopped.
      done.complete(Done.done());
    }
  }

  /**
   * Fails the requests in flight to a node that has become unreachable, and normally replaces the
   * connection to it. A node that has announced its shutdown also counts as unreachable, but may
   * still answer the requests that it has received. After such an announcement, this method
   * therefore delays failing the requests by the shutdown timeout.
   */
  private void onNodeEvent(NodeEvent event) {
    var latestRequestNumber = outboundRequests.latestRequestNumber();
    if (event instanceof NodeEvent.Unreachable unreachable) {
      outboundRequests.failRequestsTo(unreachable.node(), latestRequestNumber);
      // Do not reconnect to a node that already answers with a new uid. That node was restarted,
      // and the connection to it works.
      if (nodeFailureDetector.uidOf(unreachable.node()).isEmpty()) {
        nodeTransport.reconnect(unreachable.node());
      }
    } else if (event instanceof NodeEvent.Leaving leaving) {
      scheduleOnce(
          settings.shutdownTimeout(),
          () -> outboundRequests.failRequestsTo(leaving.node(), latestRequestNumber));
    }
  }

  /**
   * Returns the extension of the actor system, and starts it on the first call.
   *
   * @throws IllegalArgumentException if the node has no address, if {@code pekko-raft.node.enabled}
   *     is off, or if a setting is out of range
   */
  public static RaftNode get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Returns the extension of the actor system, or empty if it has not been started. */
  public static Optional<RaftNode> find(ActorSystem<?> system) {
    return ID.find(system);
  }

  /**
   * Returns a stage that completes when the extension starts, without starting it. A callback may
   * run within the extension's constructor, so it must call {@link #get} on another thread.
   */
  public static CompletionStage<Done> started(ActorSystem<?> system) {
    return START.apply(system).done().minimalCompletionStage();
  }

  /** Returns the address at which other nodes reach this node. */
  public Address address() {
    return address;
  }

  /** Returns the uid of this node, which changes each time the node starts. */
  public long uid() {
    return nodeTransport.uid();
  }

  LogicalClock clock() {
    return clock;
  }

  SystemClock systemClock() {
    return systemClock;
  }

  /** Sets the local peers to which messages and requests from other nodes are delivered. */
  public void serve(LocalPeers peers) {
    localPeers = peers;
    inboundMessageHandler.serve(peers);
  }

  /**
   * Sets the locator that provides the nodes of a group's peers. Until a group has a locator, the
   * nodes of its peers are unknown, and inbound Raft messages of the group are dropped.
   */
  public void useLocator(String group, PeerLocator locator) {
    peerAddresses.useLocator(group, locator);
  }

  /**
   * Starts asking the group's other nodes periodically for members that the group's locator does
   * not list. See {@link PeerDiscovery}.
   */
  public void discoverMembersOf(String group) {
    peerDiscovery.add(group);
  }

  /** Removes all that this node knows about a group that has been deleted. */
  public void forget(String group) {
    peerDiscovery.remove(group);
    addressExchange.close(group);
    peerAddresses.forget(group);
    unansweredHeartbeats.forget(group);
  }

  /** Returns true if the group has a fixed map of nodes, and this node accepts newcomers. */
  public boolean mayHaveUnlistedMembers(String group) {
    return settings.acceptNewcomers() && discoversPeersOf(group);
  }

  public boolean discoversPeersOf(String group) {
    return peerDiscovery.contains(group);
  }

  /**
   * Starts announcing periodically to all other nodes that a peer runs on this node. A node whose
   * {@link PeerLocator} does not list the peer accepts the announcement only if its setting {@code
   * accept-newcomers} is on.
   */
  public void announce(String group, PeerId peer) {
    nodeFailureDetector.announce(group, peer);
  }

  /**
   * Stops announcing a peer. The nodes that know the peer only from its announcements eventually
   * remove its address.
   */
  public void stopAnnouncing(String group, PeerId peer) {
    nodeFailureDetector.stopAnnouncing(group, peer);
  }

  /**
   * Returns true if the group's locator reports that a separate health check decides whether this
   * node is ready while the group's quorum is unreachable. The node's other health checks then do
   * not fail merely because a peer of the group cannot reach a quorum. See {@link
   * PeerLocator#checksQuorums}.
   */
  public boolean locatorChecksQuorum(String group) {
    return peerAddresses.checksQuorum(group);
  }

  /**
   * Returns true if the group's locator reports that the peer is being added to the group, is being
   * removed from it, or has been removed.
   */
  public boolean isMoving(String group, PeerId peer) {
    return peerAddresses.isMoving(group, peer);
  }

  /**
   * Returns true if the group's locator reports that the group cannot be expected to serve
   * requests, for example because it is still being bootstrapped. See {@link
   * PeerLocator#isInactive}.
   */
  public boolean isInactive(String group) {
    return peerAddresses.isInactive(group);
  }

  /**
   * Returns the peers of a group that its locator lists, or that this node has learned of through
   * announcements or discovery.
   */
  public SortedSet<PeerId> peersOf(String group) {
    return peerAddresses.peersOf(group);
  }

  /** Returns the node on which a peer runs, or empty if the node is unknown. */
  public Optional<Address> nodeOf(String group, PeerId peer) {
    return peerAddresses.of(group, peer);
  }

  public AddressExchange addressExchange() {
    return addressExchange;
  }

  /** Returns the active format version of a node, or 0 if it is unknown. */
  int activeFormatOf(Address node) {
    return node.equals(address)
        ? nodeFormat.active()
        : formatsOf(node).map(NodeFormats::active).orElse(0);
  }

  /**
   * Explains, in full sentences, what to check if another node does not answer. See {@link
   * NodeTransport#whyUnreachable}.
   */
  public String whyUnreachable(Address node) {
    return directTransport.whyUnreachable(node);
  }

  private void onRejectedPeer(PeerKey key, String from) {
    var known = peerAddresses.expected(key.group(), key.peer());
    if (discoversPeersOf(key.group()) && known.filter(it -> it.toString().equals(from)).isEmpty()) {
      rejectedPeers
          .record(key.group(), key.peer(), from, known, systemClock.nanoTime())
          .ifPresent(LoggerFactory.getLogger(RaftNode.class)::warn);
    }
  }

  /**
   * Sends a Raft message to a peer on another node, without waiting for a reply. If the message
   * answers a coalesced heartbeat (a heartbeat that arrived in one message with the heartbeats of
   * other groups), it may be delayed briefly to be combined with the replies of other groups.
   */
  public void send(Address node, String group, PeerId to, PeerEnvelope envelope) {
    var delivery = delivery(group, to, envelope);
    if (unansweredHeartbeats.removeIfAnsweredBy(delivery)) {
      heartbeatCoalescer.add(node, delivery);
    } else {
      nodeTransport.send(node, delivery, nodeTransport.sizeOf(envelope.message()));
    }
  }

  /**
   * Sends a heartbeat, which may be delayed briefly to be combined with the heartbeats that other
   * groups send to the same node.
   */
  public void sendCoalesced(Address node, String group, PeerId to, PeerEnvelope envelope) {
    heartbeatCoalescer.add(node, delivery(group, to, envelope));
  }

  private PeerDelivery delivery(String group, PeerId to, PeerEnvelope envelope) {
    return new PeerDelivery(nodeTransport.self(), group, envelope.message().from(), to, envelope);
  }

  /**
   * Sends a client request to a peer on another node.
   *
   * <p>Each group has an id, which is chosen when the group is bootstrapped and distinguishes it
   * from other groups with the same name. If a running peer on this node has joined the group, the
   * request normally carries the group's id, so that a peer of a different group with the same name
   * rejects the request. Such a peer still answers {@code Explain}, the request for a peer's
   * diagnostics, so that operators can find the misconfiguration.
   *
   * <p>If the other node cannot be reached or restarts in the meantime, the future normally
   * completes without waiting for the timeout. A subtype of {@code ClientMessage.Request} expects a
   * {@code StatusReply}, so the future then completes with an error reply. The replies to other
   * messages cannot carry an error, so for those messages the future fails.
   *
   * @param request the request. Its {@code replyTo} is ignored, because the reply completes the
   *     returned future
   * @param timeout how long to wait for the reply; limited to one day
   * @return the peer's reply. The future fails with a {@link java.util.concurrent.TimeoutException}
   *     after {@code timeout}. Callbacks on the future must not block
   */
  public CompletableFuture<Object> ask(
      Address node, String group, PeerId to, ClientMessage request, Duration timeout) {
    var isForAnyGroup = request instanceof ClientMessage.Explain;
    var groupId = isForAnyGroup ? GroupId.NONE : localPeers.groupIdOf(group);
    var deletedId = isForAnyGroup ? GroupId.NONE : localPeers.deletedGroupIdOf(group);
    return outboundRequests.ask(node, new PeerKey(group, to), groupId, deletedId, request, timeout);
  }

  /**
   * Like {@link #ask(Address, String, PeerId, ClientMessage, Duration)}, but sends a command or a
   * read together with the others that are waiting for the same peer.
   *
   * @param callback must not block. It may learn of a timeout later than {@code timeout}
   */
  public void ask(
      Address node,
      PeerKey to,
      ClientMessage request,
      Duration timeout,
      BiConsumer<@Nullable Object, @Nullable Throwable> callback) {
    if (!outboundLists.offer(node, to, request, timeout, callback)) {
      ask(node, to.group(), to.peer(), request, timeout).whenComplete(callback);
    }
  }

  /** Offers a service to other nodes, under the given name. */
  public void serve(String name, NodeService service) {
    inboundRequests.serve(name, service);
  }

  /**
   * Sends a request to a service of another node.
   *
   * <p>Requests to the same node normally arrive in the order in which they were sent. One
   * exception is a request that has already failed, for example because the node seemed
   * unreachable, but is still in transit. Such a request may arrive after later requests.
   *
   * @return a {@link org.apache.pekko.pattern.StatusReply} with the service's reply or with an
   *     error. Timeouts and unreachable nodes are reported as for {@link #ask}
   */
  public CompletableFuture<StatusReply<byte[]>> call(
      Address node, String service, byte[] content, Duration timeout) {
    return call(node, service, content, timeout, null);
  }

  /**
   * Sends a request to a {@link NodeService} of another node that may send its reply in several
   * parts. The last part completes the returned future.
   *
   * @param earlierParts receives the parts before the last; may be null if the service does not
   *     reply in parts
   */
  @SuppressWarnings("unchecked") // A service replies with this type.
  public CompletableFuture<StatusReply<byte[]>> call(
      Address node,
      String service,
      byte[] content,
      Duration timeout,
      @Nullable Consumer<byte[]> earlierParts) {
    return (CompletableFuture<StatusReply<byte[]>>)
        (CompletableFuture<?>) outboundRequests.call(node, service, content, timeout, earlierParts);
  }

  /**
   * Registers the listener for the messages that other nodes send to {@code service} with {@link
   * #tell}. The listener runs on a thread of the transport, and must not block.
   */
  public void listen(String service, Consumer<byte[]> listener) {
    inboundMessageHandler.listen(service, listener);
  }

  /**
   * Sends a small one-way message to the listener that another node has registered for {@code
   * service}. The message may overtake queued requests and replication traffic, and may be lost.
   */
  public void tell(Address node, String service, byte[] content) {
    nodeTransport.send(
        node, new NodeMessage.ServiceMessage(nodeTransport.self(), service, content), 0);
  }

  /**
   * Returns true if the node's process with the given uid is known to have exited. A node that has
   * merely stopped answering does not count as exited.
   */
  public boolean hasEnded(Address node, long uid) {
    return nodeFailureDetector.hasEnded(node, uid);
  }

  /**
   * Returns true if the given node is this node, or if it answers pings and has not announced its
   * shutdown.
   */
  public boolean isReachable(Address node) {
    return node.equals(address) || uidOf(node).isPresent();
  }

  /**
   * Returns the current uid of another node, or empty if that node is not reachable. The uid
   * changes each time the node starts.
   */
  public Optional<Long> uidOf(Address node) {
    return nodeFailureDetector.uidOf(node);
  }

  /** Returns the format versions that another node has reported, or empty if they are unknown. */
  public Optional<NodeFormats> formatsOf(Address node) {
    return nodeTransport.formatsOf(node);
  }

  /**
   * Returns true if this node started, or sent its first ping, so recently that the other nodes may
   * not have had time to answer. In this period, an unreachable node is no evidence of a failure.
   */
  public boolean hasJustStarted() {
    return nodeFailureDetector.hasJustStarted();
  }

  /**
   * Subscribes to changes in the reachability of other nodes.
   *
   * @param listener receives the events of all other nodes, on any thread
   */
  public void subscribe(Consumer<NodeEvent> listener) {
    nodeFailureDetector.subscribe(listener);
  }

  /**
   * Returns true if processes on other machines can connect without a certificate. See {@link
   * NodeTransport#isOpenToAnyone}.
   */
  public boolean isOpenToAnyone() {
    return directTransport.isOpenToAnyone();
  }

  /**
   * Returns the time at which this node's TLS certificate expires, if known. This method may block.
   * See {@link NodeTransport#certificateExpiry}.
   */
  public Optional<Instant> certificateExpiry() {
    return directTransport.certificateExpiry();
  }

  /** Returns the counts of messages from other nodes that were dropped or could not be handled. */
  public NodeCounters counters() {
    return dropCounters.counters();
  }

  /**
   * Checks that a group's settings are compatible with the settings of this node.
   *
   * @throws IllegalArgumentException when the messages of a group with these settings would be too
   *     large to be sent between nodes, or its heartbeats would be delayed too much
   */
  public void requireSupported(PeerSettings group) {
    NodeSettings.requireSupportedHeartbeats(group.heartbeatInterval());
    var maxBytes = nodeTransport.maxContentBytes() - DiskState.COMMAND_ALLOWANCE;
    if (group.proposals().maxCommandBytes() > maxBytes) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "pekko-raft.proposals.max-command-size = %d bytes exceeds the maximum for messages"
                  + " between nodes, %d bytes. Lower it, or raise %s.",
              group.proposals().maxCommandBytes(),
              maxBytes,
              NodeTransport.MAX_FRAME_SIZE));
    }
  }
}
