package io.pekkoraft.internal.core.group;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.files.NodeFormat;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.ShutdownPhases;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.LocalAsk.Deadline;
import io.pekkoraft.internal.core.common.util.MessageBatcher;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.DeletionMarker.DeletedGroup;
import io.pekkoraft.internal.core.raft.protocol.NodeUpgrade;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.internal.core.raft.protocol.RequestBatch;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeFormats;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.request.LocalExchange;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;

/**
 * Keeps track of the Raft peers that run in this actor system, and delivers messages to peers on
 * any node.
 *
 * <p>Peers and clients normally address a peer by its group name and peer id rather than by an
 * {@code ActorRef}, so that the address survives a restart of the peer. The registry sends a
 * message for a local peer directly to that peer's actor, and passes a message for a remote peer to
 * this actor system's {@link RaftNode}, which maintains the connections to other nodes. The
 * registry also prevents two instances of one peer from running at once, and normally asks the
 * local leaders to transfer leadership during coordinated shutdown.
 */
public final class PeerRegistry implements Extension, LocalPeers {
  private static final ExtensionKey<PeerRegistry> ID = new ExtensionKey<>(PeerRegistry::new);

  private final ActorSystem<?> system;
  private final LocalAsk ask;

  /** The maximum size, in bytes, of a query or result that can be sent between nodes. */
  private final long maxValueBytes;

  private final WriteGate gate = new WriteGate();
  private final ConcurrentMap<PeerKey, LocalPeer> peers = new ConcurrentHashMap<>();

  /**
   * The id of each group that a running local peer belongs to, by the group's name. The id
   * distinguishes a group from earlier groups of the same name.
   */
  private final ConcurrentMap<String, GroupId> groupIds = new ConcurrentHashMap<>();

  /**
   * For each group with a running local peer, the id of an earlier group of the same name that was
   * deleted on this node, or {@link GroupId#NONE}. The deleted group may still have peers on other
   * nodes. While the local peer waits to bootstrap the new group, this node's client requests
   * normally carry the deleted group's id, so that those peers do not answer them. The id is set
   * only if the local peer is one of the initial peers, which bootstrap the new group.
   */
  private final ConcurrentMap<String, GroupId> deletedIds = new ConcurrentHashMap<>();

  /** The names of the groups whose data is being deleted, and whose peers must not start. */
  private final Set<String> deletions = ConcurrentHashMap.newKeySet();

  private volatile RaftNode connectedNode;
  private volatile @Nullable PekkoCommandCodec codec;
  private final Set<Runnable> terminationTasks = ConcurrentHashMap.newKeySet();
  private volatile boolean hasTerminated;

  private final PeerDeathWatch peerDeathWatch;

  /**
   * The registration of a peer that runs in this actor system. A registration lasts from a start or
   * restart of the peer until its next stop.
   */
  private static final class LocalPeer {
    private final ActorRef<RaftMessage> actor;
    private final MessageBatcher<Request<?>> requests;

    /**
     * True if the peer is about to be stopped, in which case client requests are no longer sent to
     * it.
     */
    private volatile boolean isLeaving;

    private LocalPeer(ActorRef<RaftMessage> actor) {
      this.actor = actor;
      this.requests = new MessageBatcher<>(batch -> actor.tell(new RequestBatch(batch)));
    }

    private boolean acceptsRequests() {
      return !isLeaving && !LocalAsk.hasStopped(actor);
    }

    private void send(ClientMessage request) {
      if (RequestBatch.accepts(request)) {
        requests.tell((Request<?>) request);
      } else {
        actor.tell(request);
      }
    }
  }

