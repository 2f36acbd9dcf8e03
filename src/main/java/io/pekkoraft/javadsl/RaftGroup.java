package io.pekkoraft.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.GroupDeletion;
import io.pekkoraft.internal.core.group.GroupGuardian;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.LeaderRouter;
import io.pekkoraft.internal.core.group.NotificationSource;
import io.pekkoraft.internal.core.group.PeerFactory;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.internal.core.group.SubscriptionRegistry;
import io.pekkoraft.internal.core.group.client.PendingRequest.Retry;
import io.pekkoraft.internal.core.group.client.SubscriptionStart;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A Raft group whose peers run in this actor system or on other nodes. Commands and queries are
 * sent through this class; {@link #admin} provides membership changes, leadership transfers and
 * status. Thread-safe.
 *
 * <pre>{@code
 * var counter = RaftGroup.spawn(system, "counter", PeerId.setOf("p1", "p2", "p3"), Counter::new);
 * CompletionStage<Long> sum = counter.propose(new Add(1)).thenCompose(added -> counter.read(new Get()));
 * }</pre>
 *
 * <p>Requests fail with a {@link RaftException}, whose type tells whether they may have taken
 * effect. This class does not repeat a command that may have taken effect; {@link RaftClient} does
 * so safely.
 */
public final class RaftGroup {
  private static final AtomicLong ACTOR_COUNTER = new AtomicLong();

  private final LeaderRouter router;
  private final RaftAdmin admin;
  private final boolean hasDirectCallbacks;
  private final SubscriptionRegistry subscriptions;

  /** Those that {@link #spawnWhileLeader} has registered, until they are stopped. */
  private final Set<LeaderActor> leaderActors;

  /**
   * @param peers the known peers of the group, on all nodes
   * @param ownPeers the peers that {@code guardian}, their parent actor, has spawned in this actor
   *     system
   */
  private RaftGroup(
      GroupPeers peers,
      SortedSet<PeerId> ownPeers,
      RaftSettings settings,
      Optional<ActorRef<GroupGuardian.Message>> guardian) {
    this(peers, ownPeers, settings, guardian, /* isPlaced= */ false);
  }

  private RaftGroup(
      GroupPeers peers,
      SortedSet<PeerId> ownPeers,
      RaftSettings settings,
      Optional<ActorRef<GroupGuardian.Message>> guardian,
      boolean isPlaced) {
    var values = settings.values();
    var isStarting = isPlaced || !ownPeers.isEmpty();
    this.router =
        new LeaderRouter(
            peers, values, isStarting ? values.client().startTimeout() : Duration.ZERO);
    this.admin = new RaftAdmin(peers, ownPeers, values, guardian, router, isPlaced);
    this.hasDirectCallbacks = false;
    this.subscriptions = SubscriptionRegistry.get(peers.system());
    this.leaderActors = ConcurrentHashMap.newKeySet();
  }

  private RaftGroup(RaftGroup group, boolean hasDirectCallbacks) {
    this.router = group.router;
    this.admin = group.admin;
    this.hasDirectCallbacks = hasDirectCallbacks;
    this.subscriptions = group.subscriptions;
    this.leaderActors = group.leaderActors;
  }

  private static GroupPeers groupPeers(ActorSystem<?> system, String name, Set<PeerId> peers) {
    return new GroupPeers(system, name, new ConcurrentSkipListSet<>(peers));
  }

  /**
   * Spawns all peers of a group in this actor system. A peer that fails is restarted after a
   * backoff, and then recovers from its journal. A peer that has detected a violation of Raft's
   * safety guarantees is not restarted automatically.
   *
   * @param name the name of the group; together with a peer's id it names the peer's journal. Names
   *     such as {@code events-0} are reserved
   * @param peers the ids of the peers
   * @param machine creates the state machine of each peer
   * @throws IllegalArgumentException if a name or a setting is invalid, or the machine's state
   *     cannot be restored from a snapshot
   * @throws IllegalStateException if one of the peers is running already, or a {@linkplain #delete
   *     deletion} of the group has not finished
   * @throws RuntimeException if the embedded journal cannot be opened
   */
  public static RaftGroup spawn(
      ActorSystem<?> system,
      String name,
      Set<PeerId> peers,
      Supplier<? extends StateMachine<?>> machine) {
    return spawn(system, name, peers, machine, RaftSettings.create(system));
  }

  /** Like {@link #spawn(ActorSystem, String, Set, Supplier)}, with the given settings. */
  public static RaftGroup spawn(
      ActorSystem<?> system,
      String name,
      Set<PeerId> peers,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    requireArguments(system, name, machine, settings);
    var founders = Configuration.of(peers);
    requireCanSpawn(system, name, founders.peers(), machine, settings);
    return spawn(groupPeers(system, name, peers), founders.peers(), founders, machine, settings);
  }

  /**
   * Spawns one peer of a group in this actor system. The other peers run on other nodes and are
   * spawned there in the same way. The nodes may start in any order.
   *
   * @param name the name of the group; together with a peer's id it names the peer's journal. Names
   *     such as {@code events-0} are reserved
   * @param self the peer that runs on this node
   * @param nodes the node address of each founder (initial peer) of the group; every node must be
   *     given the same map
   * @param machine creates the state machine of the peer
   * @throws IllegalArgumentException if a name or a setting is invalid, {@code self} is not one of
   *     the founders or belongs to another node, the actor system has no remoting, the data
   *     directory belongs to another peer of the group, or the machine's state cannot be restored
   *     from a snapshot
   * @throws IllegalStateException if the peer is running already, or a {@linkplain #delete
   *     deletion} of the group has not finished
   * @throws RuntimeException if the embedded journal cannot be opened
   */
  public static RaftGroup spawn(
      ActorSystem<?> system,
      String name,
      PeerId self,
      Map<PeerId, Address> nodes,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    requireArguments(system, name, machine, settings);
    requireNonNull(self, "self must not be null");
    requireNonNull(nodes, "nodes must not be null");
    var founders = Configuration.of(nodes.keySet());
    registerNodes(system, name, self, nodes, machine, settings);
    return spawn(
        groupPeers(system, name, nodes.keySet()),
        PeerId.sorted(Set.of(self)),
        founders,
        machine,
        settings);
  }

  /**
   * Spawns one peer that joins an existing group on other nodes. A new peer is passive until {@link
   * RaftAdmin#changeMembership} adds it to the group. A peer that belonged to the group before
   * recovers from its journal. The peer announces its address to the other nodes. Nodes that do not
   * know this address accept it only if their setting {@code pekko-raft.node.accept-newcomers} is
   * on.
   *
   * @param nodes the node address of each peer of the group, including {@code self}
   * @throws IllegalArgumentException if a name or a setting is invalid, {@code self} is missing
   *     from {@code nodes} or belongs to another node, the actor system has no remoting, the data
   *     directory belongs to another peer of the group, or the machine's state cannot be restored
   *     from a snapshot
   * @throws IllegalStateException if the peer is running already, or a {@linkplain #delete
   *     deletion} of the group has not finished
   * @throws RuntimeException if the embedded journal cannot be opened
   */
  public static RaftGroup join(
      ActorSystem<?> system,
      String name,
      PeerId self,
      Map<PeerId, Address> nodes,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    requireArguments(system, name, machine, settings);
    requireNonNull(self, "self must not be null");
    requireNonNull(nodes, "nodes must not be null");
    registerNodes(system, name, self, nodes, machine, settings);
    var group =
        spawn(
            groupPeers(system, name, nodes.keySet()),
            PeerId.sorted(Set.of(self)),
            Configuration.NONE,
            machine,
            settings);
    RaftNode.get(system).announce(name, self);
    return group;
  }

  private static void requireArguments(
      ActorSystem<?> system, String name, Object machine, RaftSettings settings) {
    requireNonNull(system, "system must not be null");
    requireNonNull(name, "name must not be null");
    requireNonNull(machine, "machine must not be null");
    requireNonNull(settings, "settings must not be null");
  }

  /**
   * Registers the nodes of the peers, after checking that this node and its data directory belong
   * to {@code self}, and that {@code self} can be spawned. The checks come first, so that a refused
   * call does not replace the nodes of a running group.
   */
  private static void registerNodes(
      ActorSystem<?> system,
      String name,
      PeerId self,
      Map<PeerId, Address> nodes,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    if (!nodes.containsKey(self)) {
      throw new IllegalArgumentException(
          "nodes must contain self ("
              + self
              + "), but contains only "
              + PeerId.sorted(nodes.keySet())
              + ".");
    }
    var ownNode = RaftNode.get(system);
    ownNode.requireSupported(settings.values());
    if (!ownNode.address().equals(nodes.get(self))) {
      throw new IllegalArgumentException(
          "Peer "
              + self
              + " belongs to "
              + nodes.get(self)
              + ", but this node is "
              + ownNode.address()
              + ". Create the actor system with the name in the list of nodes, and set"
              + " pekko.remote.artery.canonical.hostname and .port to the address there.");
    }
    PeerStorage.requireOwnDirectory(
        system, name, self, PeerId.sorted(nodes.keySet()), settings.values());
    requireCanSpawn(system, name, Set.of(self), machine, settings);
    PeerRegistry.get(system).useNodes(name, nodes);
  }

  private static void requireCanSpawn(
      ActorSystem<?> system,
      String name,
      Set<PeerId> ownPeers,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    PeerFactory.validateAndOpenJournal(system, name, machine.get(), settings.values());
    GroupNames.get(system).takeForPlainGroup(name);
    ownPeers.forEach(id -> PeerRegistry.get(system).requireNotRunning(name, id));
  }

  /**
   * @param peers the known peers of the group, on all nodes
   * @param ownPeers the peers to spawn in this actor system, checked by {@link #requireCanSpawn}
   * @param founders the initial configuration of the group; {@link Configuration#NONE} if {@code
   *     ownPeers} join an existing group
   */
  private static RaftGroup spawn(
      GroupPeers peers,
      SortedSet<PeerId> ownPeers,
      Configuration founders,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    var system = peers.system();
    var name = peers.group();
    if (ownPeers.equals(founders.peers())) {
      PeerStorage.requireNoLostGroup(system, name, ownPeers, settings.values());
    }
    var guardian =
        system.systemActorOf(
            GroupGuardian.create(name, ownPeers, founders, machine, settings.values()),
            // The number makes the name unique: a stopped actor's name is not available at once.
            "raft-" + name + "-" + ACTOR_COUNTER.incrementAndGet(),
            RaftDispatchers.PEERS);
    return new RaftGroup(peers, ownPeers, settings, Optional.of(guardian));
  }

  /**
   * Provides access to a group whose peers were spawned individually in {@code system}, with {@link
   * Raft#create}.
   *
   * @param name the name of the group
   * @param peers the ids of the peers
   * @throws IllegalArgumentException if {@code peers} is empty
   */
  public static RaftGroup of(ActorSystem<?> system, String name, Set<PeerId> peers) {
    return of(system, name, peers, RaftSettings.create(system));
  }

  /** Like {@link #of(ActorSystem, String, Set)}, with the given settings. */
  public static RaftGroup of(
      ActorSystem<?> system, String name, Set<PeerId> peers, RaftSettings settings) {
    requireNonNull(system, "system must not be null");
    requireNonNull(name, "name must not be null");
    requireNonNull(settings, "settings must not be null");
    return new RaftGroup(
        groupPeers(system, name, Configuration.of(peers).peers()),
        PeerId.setOf(),
        settings,
        Optional.empty());
  }

  /**
   * Provides access to a group whose peers run on other nodes. It spawns no peer. Other nodes
   * answer this node only if they know its address, or if their setting {@code
   * pekko-raft.node.accept-newcomers} is on.
   *
   * @param nodes the node address of each peer of the group. This node learns the addresses of
   *     later members from those that it knows, as long as one of them answers
   * @throws IllegalArgumentException if {@code nodes} is empty
   */
  public static RaftGroup of(
      ActorSystem<?> system, String name, Map<PeerId, Address> nodes, RaftSettings settings) {
    requireNonNull(nodes, "nodes must not be null");
    var group = of(system, name, nodes.keySet(), settings);
    GroupNames.get(system).takeForPlainGroup(name);
    PeerRegistry.get(system).useNodes(name, nodes);
    return group;
  }

  /**
   * Provides access to a group whose peers are found by the {@code PeerLocator} that this node uses
   * for the group. The set of peers may change at any time. The library's other packages call this
   * method through {@code InternalGroups}.
   */
  private static RaftGroup located(ActorSystem<?> system, String name, RaftSettings settings) {
    requireNonNull(system, "system must not be null");
    requireNonNull(name, "name must not be null");
    requireNonNull(settings, "settings must not be null");
    return new RaftGroup(
        groupPeers(system, name, Set.of()), PeerId.setOf(), settings, Optional.empty());
  }

  /**
   * Provides the application's access to a machine group, whose members the placement chooses. The
   * library's other packages call this method through {@code InternalGroups}.
   *
   * @param whyClosed why the group must get no requests now; called for each request
   */
  private static RaftGroup placed(
      ActorSystem<?> system,
      String name,
      RaftSettings settings,
      Supplier<Optional<String>> whyClosed) {
    requireNonNull(system, "system must not be null");
    requireNonNull(name, "name must not be null");
    requireNonNull(settings, "settings must not be null");
    requireNonNull(whyClosed, "whyClosed must not be null");
    var peers = new GroupPeers(system, name, new ConcurrentSkipListSet<>(), whyClosed);
    return new RaftGroup(peers, PeerId.setOf(), settings, Optional.empty(), /* isPlaced= */ true);
  }

  /**
   * A view of this group for callers whose callbacks never block, such as {@code
   * ActorContext.pipeToSelf}. The futures that the view returns may be completed on a peer's
   * thread, which saves a thread switch to {@code pekko-raft.client-dispatcher}. A callback that
   * blocks could therefore stall peers.
   */
  public RaftGroup withDirectCallbacks() {
    return new RaftGroup(this, true);
  }

  private <R> CompletionStage<R> ask(
      Retry retry, Function<ActorRef<StatusReply<R>>, Request<R>> request) {
    if (!hasDirectCallbacks) {
      return router.ask(retry, request);
    }
    var result = new CompletableFuture<R>();
    router.askWithCallback(retry, request, LocalAsk.completing(result));
    return result;
  }

  /**
   * Replicates a command. It takes effect after all commands that had succeeded before this call.
   * Commands that are in flight at the same time may take effect in any order, for example after a
   * change of leader; a {@link RaftClient} keeps their order.
   *
   * @return the result of the state machine, when the leader has applied the command. Fails without
   *     effect with {@link RaftException.NotLeader} if no leader is found within {@code
   *     pekko-raft.client.timeout}, or with {@link RaftException.Overloaded}, {@link
   *     RaftException.CommandRefused} or {@link RaftException.CommandFailed}. After {@link
   *     RaftException.OutcomeUnknown} the command may take effect, and after {@link
   *     RaftException.ResultLost} it has
   */
  public <Result> CompletionStage<Result> propose(Command<Result> command) {
    requireNonNull(command, "command must not be null");
    return subscriptions.whenOpen(
        admin.name(), () -> ask(Retry.AT_MOST_ONCE, replyTo -> new Propose<>(command, replyTo)));
  }

  /**
   * Answers a query from a state that includes every write acknowledged before this call
   * (linearizable).
   *
   * @return the result of the query. Fails with {@link RaftException.CommandFailed} if the handler
   *     throws, and with another {@link RaftException} if the query is refused or has no answer
   *     within {@code pekko-raft.client.timeout}. A query may always be repeated
   */
  public <Result> CompletionStage<Result> read(Query<Result> query) {
    return read(query, ReadConsistency.linearizable());
  }

  /**
   * Answers a query with the given consistency. A read that any peer can answer goes to a peer in
   * this actor system, and to the other peers if there is none or it can't answer.
   *
   * @return the result of the query. Fails like {@link #read(Query)}
   */
  public <Result> CompletionStage<Result> read(Query<Result> query, ReadConsistency consistency) {
    requireNonNull(query, "query must not be null");
    requireNonNull(consistency, "consistency must not be null");
    return consistency instanceof ReadConsistency.Linearizable
            || consistency instanceof ReadConsistency.Lease
        ? ask(Retry.IDEMPOTENT, replyTo -> new Read<>(query, consistency, replyTo))
        : router.askAnyPeer(replyTo -> new Read<>(query, consistency, replyTo));
  }

  /**
   * Like {@link #read(Query)}, and also returns the log index of the state. A subscription after
   * that index has exactly the values of the commands that the result does not include.
   */
  public <Result> CompletionStage<IndexedResult<Result>> readWithIndex(Query<Result> query) {
    requireNonNull(query, "query must not be null");
    return ask(
        Retry.IDEMPOTENT,
        replyTo -> new ReadWithIndex<>(query, ReadConsistency.linearizable(), replyTo));
  }

  /**
   * The values that commands publish after the log index {@code after}, each once and in log order.
   * Each run of the source is a subscription of its own. It goes on across elections, restarts and
   * membership changes until it is cancelled, and fetches values only while it has demand.
   *
   * <pre>{@code
   * Source.completionStage(group.readWithIndex(new GetPrices()))
   *     .flatMapConcat(prices -> group.subscribe(PriceChanged.class, prices.index()));
   * }</pre>
   *
   * <p>The stream never skips a value. It fails instead, with a {@link
   * RaftException.SubscriptionFailed} whose reason tells how to go on. {@code
   * pekko-raft.notifications.buffer-size} limits how far a subscriber may be behind.
   *
   * @param type selects the values that are instances of it; {@code Object.class} for all
   * @param after the index of a {@link Notification}, or that of {@link #readWithIndex}
   */
  public <T> Source<Notification<T>, NotUsed> subscribe(Class<T> type, LogIndex after) {
    requireNonNull(after, "after must not be null");
    return notifications(type, Optional.of(after))
        .mapMaterializedValue(opened -> NotUsed.getInstance());
  }

  /**
   * Like {@link #subscribe(Class, LogIndex)}, from now on. When the stream is run, it reads the
   * group's current index, within {@code pekko-raft.client.timeout}, and subscribes after it. So it
   * gets no value of a command that was acknowledged before {@code run}, and all values of
   *
   * <ul>
   *   <li>the commands that this actor system passes to {@link #propose} or {@link
   *       RaftClient#propose} after {@code run} has returned, which wait for that read;
   *   <li>any command of any node that is proposed after the materialized value has completed.
   * </ul>
   *
   * @return a source whose materialized value is the index after which the subscription counts
   */
  public <T> Source<Notification<T>, CompletionStage<LogIndex>> subscribe(Class<T> type) {
    return notifications(type, Optional.empty());
  }

  private <T> Source<Notification<T>, CompletionStage<LogIndex>> notifications(
      Class<T> type, Optional<LogIndex> after) {
    requireNonNull(type, "type must not be null");
    return Source.fromGraph(
        new NotificationSource<>(
            admin.groupPeers(),
            admin.settings(),
            type,
            () ->
                SubscriptionStart.of(after, router.leader(), admin.settings())
                    .withTimeout(router::withStartTime)));
  }

  /**
   * Runs an actor in this actor system whenever a peer of the group leads here. Call it on each
   * node that may run a peer, at any time. The actor starts when the leader has applied all that
   * earlier leaders have committed. It is stopped when the peer steps down, fails, stops or can't
   * apply an entry. It runs on Pekko's default dispatcher.
   *
   * <p>An actor that fails is restarted after a backoff of 0.2 to 2 s. After five failures in a
   * row, the status has a problem that names the actor, and leadership moves to another node. An
   * actor that stops itself is started again when the peer is next elected. On one node, an actor
   * starts only after the previous one has terminated. <b>On different nodes, two can overlap</b>:
   * a leader that is cut off takes an election timeout to notice that, and a paused process takes
   * as long as its pause. So pass the term along with each write to another system, which must
   * refuse a lower term than it has seen.
   *
   * @param name the actor's name: 1 to 128 ASCII letters, digits, {@code .}, {@code -} or {@code _}
   * @param behavior creates the actor's behavior for a term, which is its fencing token: a later
   *     leader always has a higher term
   * @return ends the registration, as {@link #stop} also does
   * @throws IllegalArgumentException if the name is invalid
   * @throws IllegalStateException if this actor system has registered the name for this group
   */
  public LeaderActor spawnWhileLeader(String name, Function<Term, Behavior<?>> behavior) {
    requireNonNull(name, "name must not be null");
    requireNonNull(behavior, "behavior must not be null");
    var actor = new LeaderActor(admin.groupPeers(), admin.settings(), name, behavior);
    leaderActors.add(actor);
    actor.whenStopped().thenRun(() -> leaderActors.remove(actor));
    return actor;
  }

  /**
   * The monotonic clock of this node, in nanoseconds from an arbitrary origin. It is {@link
   * System#nanoTime}, except in a test with {@code ManualTime} or in the simulator. Use it for a
   * deadline that must agree with a timer of the group, such as the end of a lock.
   */
  public long nanoTime() {
    return PeerRegistry.get(admin.groupPeers().system()).nanoTime();
  }

  /** The administration of this group: membership, leadership, status and snapshots. */
  @ApiMayChange
  public RaftAdmin admin() {
    return admin;
  }

  /**
   * Stops all peers and {@linkplain #spawnWhileLeader leader's actors} that this object has
   * spawned. If the group has other peers, leaders first try to transfer leadership.
   *
   * @return completes when all of them have stopped; fails with {@link
   *     RaftException.OutcomeUnknown} if the peers do not stop within {@code
   *     pekko-raft.client.timeout}, in which case this method can be called again
   */
  public CompletionStage<Done> stop() {
    var actorsStopped = leaderActors.stream().map(LeaderActor::stop).toList();
    return actorsStopped.isEmpty()
        ? admin.stop()
        : admin.stop().thenCombine(CompletionStages.all(actorsStopped), (done, all) -> done);
  }

  /**
   * {@linkplain #stop Stops} this object's peers, and <b>deletes all data that this node has of the
   * group</b>: the journals and snapshots of its peers, also of those that were removed earlier.
   * Their disk space is returned, and the next group with this name begins empty, with higher terms
   * and indexes than this one has had. For a group that is not running, call this method on {@link
   * #of(ActorSystem, String, Set)}.
   *
   * <p>If the group runs on several nodes, call this method on each. Until a majority of the voters
   * is deleted, the others continue the group. A new group with the same founders forms when all of
   * them have deleted the old one, in any order, and never gets any of its data.
   *
   * <p>After a failure or a crash, call this method again. The group can't be spawned on this node
   * while its deletion is unfinished.
   *
   * @return completes when the deletion is durable, also if there was no data. Fails like {@link
   *     #stop}, or with {@link RaftException.ChangeRefused}: with the reason {@code IN_PROGRESS} if
   *     other peers of the group or another deletion run in this actor system, and {@code FAILED}
   *     if the journal or the disk has failed
   * @throws IllegalArgumentException if this is a group of the event store or a machine group,
   *     which {@code ClusterRaft.delete} deletes
   */
  public CompletionStage<Done> delete() {
    var deletion = new GroupDeletion(admin.groupPeers(), admin.settings());
    return stop().thenCompose(stopped -> deletion.run());
  }
}
