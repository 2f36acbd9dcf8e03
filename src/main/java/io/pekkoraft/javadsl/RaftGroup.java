package io.pekkoraft.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.Keys;
import io.pekkoraft.LocalState;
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
import io.pekkoraft.internal.core.group.AddressChanges;
import io.pekkoraft.internal.core.group.GroupDeletion;
import io.pekkoraft.internal.core.group.GroupGuardian;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.LeaderRouter;
import io.pekkoraft.internal.core.group.LocalStateRequest;
import io.pekkoraft.internal.core.group.NotificationSource;
import io.pekkoraft.internal.core.group.PeerDataCheck;
import io.pekkoraft.internal.core.group.PeerFactory;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.internal.core.group.RequestLimit;
import io.pekkoraft.internal.core.group.ServedPeers;
import io.pekkoraft.internal.core.group.SubscriptionRegistry;
import io.pekkoraft.internal.core.group.client.SubscriptionStart;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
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
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A handle to a Raft group (one Raft cluster) that replicates a state machine. The group's members,
 * called peers, run in this actor system or on other nodes. Use this class to spawn the peers, and
 * to send commands and queries. {@link #admin} provides membership changes, leadership transfers
 * and status. This class is thread-safe.
 *
 * <pre>{@code
 * var counter = RaftGroup.spawn(system, "counter", PeerId.setOf("p1", "p2", "p3"), Counter::new);
 * CompletionStage<Long> sum = counter.propose(new Add(1)).thenCompose(added -> counter.read(new Get()));
 * }</pre>
 *
 * If a request fails, the returned future fails with a {@link RaftException}, whose type indicates
 * whether the request may have taken effect. This class does not retry a command that may have
 * taken effect. Use a {@link RaftClient} to retry such commands safely.
 *
 * <p>A handle that has just started its group extends the timeout of a request ({@code
 * pekko-raft.client.timeout}) by up to 30 s while it waits for the first leader.
 */
public final class RaftGroup {
  private static final AtomicLong ACTOR_COUNTER = new AtomicLong();

  private final LeaderRouter router;
  private final RaftAdmin admin;
  private final boolean hasDirectCallbacks;
  private final SubscriptionRegistry subscriptions;
  private final RequestLimit localStates;

  /**
   * The registrations that {@link #spawnWhileLeader} has created and that have not been stopped
   * yet.
   */
  private final Set<LeaderActor> leaderActors;

  /** The nodes that the application has listed for the peers. Empty if it has listed none. */
  private final Map<PeerId, Address> listedNodes;

  /**
   * Creates a handle for any factory method except {@link #placed}.
   *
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
    this.localStates =
        new RequestLimit(
            values.limits().clientMaxPending(), "requests for the state of group " + peers.group());
    this.leaderActors = ConcurrentHashMap.newKeySet();
    this.listedNodes = Map.of();
  }

  private RaftGroup(RaftGroup group, boolean hasDirectCallbacks, Map<PeerId, Address> nodes) {
    this.listedNodes = Map.copyOf(nodes);
    this.router = group.router;
    this.admin = group.admin;
    this.hasDirectCallbacks = hasDirectCallbacks;
    this.subscriptions = group.subscriptions;
    this.localStates = group.localStates;
    this.leaderActors = group.leaderActors;
  }

  private RaftGroup withNodes(Map<PeerId, Address> nodes) {
    return new RaftGroup(this, hasDirectCallbacks, nodes);
  }

  private static GroupPeers groupPeers(ActorSystem<?> system, String name, Set<PeerId> peers) {
    return new GroupPeers(system, name, new ConcurrentSkipListSet<>(peers));
  }

  /**
   * Spawns all peers of a group in this actor system. A peer that fails is restarted after a
   * backoff, and then recovers from its journal. A peer that has detected a violation of Raft's
   * safety guarantees is not restarted automatically.
   *
   * @param name the name of the group. Together with a peer's id, it identifies the peer's journal.
   *     Names such as {@code events-0} are reserved for the library's own groups
   * @param peers the ids of the peers
   * @param machine creates the state machine of each peer
   * @throws IllegalArgumentException if an argument or a setting is invalid, or the machine's empty
   *     state cannot be written to a snapshot and read back
   * @throws IllegalStateException if one of the peers is already running, a {@linkplain #delete
   *     deletion} of the group has not finished, or the embedded journal has lost writes that may
   *     include all of the group's data
   * @throws RuntimeException if the embedded journal, in which the peers store their Raft state,
   *     cannot be opened
   */
  public static RaftGroup spawn(
      ActorSystem<?> system,
      String name,
      Set<PeerId> peers,
      Supplier<? extends StateMachine<?>> machine) {
    return spawn(system, name, peers, machine, RaftSettings.create(system));
  }

  /**
   * Spawns all peers of a group like {@link #spawn(ActorSystem, String, Set, Supplier)}, but with
   * the given settings.
   */
  public static RaftGroup spawn(
      ActorSystem<?> system,
      String name,
      Set<PeerId> peers,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    return spawnAll(GroupParent.of(system), name, peers, machine, settings);
  }

  /**
   * Spawns all peers of a group like {@link #spawn(ActorSystem, String, Set, Supplier)}, but tied
   * to the actor that calls this method. Like the actor's other children, the peers stop when the
   * actor stops or restarts, so the actor's setup can spawn them again. The actors of {@link
   * #spawnWhileLeader} stop with them. Unlike {@link #stop}, this does not transfer leadership.
   */
  public static RaftGroup spawn(
      ActorContext<?> context,
      String name,
      Set<PeerId> peers,
      Supplier<? extends StateMachine<?>> machine) {
    var parent = GroupParent.of(context);
    return spawnAll(parent, name, peers, machine, RaftSettings.create(parent.system()));
  }

  /**
   * Spawns all peers of a group like {@link #spawn(ActorContext, String, Set, Supplier)}, but with
   * the given settings.
   */
  public static RaftGroup spawn(
      ActorContext<?> context,
      String name,
      Set<PeerId> peers,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    return spawnAll(GroupParent.of(context), name, peers, machine, settings);
  }

  private static RaftGroup spawnAll(
      GroupParent parent,
      String name,
      Set<PeerId> peers,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    var system = parent.system();
    requireArguments(system, name, machine, settings);
    var founders = Configuration.of(peers);
    requireCanSpawn(system, name, founders.peers(), machine, settings);
    return spawn(
        parent, groupPeers(system, name, peers), founders.peers(), founders, machine, settings);
  }

  /**
   * Spawns one peer of a group in this actor system. The other peers run on other nodes and are
   * spawned there in the same way. The nodes may start in any order.
   *
   * @param name the name of the group. Together with a peer's id, it identifies the peer's journal.
   *     Names such as {@code events-0} are reserved for the library's own groups
   * @param self the peer that runs on this node
   * @param nodes the node address of each founding member (initial peer) of the group. Every node
   *     must be given the same map
   * @param machine creates the state machine of the peer
   * @throws IllegalArgumentException if an argument or a setting is invalid, {@code self} is not
   *     one of the founding members or belongs to another node, the actor system has no address,
   *     the data directory (where this node stores its data) belongs to another founding member, or
   *     the machine's empty state cannot be written to a snapshot and read back
   * @throws IllegalStateException if the peer is already running, a {@linkplain #delete deletion}
   *     of the group has not finished, or the peer is the only founding member and the embedded
   *     journal has lost writes that may include all of the group's data
   * @throws RuntimeException if the embedded journal, in which the peer stores its Raft state,
   *     cannot be opened
   */
  public static RaftGroup spawn(
      ActorSystem<?> system,
      String name,
      PeerId self,
      Map<PeerId, Address> nodes,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    return spawnFounder(GroupParent.of(system), name, self, nodes, machine, settings);
  }

  /**
   * Spawns one peer like {@link #spawn(ActorSystem, String, PeerId, Map, Supplier, RaftSettings)},
   * but {@linkplain #spawn(ActorContext, String, Set, Supplier) tied to the calling actor}.
   */
  public static RaftGroup spawn(
      ActorContext<?> context,
      String name,
      PeerId self,
      Map<PeerId, Address> nodes,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    return spawnFounder(GroupParent.of(context), name, self, nodes, machine, settings);
  }

  private static RaftGroup spawnFounder(
      GroupParent parent,
      String name,
      PeerId self,
      Map<PeerId, Address> nodes,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    var system = parent.system();
    requireArguments(system, name, machine, settings);
    requireNonNull(self, "self must not be null");
    requireNonNull(nodes, "nodes must not be null");
    var founders = Configuration.of(nodes.keySet());
    registerNodes(system, name, self, nodes, machine, settings);
    var group =
        spawn(
            parent,
            groupPeers(system, name, nodes.keySet()),
            PeerId.sorted(Set.of(self)),
            founders,
            machine,
            settings);
    if (RaftNode.get(system).mayHaveUnlistedMembers(name)) {
      // A founding member that has lost its disk may list no other node, and must still find this
      // one.
      RaftNode.get(system).announce(name, self);
    }
    return group.withNodes(nodes);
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
   *     from {@code nodes} or belongs to another node, the actor system has no address, the data
   *     directory belongs to another peer of the group, or the machine's empty state cannot be
   *     written to a snapshot and read back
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
    return spawnJoining(GroupParent.of(system), name, self, nodes, machine, settings);
  }

  /**
   * Spawns one peer like {@link #join(ActorSystem, String, PeerId, Map, Supplier, RaftSettings)},
   * but {@linkplain #spawn(ActorContext, String, Set, Supplier) tied to the calling actor}.
   */
  public static RaftGroup join(
      ActorContext<?> context,
      String name,
      PeerId self,
      Map<PeerId, Address> nodes,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    return spawnJoining(GroupParent.of(context), name, self, nodes, machine, settings);
  }

  private static RaftGroup spawnJoining(
      GroupParent parent,
      String name,
      PeerId self,
      Map<PeerId, Address> nodes,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    var system = parent.system();
    requireArguments(system, name, machine, settings);
    requireNonNull(self, "self must not be null");
    requireNonNull(nodes, "nodes must not be null");
    registerNodes(system, name, self, nodes, machine, settings);
    var group =
        spawn(
            parent,
            groupPeers(system, name, nodes.keySet()),
            PeerId.sorted(Set.of(self)),
            Configuration.NONE,
            machine,
            settings);
    RaftNode.get(system).announce(name, self);
    return group.withNodes(nodes);
  }

  private static void requireArguments(
      ActorSystem<?> system, String name, Object machine, RaftSettings settings) {
    requireNonNull(system, "system must not be null");
    requireNonNull(name, "name must not be null");
    requireNonNull(machine, "machine must not be null");
    requireNonNull(settings, "settings must not be null");
  }

  /**
   * Registers the node addresses of the peers, after checking that this node and its data directory
   * belong to {@code self}, and that {@code self} can be spawned. The checks come first, so that a
   * rejected call does not replace the addresses of a running group.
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
              + ". Create the actor system with the name in the list of nodes, and set the host and"
              + " port there: pekko-raft.node.tcp.hostname and .port for an address with raft://,"
              + " or pekko.remote.artery.canonical.hostname and .port for one with pekko://.");
    }
    PeerStorage.requireOwnDirectory(
        system, name, self, PeerId.sorted(nodes.keySet()), settings.values());
    requireCanSpawn(system, name, Set.of(self), machine, settings);
    PeerRegistry.get(system).useNodes(name, nodes);
    ServedPeers.allow(system, name, settings.values(), () -> true);
    AddressChanges.load(system, name, self, nodes, settings.values());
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
   * Spawns the given peers under a new parent actor that supervises them, and returns the handle to
   * their group.
   *
   * @param peers the known peers of the group, on all nodes
   * @param ownPeers the peers to spawn in this actor system, which {@link #requireCanSpawn} has
   *     already checked
   * @param founders the initial configuration of the group, or {@link Configuration#NONE} if {@code
   *     ownPeers} join an existing group
   */
  private static RaftGroup spawn(
      GroupParent parent,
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
    ownPeers.forEach(id -> PeerDataCheck.beforeSpawn(system, name, id, settings.values()));
    if (!founders.equals(Configuration.NONE)) {
      PeerStorage.requireNoRenamedPeers(system, name, ownPeers, settings.values());
    }
    var stopped = new CompletableFuture<Done>();
    var guardian =
        parent.spawn(
            GroupGuardian.create(
                name,
                ownPeers,
                founders,
                machine,
                settings.values(),
                () -> stopped.complete(Done.done())),
            // Append a number to make the name unique, because the name of a stopped actor cannot
            // be reused immediately.
            "raft-" + name + "-" + ACTOR_COUNTER.incrementAndGet());
    var group = new RaftGroup(peers, ownPeers, settings, Optional.of(guardian));
    if (parent.actor().isPresent()) {
      stopped.thenRun(() -> {
        group.admin.stoppedWithActor();
        group.leaderActors.forEach(LeaderActor::stop);
      });
    }
    return group;
  }

  /**
   * Returns a handle to a group whose peers the application has spawned individually in {@code
   * system}, with {@link Raft#create}.
   *
   * @param name the name of the group
   * @param peers the ids of the peers
   * @throws IllegalArgumentException if {@code peers} is empty or has more than {@link
   *     Configuration#MAX_PEERS} ids
   */
  public static RaftGroup of(ActorSystem<?> system, String name, Set<PeerId> peers) {
    return of(system, name, peers, RaftSettings.create(system));
  }

  /**
   * Returns a handle to a group like {@link #of(ActorSystem, String, Set)}, but with the given
   * settings.
   */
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
   * Returns a handle to a group whose peers run on other nodes. No peer is spawned. The other nodes
   * answer this node only if they know its address, or if their setting {@code
   * pekko-raft.node.accept-newcomers} is on.
   *
   * @param nodes the node address of each peer of the group. This node learns the addresses of
   *     members that are added later from the members that it already knows, as long as one of
   *     those answers
   * @throws IllegalArgumentException if {@code nodes} is empty or has more than {@link
   *     Configuration#MAX_PEERS} entries, the name belongs to a group that {@code ClusterRaft}
   *     runs, or the actor system is not configured to communicate with other nodes
   */
  public static RaftGroup of(
      ActorSystem<?> system, String name, Map<PeerId, Address> nodes, RaftSettings settings) {
    requireNonNull(nodes, "nodes must not be null");
    var group = of(system, name, nodes.keySet(), settings);
    GroupNames.get(system).takeForPlainGroup(name);
    PeerRegistry.get(system).useNodes(name, nodes);
    return group.withNodes(nodes);
  }

  /**
   * Returns a handle to a group whose peers are not listed in advance, but are looked up when
   * needed, for example through the {@code PeerLocator} that this node has registered for the
   * group. The set of peers may change at any time. {@code InternalGroups} calls this private
   * method through a method handle, on behalf of the library's other packages.
   */
  private static RaftGroup located(ActorSystem<?> system, String name, RaftSettings settings) {
    requireNonNull(system, "system must not be null");
    requireNonNull(name, "name must not be null");
    requireNonNull(settings, "settings must not be null");
    return new RaftGroup(
        groupPeers(system, name, Set.of()), PeerId.setOf(), settings, Optional.empty());
  }

  /**
   * Returns a handle to a machine group, which is a group that {@code ClusterRaft} runs for a state
   * machine of the application. The library chooses the members of such a group. {@code
   * InternalGroups} calls this private method through a method handle, on behalf of the library's
   * other packages.
   *
   * @param whyClosed returns the reason why the group must not receive requests now, or empty if
   *     they are allowed. It is called repeatedly, because its result may change over time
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
   * Returns a handle to the same group for callers whose callbacks never block, such as {@code
   * ActorContext.pipeToSelf}. The futures that the new handle returns may be completed on a peer's
   * thread, which saves a thread switch to {@code pekko-raft.client-dispatcher}. A callback that
   * blocks could therefore stall peers.
   */
  public RaftGroup withDirectCallbacks() {
    return new RaftGroup(this, true, listedNodes);
  }

  /**
   * Replicates a command and applies it to the state machine. The command takes effect after all
   * commands that had succeeded before this call. Commands that are in flight at the same time may
   * take effect in any order, for example after a change of leader. Use a {@link RaftClient} to
   * preserve their order.
   *
   * <p>The type of a failure indicates whether the command has taken effect:
   *
   * <ul>
   *   <li>The command had no effect after {@link RaftException.NotLeader} (for example, if no
   *       leader was found within {@code pekko-raft.client.timeout}), {@link
   *       RaftException.Overloaded}, {@link RaftException.CommandRefused} or {@link
   *       RaftException.CommandFailed}.
   *   <li>After {@link RaftException.OutcomeUnknown}, the command may have taken effect or may
   *       still do so.
   *   <li>After {@link RaftException.ResultLost}, the command has taken effect, but its result is
   *       not available.
   * </ul>
   *
   * @return a future that completes with the result of the state machine when the leader has
   *     applied the command
   */
  public <Result> CompletionStage<Result> propose(Command<Result> command) {
    requireNonNull(command, "command must not be null");
    return subscriptions.proposeWhenOpen(
        admin.name(),
        admin.settings().limits().clientMaxPending(),
        () -> router.propose(command, hasDirectCallbacks));
  }

  /**
   * Runs a linearizable query. The query sees a state that includes every write that was
   * acknowledged before this call. It is always safe to retry a query.
   *
   * <p>If this actor system runs a follower that keeps up with the leader, that follower answers,
   * after the leader has confirmed its state. Otherwise the leader answers.
   *
   * @return a future with the result of the query. It fails with {@link
   *     RaftException.CommandFailed} if the query handler throws, and with another {@link
   *     RaftException} if, for example, the query is rejected or is not answered within {@code
   *     pekko-raft.client.timeout}
   */
  public <Result> CompletionStage<Result> read(Query<Result> query) {
    return read(query, ReadConsistency.linearizable());
  }

  /**
   * Runs a query with the given consistency. If the consistency allows any peer to answer, the
   * query is sent to a peer in this actor system first. It is sent to the other peers if there is
   * no local peer or the local peer cannot answer.
   *
   * @return a future with the result of the query. It fails with the same errors as {@link
   *     #read(Query)}
   */
  public <Result> CompletionStage<Result> read(Query<Result> query, ReadConsistency consistency) {
    requireNonNull(query, "query must not be null");
    requireNonNull(consistency, "consistency must not be null");
    return router.read(
        consistency, (level, replyTo) -> new Read<>(query, level, replyTo), hasDirectCallbacks);
  }

  /**
   * Runs a linearizable query like {@link #read(Query)}, and also returns the log index of the
   * state that the query saw. If you {@linkplain #subscribe(Class, LogIndex) subscribe} after that
   * index, you receive the values that the state machine publishes to its subscribers for exactly
   * those commands that the result does not reflect.
   */
  public <Result> CompletionStage<IndexedResult<Result>> readWithIndex(Query<Result> query) {
    requireNonNull(query, "query must not be null");
    return router.read(
        ReadConsistency.linearizable(),
        (level, replyTo) -> new ReadWithIndex<>(query, level, replyTo),
        hasDirectCallbacks);
  }

  /**
   * Obtains the state itself from a peer in this actor system, without serialization. Use it for
   * scans and for consistent paging on your own executor, and {@linkplain LocalState#close close}
   * it afterward. The peer need not be the leader, whatever the consistency.
   *
   * @param type the class of the state
   * @return a future with the state and its log index. It fails like {@link #read(Query)}, with
   *     {@link RaftException.CommandRefused.Reason#NO_LOCAL_STATE} if this node runs no peer or the
   *     state is known to be unsafe to share, and with an {@link IllegalArgumentException} if the
   *     state has another class
   */
  public <State> CompletionStage<LocalState<State>> localState(
      Class<State> type, ReadConsistency consistency) {
    requireNonNull(type, "type must not be null");
    requireNonNull(consistency, "consistency must not be null");
    return new LocalStateRequest<>(
            admin.groupPeers(), router, admin.settings().client(), type, consistency)
        .run(localStates);
  }

  /**
   * Returns a source of the values that the state machine publishes while it applies the commands
   * after the log index {@code after}. Each value is delivered once, in log order. Each
   * materialization of the source is a separate subscription. A subscription continues across
   * elections, restarts and membership changes until it is canceled, and fetches values only while
   * there is demand.
   *
   * <pre>{@code
   * Source.completionStage(group.readWithIndex(new GetPrices()))
   *     .flatMapConcat(prices -> group.subscribe(PriceChanged.class, prices.index()));
   * }</pre>
   *
   * <p>The stream never skips a value. If it cannot deliver a value, it fails with a {@link
   * RaftException.SubscriptionFailed}, whose reason indicates how to continue. The setting {@code
   * pekko-raft.notifications.buffer-size} limits how far a subscriber may fall behind.
   *
   * @param type only values that are instances of this class are delivered. Pass {@code
   *     Object.class} for all values
   * @param after the index of the last {@link Notification} that was processed, or the index that
   *     {@link #readWithIndex} returned
   */
  public <T> Source<Notification<T>, NotUsed> subscribe(Class<T> type, LogIndex after) {
    return subscribe(type, Keys.all(), after);
  }

  /**
   * Returns a source like {@link #subscribe(Class, LogIndex)}, but only of the values that were
   * published under the given keys. The peer selects the values, so the subscription neither slows
   * down the commands that publish other keys, nor fails if their values are lost.
   */
  public <T> Source<Notification<T>, NotUsed> subscribe(Class<T> type, Keys keys, LogIndex after) {
    requireNonNull(after, "after must not be null");
    return notifications(type, keys, Optional.of(after))
        .mapMaterializedValue(opened -> NotUsed.getInstance());
  }

  /**
   * Returns a source of published values like {@link #subscribe(Class, LogIndex)}, but starting at
   * the current log index. When the stream is run, it reads the group's current index, within
   * {@code pekko-raft.client.timeout}, and subscribes after that index.
   *
   * <p>The stream therefore delivers no values of commands that were acknowledged before {@code
   * run} was called. It delivers all values of the following commands:
   *
   * <ul>
   *   <li>Commands that this actor system passes to {@link #propose} or {@link RaftClient#propose}
   *       after {@code run} has returned. These commands are delayed until the index has been read.
   *   <li>Commands that any node proposes after the materialized value has completed.
   * </ul>
   *
   * @return a source whose materialized value completes with the log index after which the
   *     subscription starts
   */
  public <T> Source<Notification<T>, CompletionStage<LogIndex>> subscribe(Class<T> type) {
    return subscribe(type, Keys.all());
  }

  /**
   * Returns a source like {@link #subscribe(Class)}, but only of the values that were published
   * under the given keys.
   */
  public <T> Source<Notification<T>, CompletionStage<LogIndex>> subscribe(
      Class<T> type, Keys keys) {
    return notifications(type, keys, Optional.empty());
  }

  private <T> Source<Notification<T>, CompletionStage<LogIndex>> notifications(
      Class<T> type, Keys keys, Optional<LogIndex> after) {
    requireNonNull(type, "type must not be null");
    requireNonNull(keys, "keys must not be null");
    return Source.fromGraph(
        new NotificationSource<>(
            admin.groupPeers(),
            admin.settings(),
            type,
            () ->
                SubscriptionStart.of(after, router.leader(), admin.settings())
                    .withKeys(keys)
                    .withTimeout(router::withStartTime)));
  }

  /**
   * Runs an actor in this actor system whenever a local peer is the leader of the group. Call this
   * method on each node that may run a peer. It can be called at any time.
   *
   * <p>The actor starts when the leader has applied all entries that earlier leaders have
   * committed. It is stopped when the peer steps down, fails, stops, or cannot apply an entry. It
   * runs on Pekko's default dispatcher.
   *
   * <p>If the actor fails, it is restarted after a backoff of 0.2 to 2 s. After five consecutive
   * failures, the peer's status reports a problem that names the actor, and the peer tries to
   * transfer leadership to another peer. An actor that stops itself is started again the next time
   * a local peer is elected.
   *
   * <p>On one node, a new instance of the actor starts only after the previous instance has
   * terminated. <b>Instances on different nodes can overlap</b>, because a partitioned leader needs
   * an election timeout to notice the partition, and a paused process notices nothing until its
   * pause is over. Therefore, pass the term along with each write to an external system, and make
   * that system reject any term that is lower than the highest term that it has seen.
   *
   * @param name the actor's name: 1 to 128 ASCII letters, digits, {@code .}, {@code -} or {@code
   *     _}, other than the names {@code .} and {@code ..}
   * @param behavior creates the actor's behavior for a given term. The term serves as a fencing
   *     token, because a later leader always has a higher term
   * @return the registration, which can be canceled with {@link LeaderActor#stop}. {@link #stop}
   *     also cancels it
   * @throws IllegalArgumentException if the name is invalid
   * @throws IllegalStateException if the name is already registered for this group in this actor
   *     system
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
   * Returns the time of this node's monotonic clock, in nanoseconds from an arbitrary origin. The
   * value is that of {@link System#nanoTime}, except in a test with Pekko's {@code ManualTime} or
   * with the test kit's {@code Simulation}. Use it to measure a delay on this node that the group's
   * state machine also measures with a replicated timer (a command that the state machine schedules
   * for later), such as the time until a lock expires.
   */
  public long nanoTime() {
    return PeerRegistry.get(admin.groupPeers().system()).nanoTime();
  }

  /**
   * Returns the interface for administering this group: membership, leadership, status and
   * snapshots.
   */
  @ApiMayChange
  public RaftAdmin admin() {
    return admin;
  }

  /**
   * Stops all peers that this object has spawned, and all actors that it has registered with {@link
   * #spawnWhileLeader}. If one of these peers is the leader, and the group has voters that are not
   * being stopped, the leader normally first tries to transfer leadership.
   *
   * @return a future that completes when all these peers and actors have stopped. It fails with
   *     {@link RaftException.OutcomeUnknown} if the peers do not stop within {@code
   *     pekko-raft.client.timeout}, in which case this method can be called again
   */
  public CompletionStage<Done> stop() {
    var actorsStopped = leaderActors.stream().map(LeaderActor::stop).toList();
    return actorsStopped.isEmpty()
        ? admin.stop()
        : admin.stop().thenCombine(CompletionStages.all(actorsStopped), (done, all) -> done);
  }

  /**
   * {@linkplain #stop Stops} the peers that this object has spawned, and <b>deletes all of the
   * group's data on this node</b>. This includes the journals and snapshots of all its local peers,
   * even of peers that were removed from the group earlier. Their disk space is freed. The next
   * group with the same name starts empty, with higher terms and log indexes than the deleted group
   * had. The higher numbers may depend on a correct wall clock. To delete a group that is not
   * running, call this method on the handle that {@link #of(ActorSystem, String, Set)} returns.
   *
   * <p>If the group runs on several nodes, call this method on each node. The remaining voters keep
   * the group running for as long as they are a majority. A new group with the same founding
   * members forms when all of them have deleted the old group, which they may do in any order. The
   * new group never receives any data of the old group. This node also forgets the addresses of the
   * group's peers, so a client of the remaining peers needs a new handle from {@link
   * #of(ActorSystem, String, Map, RaftSettings)}.
   *
   * <p>After a failure or a crash, call this method again. The group cannot be spawned on this node
   * while its deletion is unfinished.
   *
   * @return a future that completes when the deletion is durable, even if there was no data. It
   *     fails with the same errors as {@link #stop}, or with {@link RaftException.ChangeRefused}.
   *     The reason of that exception is {@code IN_PROGRESS} if other peers of the group or another
   *     deletion of it are running in this actor system, and {@code FAILED} if the journal or the
   *     disk has failed
   * @throws IllegalArgumentException if this is a group of the event store (the library's
   *     replicated journal), such as {@code events-0}, or if this node knows that {@code
   *     ClusterRaft} runs the group. Use {@code ClusterRaft.delete} to delete a group that {@code
   *     ClusterRaft} runs
   */
  public CompletionStage<Done> delete() {
    var deletion = new GroupDeletion(admin.groupPeers(), listedNodes, admin.settings());
    return stop().thenCompose(stopped -> deletion.run());
  }
}