  private PeerRegistry(ActorSystem<?> system) {
    this.system = system;
    this.ask = LocalAsk.in(system);
    this.maxValueBytes =
        system.settings().config().getBytes(NodeTransport.MAX_FRAME_SIZE)
            - NodeTransport.MAX_OVERHEAD_BYTES;
    this.peerDeathWatch = new PeerDeathWatch(this);

    system.getWhenTerminated().thenRun(this::onTermination);
    UndeliveredRequests.start(system);
    CoordinatedShutdown.get(system)
        .addTask(
            ShutdownPhases.of(system).transferLeadership(),
            "pekko-raft-transfer-leadership",
            () -> prepareToStop());
    StopSnapshots.takeAtShutdown(system);
  }

  private void onTermination() {
    // Set the flag first, so that a caller that adds its task too late to be run sees the flag.
    hasTerminated = true;
    // Run the tasks on other threads, not one after another on this thread. Each task fails pending
    // requests, and the application's callback for one request may block until another task has
    // failed another request.
    terminationTasks.forEach(RaftDispatchers.clients(system)::execute);
  }

  /**
   * Returns the gate that decides whether this node accepts writes to the event store (this
   * library's replicated Pekko Persistence journal) and to the groups of {@code ClusterRaft}.
   */
  public WriteGate gate() {
    return gate;
  }

  /**
   * Returns the current reading of the monotonic clock that measures request timeouts, in
   * nanoseconds.
   */
  public long nanoTime() {
    return ask.nanoTime();
  }

  /** Returns the codec for the requests of this actor system, which is created on first use. */
  PekkoCommandCodec codec() {
    var result = codec;
    if (result == null) {
      result = new PekkoCommandCodec(SerializationExtension.get(system));
      codec = result;
    }
    return result;
  }

  /** Returns the deadline of a request that starts now; see {@link LocalAsk#deadlineAfter}. */
  Deadline deadlineAfter(Duration timeout) {
    return ask.deadlineAfter(timeout);
  }

  /**
   * Returns the mutable set of tasks that run when the actor system has terminated. Callers add
   * tasks that fail their pending requests, because the timers that would time out those requests
   * no longer fire after termination.
   */
  Set<Runnable> terminationTasks() {
    return terminationTasks;
  }

  boolean hasTerminated() {
    return hasTerminated;
  }

  public static PeerRegistry get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Returns true if {@code system} has a registry. The registry is created on first use, for
   * example when a peer starts.
   */
  public static boolean isUsed(ActorSystem<?> system) {
    return system.hasExtension(ID);
  }

  /**
   * Returns the actor of a local peer, or empty if the peer does not run in this actor system or is
   * about to be stopped.
   */
  public Optional<ActorRef<RaftMessage>> find(String group, PeerId peer) {
    return Optional.ofNullable(peers.get(new PeerKey(group, peer)))
        .filter(LocalPeer::acceptsRequests)
        .map(local -> local.actor);
  }

  /**
   * Returns this actor system's {@link RaftNode}, or empty if no node has been started. The first
   * call that finds the node connects this registry to it, so that messages from other nodes reach
   * the local peers.
   */
  private Optional<RaftNode> node() {
    if (connectedNode == null) {
      RaftNode.find(system).ifPresent(this::connect);
    }
    return Optional.ofNullable(connectedNode);
  }

  /** Sets the locator that determines on which nodes the peers of {@code group} run. */
  public void useLocator(String group, PeerLocator locator) {
    var node = RaftNode.get(system);
    node.useLocator(group, locator);
    connect(node);
  }

  /**
   * Sets fixed node addresses for the peers of {@code group}. This node asks those nodes for the
   * addresses of members that are added to the group later.
   */
  public void useNodes(String group, Map<PeerId, Address> nodes) {
    useLocator(group, PeerLocator.of(nodes));
    RaftNode.get(system).discoverMembersOf(group);
  }

  private synchronized void connect(RaftNode node) {
    if (connectedNode == null) {
      node.serve(this);
      node.subscribe(event -> peerDeathWatch.checkAll());
      connectedNode = node;
    }
  }

  /**
   * Returns the address of the node on which a remote peer runs, or empty if the peer is located on
   * this node or its location is unknown.
   */
  Optional<Address> remoteNodeOf(String group, PeerId peer) {
    return node()
        .flatMap(localNode ->
            localNode.nodeOf(group, peer).filter(address -> !address.equals(localNode.address())));
  }

  /**
   * Returns true if requests can be sent to the peer, because it runs in this actor system or on a
   * reachable node.
   */
  boolean isReachable(String group, PeerId peer) {
    return find(group, peer).isPresent() || reachableNodeOf(group, peer).isPresent();
  }

  private Optional<Address> reachableNodeOf(String group, PeerId peer) {
    return remoteNodeOf(group, peer).filter(address -> connectedNode.isReachable(address));
  }

  /**
   * Sends a request to a peer on any node.
   *
   * @return a future of the reply, which fails with a {@link java.util.concurrent.TimeoutException}
   *     if no reply arrives within {@code timeout}; empty if the peer cannot be reached
   */
  <R> Optional<CompletableFuture<R>> ask(
      String group,
      PeerId peer,
      Function<ActorRef<R>, ? extends ClientMessage> message,
      Duration timeout) {
    var reply = new CompletableFuture<R>();
    return ask(
            group,
            peer,
            message,
            deadlineAfter(timeout),
            RaftDispatchers.clients(system),
            LocalAsk.completing(reply))
        ? Optional.of(reply)
        : Optional.empty();
  }

  /**
   * Sends a request to a peer on any node, and passes the outcome to a callback.
   *
   * @param callback called once, with the reply, or with a {@link
   *     java.util.concurrent.TimeoutException} if no reply arrives by the deadline. It runs on
   *     {@code executor}, unless the actor system has terminated
   * @return false if the peer cannot be reached, in which case the callback is not called
   */
  public <R> boolean ask(
      String group,
      PeerId peer,
      Function<ActorRef<R>, ? extends ClientMessage> message,
      Deadline deadline,
      Executor executor,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    var key = new PeerKey(group, peer);
    var local = peers.get(key);
    if (local != null && local.acceptsRequests()) {
      var exchange = new LocalExchange(codec(), maxValueBytes);
      ask.<ClientMessage, R>ask(
          local.actor,
          request -> exchange.send(request, local::send),
          message,
          deadline,
          executor,
          (reply, failure) -> callback.accept(exchange.copyOfReply(reply), failure));
      return true;
    }
    var address = reachableNodeOf(group, peer);
    if (address.isEmpty()) {
      return false;
    }
    var request = message.apply(system.ignoreRef());
    var timeout = deadline.timeout();
    connectedNode.ask(
        address.get(), key, request, timeout, ask.expect(timeout, executor, untyped(callback)));
    return true;
  }

  @Override
  public boolean askLocal(
      PeerKey peer,
      Function<ActorRef<Object>, ClientMessage> message,
      Duration timeout,
      BiConsumer<@Nullable Object, @Nullable Throwable> callback) {
    var local = peers.get(peer);
    if (local == null || !local.acceptsRequests()) {
      return false;
    }
    ask.ask(local.actor, local::send, message, deadlineAfter(timeout), Runnable::run, callback);
    return true;
  }

  // The cast is safe because a peer answers a request with the request's reply type.
  @SuppressWarnings("unchecked")
  private static BiConsumer<@Nullable Object, @Nullable Throwable> untyped(
      BiConsumer<?, @Nullable Throwable> callback) {
    return (BiConsumer<@Nullable Object, @Nullable Throwable>) callback;
  }

  @Override
  public boolean tell(String group, PeerId to, PeerEnvelope envelope) {
    var peer = peers.get(new PeerKey(group, to));
    if (peer != null) {
      peer.actor.tell(envelope);
    }
    return peer != null;
  }

  private boolean hasLocalPeer(String group) {
    return peers.keySet().stream().anyMatch(peerKey -> peerKey.group().equals(group));
  }

  @Override
  public GroupId groupIdOf(String group) {
    return groupIds.getOrDefault(group, GroupId.NONE);
  }

  @Override
  public GroupId deletedGroupIdOf(String group) {
    return groupIds.containsKey(group)
        ? GroupId.NONE
        : deletedIds.getOrDefault(group, GroupId.NONE);
  }

  /**
   * Marks a group as being deleted, which prevents its peers from starting until {@link
   * #endDeletion} is called.
   *
   * <p>A starting peer registers itself before it checks for a deletion, and this method sets the
   * mark before it checks for peers. If the two race, at least one of them is therefore rejected.
   *
   * @throws ChangeRefused if a peer of the group is running or is waiting to be restarted by a
   *     {@link GroupGuardian}, or if the group is already being deleted
   */
  void beginDeletion(String group) {
    if (!deletions.add(group)) {
      throw new ChangeRefused(
          ChangeRefused.Reason.IN_PROGRESS, "Group " + group + " is being deleted already.");
    }
    if (hasLocalPeer(group)
        || ExpectedPeers.get(system).all().stream().anyMatch(key -> key.group().equals(group))) {
      endDeletion(group);
      throw new ChangeRefused(
          ChangeRefused.Reason.IN_PROGRESS,
          "Nothing was deleted, because this actor system runs peers of group "
              + group
              + " that this RaftGroup has not spawned. Stop them first.");
    }
  }

  void endDeletion(String group) {
    deletions.remove(group);
  }

  private void requireNoDeletion(String group) {
    if (deletions.contains(group)) {
      throw new IllegalStateException(
          "Group " + group + " is being deleted. Spawn it when the deletion has completed.");
    }
  }

  @Override
  public Optional<CompletionStage<Object>> askHere(
      String group,
      PeerId to,
      Function<ActorRef<Object>, ClientMessage> message,
      Duration timeout) {
    var reply = new CompletableFuture<Object>();
    var complete = LocalAsk.completing(reply);
    return askLocal(
            new PeerKey(group, to),
            message,
            timeout,
            (result, failure) -> {
              if (failure == null) {
                RaftDispatchers.peers(system).execute(() -> complete.accept(result, null));
              } else {
                complete.accept(null, failure); // The dispatcher may have stopped.
              }
            })
        ? Optional.of(reply)
        : Optional.empty();
  }

  /**
   * Marks a peer as about to be stopped. Client requests are no longer sent to it, but messages
   * from the other peers of its group still are.
   */
  void markLeaving(String group, PeerId peer) {
    Optional.ofNullable(peers.get(new PeerKey(group, peer)))
        .ifPresent(local -> local.isLeaving = true);
  }

  private CompletionStage<Done> prepareToStop() {
    if (SystemClock.of(system).isManual()) {
      // Skip the leadership transfers in a test with ManualTime. The test has finished and no
      // longer advances the clock, so a transfer could never time out.
      return CompletableFuture.completedFuture(Done.done());
    }
    var timeout = InternalLimits.TRANSFER_TIMEOUT;
    var groups =
        peers.keySet().stream()
            .collect(
                groupingBy(PeerKey::group, mapping(PeerKey::peer, toCollection(TreeSet::new))));
    return whenAllEnded(
        groups.entrySet().stream()
            .map(group -> prepareToStop(group.getKey(), group.getValue(), timeout)));
  }

  /**
   * Notifies the peers in {@code stopping} that they are about to be stopped, so that a leader
   * among them can transfer its leadership. The result completes when each of these peers no longer
   * leads, has given up on transferring its leadership, or has not replied within {@code timeout}.
   */
  public CompletionStage<Done> prepareToStop(
      String group, SortedSet<PeerId> stopping, Duration timeout) {
    return whenAllEnded(
        stopping.stream()
            .flatMap(peer -> find(group, peer).stream())
            .map(peer ->
                LocalAsk.<RaftMessage, Done>ask(
                    system, peer, replyTo -> new PrepareToStop(stopping, replyTo), timeout)));
  }

  private static CompletionStage<Done> whenAllEnded(
      Stream<? extends CompletionStage<Done>> stages) {
    return CompletionStages.all(
            stages.map(stage -> stage.exceptionally(noReply -> Done.done())).toList())
        .thenApply(all -> Done.done());
  }

  /**
   * Returns the peers that run in this actor system, except for peers that are about to be stopped.
   */
  Set<PeerKey> running() {
    return peers.entrySet().stream()
        .filter(entry -> !entry.getValue().isLeaving)
        .map(Map.Entry::getKey)
        .collect(toSet());
  }

  /**
   * Returns the peers of a group that run in this actor system, together with the group's remote
   * peers that are known to this node.
   */
  public SortedSet<PeerId> peersOf(String group) {
    var all = new TreeSet<PeerId>();
    peers.keySet().stream()
        .filter(peerKey -> peerKey.group().equals(group))
        .forEach(peerKey -> all.add(peerKey.peer()));
    node().ifPresent(localNode -> all.addAll(localNode.peersOf(group)));
    return all;
  }

  /**
   * Checks that a peer may be spawned in this actor system.
   *
   * @throws IllegalStateException if the peer is already running, or its group is being deleted
   */
  public void requireNotRunning(String group, PeerId peer) {
    requireNoDeletion(group);
    var peerKey = new PeerKey(group, peer);
    var other = peers.get(peerKey);
    if (other != null) {
      throw alreadyRunning(peerKey, other.actor);
    }
  }

  private static IllegalStateException alreadyRunning(
      PeerKey peerKey, ActorRef<RaftMessage> other) {
    return new IllegalStateException(
        "Peer "
            + peerKey.peer()
            + " of group "
            + peerKey.group()
            + " is already running as "
            + other.path()
            + ". Stop it first: two instances would write to the same journal. If an actor spawns"
            + " the group, pass its ActorContext to RaftGroup.spawn or join instead of the"
            + " ActorSystem, so that the group stops when the actor stops or restarts.");
  }

  /**
   * Returns the network through which the peer {@code self} exchanges messages with the other peers
   * of its group.
   */
  public PeerNetwork networkOf(String group, PeerId self) {
    return networkOf(group, self, Optional.empty());
  }

  /**
   * Returns the network through which the peer {@code self} exchanges messages with the other peers
   * of its group.
   *
   * @param deletedGroup an earlier group of the same name that was deleted on this node, and that
   *     other nodes may still be running. Empty if there is no such group, or if {@code self} is
   *     not one of its group's initial peers
   */
  PeerNetwork networkOf(String group, PeerId self, Optional<DeletedGroup> deletedGroup) {
    return new RegistryNetwork(group, new PeerKey(group, self), deletedGroup);
  }

  PeerDeathWatch deathWatch() {
    return peerDeathWatch;
  }

  boolean isRegistered(PeerKey peerKey) {
    return peers.containsKey(peerKey);
  }

  /**
   * Returns the uid of a local peer's actor, or the uid of a remote peer's node. Returns empty if
   * the peer is not reachable.
   */
  OptionalLong uidOf(PeerKey peerKey) {
    var peer = peers.get(peerKey);
    if (peer != null) {
      return OptionalLong.of(peer.actor.path().uid());
    }
    return remoteNodeOf(peerKey.group(), peerKey.peer())
        .flatMap(address -> node().orElseThrow().uidOf(address))
        .map(OptionalLong::of)
        .orElse(OptionalLong.empty());
  }

  /**
   * Returns true if the process that ran the remote peer's node with the given {@code uid} is known
   * to have exited, or if the node now answers with a different uid.
   */
  boolean hasNodeEnded(PeerKey peerKey, long uid) {
    return remoteNodeOf(peerKey.group(), peerKey.peer())
        .filter(address -> node().orElseThrow().hasEnded(address, uid))
        .isPresent();
  }

  /** Returns what the node of a peer has last reported, or empty if that is unknown. */
  public Optional<NodeFormats> formatsOf(String group, PeerId peer) {
    var remote = remoteNodeOf(group, peer).filter(address -> find(group, peer).isEmpty());
    if (remote.isPresent()) {
      return node().orElseThrow().formatsOf(remote.get());
    }
    // A group without a locator has all its peers in this actor system.
    var isLocal =
        find(group, peer).isPresent()
            || node()
                .filter(it -> !it.peersOf(group).isEmpty() && it.nodeOf(group, peer).isEmpty())
                .isEmpty();
    return isLocal
        ? Optional.of(NodeFormats.ofThisRelease(NodeFormat.get(system).active()))
        : Optional.empty();
  }

  private final class RegistryNetwork implements PeerNetwork {
    private final String group;
    private final PeerKey peerKey;
    private final Optional<DeletedGroup> deletedGroup;
    private final NodeUpgrade upgrade;
    private LocalPeer registered;

    private RegistryNetwork(String group, PeerKey peerKey, Optional<DeletedGroup> deletedGroup) {
      this.deletedGroup = deletedGroup;
      this.group = group;
      this.peerKey = peerKey;
      this.upgrade = new RegisteredPeerUpgrade(system, group, peer -> formatsOf(group, peer));
    }

    @Override
    public OptionalInt supportedFormat(PeerId peer) {
      return formatsOf(group, peer).stream().mapToInt(NodeFormats::supported).findAny();
    }

    @Override
    public NodeUpgrade upgrade() {
      return upgrade;
    }

    @Override
    public void register(ActorRef<RaftMessage> self) {
      var local = peers.computeIfAbsent(peerKey, absent -> new LocalPeer(self));
      if (!local.actor.equals(self)) {
        throw alreadyRunning(peerKey, local.actor);
      }
      registered = local;
      try {
        requireNoDeletion(group);
      } catch (IllegalStateException e) {
        unregister();
        throw e;
      }
      deletedIds.put(group, deletedGroup());
      peerDeathWatch.checkWatchesOf(peerKey);
    }

    @Override
    public GroupId deletedGroup() {
      return deletedGroup.map(DeletedGroup::id).orElse(GroupId.NONE);
    }

    @Override
    public Optional<Long> highestNumberOfDeletedGroup() {
      return deletedGroup.map(DeletedGroup::highestNumber);
    }

    @Override
    public void setGroupId(GroupId groupId) {
      groupIds.put(group, groupId);
    }

    @Override
    public void unregister() {
      if (registered != null) {
        peers.remove(peerKey, registered);
        groupIds.computeIfPresent(group, (name, id) -> hasLocalPeer(name) ? id : null);
        deletedIds.computeIfPresent(group, (name, id) -> hasLocalPeer(name) ? id : null);
        peerDeathWatch.checkWatchesOf(peerKey);
      }
    }

    @Override
    public void send(PeerId to, PeerEnvelope envelope) {
      if (!tell(group, to, envelope)) {
        remoteNodeOf(group, to)
            .ifPresent(address -> node().orElseThrow().send(address, group, to, envelope));
      }
    }

    @Override
    public void sendCoalesced(PeerId to, PeerEnvelope envelope) {
      if (!tell(group, to, envelope)) {
        remoteNodeOf(group, to)
            .ifPresent(address -> node().orElseThrow().sendCoalesced(address, group, to, envelope));
      }
    }

    @Override
    public boolean isMoving(PeerId peer) {
      return node().filter(localNode -> localNode.isMoving(group, peer)).isPresent();
    }

    @Override
    public boolean mayHaveUnlistedMembers() {
      return node().filter(localNode -> localNode.mayHaveUnlistedMembers(group)).isPresent();
    }

    @Override
    public Set<PeerId> knownPeers() {
      return node().<Set<PeerId>>map(localNode -> localNode.peersOf(group)).orElse(Set.of());
    }

    @Override
    public Set<PeerId> contacts() {
      return node().filter(it -> it.discoversPeersOf(group)).isPresent() ? knownPeers() : Set.of();
    }
  }
}
