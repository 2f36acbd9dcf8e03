package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.RaftEvent.PeerFailed;
import io.pekkoraft.RaftEvent.RoleChanged;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.health.ReadinessProblem;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.ClusterMember;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.NodeInfo;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.GetReport;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.Hello;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.HelloReply;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.Report;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.TableChanged;
import io.pekkoraft.internal.sharding.placement.SavedPlacement.RemovedPeer;
import io.pekkoraft.internal.sharding.placement.StoreCheck.Decision;
import io.pekkoraft.internal.sharding.placement.ThrottledLog.Topic;
import io.pekkoraft.sharding.GroupCountMismatchException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;
import org.slf4j.event.Level;

/**
 * Applies the placement table to this node. First the nodes tell each other which stores they have.
 * Then this node opens its store, if no other node has the same store, and runs the peers that the
 * table assigns to the store. While this node leads the placement group, the actor also runs the
 * {@link PlacementDriver}.
 *
 * <pre>
 *   up in the cluster ─▶ all nodes are known ─▶ store is open ─▶ table is known ─▶ peers run
 *                                                  │                  ▲
 *                          no node has a table ────┴─▶ one node creates the first table
 * </pre>
 */
final class PlacementActor extends AbstractBehavior<PlacementActor.Message> {
  static final String NAME = "raft-placement";

  private static final Duration TICK_INTERVAL = Duration.ofSeconds(1);

  /** The time between two attempts to start the peers that the {@link StartThrottle} delays. */
  private static final Duration START_INTERVAL = Duration.ofMillis(20);

  /**
   * The number of ticks for which a node waits for members that are reachable but have not
   * announced which store they have.
   */
  private static final int MAX_TICKS_WITHOUT_HELLO = 3;

  private final Setup setup;
  private final PlacementView placementView;
  private final TimerScheduler<Message> timers;
  private final Cluster cluster;
  private final String self;
  private final ThrottledLog throttledLog;

  /** For each peer that was moved away, why the last attempt to delete it failed. */
  private final Map<RemovedPeer, Throwable> deletionFailures = new LinkedHashMap<>();

  /** The groups whose leaders are on this node. */
  private final SortedSet<String> ledGroups = new TreeSet<>();

  /** The members that answered this node without a table. */
  private final Set<String> membersWithoutTable = new HashSet<>();

  private NodeDirectory directory = NodeDirectory.EMPTY;
  private NodeInfo ownInfo;
  private Optional<PlacementTable> table;

  /** Why this node must not use its store; empty if it may. */
  private Optional<String> refusalReason = Optional.empty();

  private Optional<ActorRef<PlacementDriver.Message>> driver = Optional.empty();

  /** For how many ticks this node has been up in the cluster. */
  private int ticksUp;

  /**
   * @param ownStore empty on a node that only sends commands
   */
  record Setup(
      PlacementSettings settings,
      PlacementView placementView,
      Placement.Setup entities,
      Optional<OwnStore> ownStore,
      GroupClients groups,
      PlacementGroup placement) {}

  interface Message {}

  private record Tick() implements Message {}

  private record MembersChanged() implements Message {}

  private record StartNextPeers() implements Message {}

  private record PeerRoleChanged(RoleChanged event) implements Message {}

  private record PeerHasFailed(PeerFailed event) implements Message {}

  private record DeletionEnded(OwnStore.DeletionResult result) implements Message {}

  private PlacementActor(
      ActorContext<Message> context, TimerScheduler<Message> timers, Setup setup) {
    super(context);
    context.setLoggerName(PlacementActor.class);
    this.setup = setup;
    this.placementView = setup.placementView();
    this.timers = timers;
    this.cluster = Cluster.get(context.getSystem());
    this.self = NodeDirectory.nameOf(cluster.selfMember().uniqueAddress());
    this.ownInfo =
        new NodeInfo(
            self,
            setup.ownStore().map(own -> NodeDirectory.storeOf(own.id(), setup.settings())),
            false);
    this.table = setup.ownStore().flatMap(OwnStore::savedTable);
    this.throttledLog =
        new ThrottledLog(
            TICK_INTERVAL, (level, message) -> context.getLog().atLevel(level).log("{}", message));
    var events = context.getSystem().eventStream();
    var roles = context.messageAdapter(RoleChanged.class, PeerRoleChanged::new);
    events.tell(new EventStream.Subscribe<>(RoleChanged.class, roles));
    var failures = context.messageAdapter(PeerFailed.class, PeerHasFailed::new);
    events.tell(new EventStream.Subscribe<>(PeerFailed.class, failures));
    var memberEvents =
        context.messageAdapter(
            ClusterEvent.ClusterDomainEvent.class, event -> new MembersChanged());
    cluster
        .subscriptions()
        .tell(Subscribe.create(memberEvents, ClusterEvent.ClusterDomainEvent.class));
    timers.startTimerWithFixedDelay(new Tick(), Duration.ZERO, TICK_INTERVAL);
  }

  static Behavior<Message> create(Setup setup) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new PlacementActor(context, timers, setup)));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(Tick.class, tick -> onTick())
        .onMessage(MembersChanged.class, changed -> reconcile())
        .onMessage(StartNextPeers.class, more -> reconcile())
        .onMessage(Hello.class, this::onHello)
        .onMessage(HelloReply.class, this::onHelloReply)
        .onMessage(TableChanged.class, this::onTableChanged)
        .onMessage(GetReport.class, this::onGetReport)
        .onMessage(PeerRoleChanged.class, this::onPeerRoleChanged)
        .onMessage(PeerHasFailed.class, failed -> setLeadership(failed.event().group(), false))
        .onMessage(DeletionEnded.class, this::onDeletionEnded)
        .build();
  }

  private Behavior<Message> onTick() {
    throttledLog.tick();
    if (isUp()) {
      ticksUp++;
    }
    throttledLog.warnIfLasting(
        Topic.NOT_UP, ticksUp == 0 ? Optional.of(describeNotUp()) : Optional.empty());
    throttledLog.warnIfLasting(
        Topic.REMOVED_PEERS,
        deletionFailures.entrySet().stream()
            .findFirst()
            .map(
                failed ->
                    "Peer "
                        + failed.getKey().group()
                        + "/"
                        + PlacementTable.peerOn(failed.getKey().store())
                        + " was moved to another node, but its data on this node can't be deleted"
                        + " yet. The deletion is retried. If this warning repeats, check this"
                        + " node's disk, and that the peer's group has a leader. Cause: "
                        + failed.getValue()));
    // Messages may be lost, so repeat the Hello: to all members while this node has no table, and
    // afterwards to the members whose store is not known to be open.
    (table.isEmpty() ? directory.others(self) : directory.membersNotKnownOpen(self))
        .forEach(this::sendHello);
    var me = getContext().getSelf();
    if (ownInfo.open()) {
      setup.ownStore().get().deleteRemovedPeers(result -> me.tell(new DeletionEnded(result)));
    }
    return reconcile();
  }

  private String describeNotUp() {
    var unreachable = directory.members().stream().filter(member -> !member.isReachable()).toList();
    var remedy =
        unreachable.isEmpty()
            ? "Start the first node in pekko.cluster.seed-nodes. If that node no longer exists,"
                + " remove it from that setting and restart the other nodes."
            : "Start the unreachable members " + NodeDirectory.names(unreachable) + ".";
    return "Node "
        + cluster.selfMember().address()
        + " is not up in the cluster (its status is "
        + cluster.selfMember().status()
        + "), so it does not start its peers. "
        + remedy;
  }

  private boolean isUp() {
    return cluster.selfMember().status().equals(MemberStatus.up());
  }

  /** Takes the next steps that the current state of the cluster allows. */
  private Behavior<Message> reconcile() {
    var previousDirectory = directory;
    directory = directory.withMembers(cluster.state(), setup.settings().role()).with(ownInfo);
    directory.membersWithoutInfo(self).stream()
        .filter(member -> !previousDirectory.members().contains(member))
        .forEach(this::sendHello);
    if (isUp() && refusalReason.isEmpty() && setup.ownStore().isPresent()) {
      checkStore();
    }
    if (isUp() && refusalReason.isEmpty() && table.isEmpty()) {
      createFirstTable();
    }
    applyTable();
    return this;
  }

  // Other nodes.

  private void sendHello(ClusterMember member) {
    PlacementMessage.actorOn(getContext().getSystem(), member.address())
        .tell(new Hello(ownInfo, tableVersion(), getContext().getSelf()));
  }

  private long tableVersion() {
    return table.map(PlacementTable::version).orElse(0L);
  }

  private Behavior<Message> onHello(Hello hello) {
    directory = directory.with(hello.sender());
    // Only a node that may use its store sends its table. A node without a usable store may have
    // the table of another cluster, or a table from before the stores were emptied or restored.
    var newerTable =
        table
            .filter(known -> ownInfo.store().isPresent())
            .filter(known -> hello.tableVersion() == 0 || known.version() > hello.tableVersion());
    hello.replyTo().tell(new HelloReply(ownInfo, newerTable));
    if (table.isEmpty() && !membersWithoutTable.contains(hello.sender().member())) {
      // This node's first Hello may have been lost, because the other node had not started yet.
      hello.replyTo().tell(new Hello(ownInfo, tableVersion(), getContext().getSelf()));
    }
    return reconcile();
  }

  private Behavior<Message> onHelloReply(HelloReply reply) {
    directory = directory.with(reply.sender());
    // The table of another cluster is ignored here. Otherwise a single node with the store of
    // another cluster could stop all nodes of this one.
    reply.newerTable().filter(newer -> !isFromOtherCluster(newer)).ifPresent(this::adopt);
    if (reply.newerTable().isEmpty()) {
      membersWithoutTable.add(reply.sender().member());
    }
    return reconcile();
  }

  private Behavior<Message> onGetReport(GetReport request) {
    ledGroups.retainAll(placementView.ownGroups());
    request
        .replyTo()
        .tell(
            new Report(
                self,
                tableVersion(),
                table.map(PlacementTable::id).orElse(""),
                new TreeSet<>(ledGroups)));
    return this;
  }

  /** Tells all other nodes about a change of this node's own state. */
  private void broadcastOwnInfo(NodeInfo next) {
    ownInfo = next;
    directory = directory.with(next);
    directory.others(self).forEach(this::sendHello);
  }

  // The store.

  private void checkStore() {
    var waitsForSilentMembers = ticksUp <= MAX_TICKS_WITHOUT_HELLO;
    var decision = new StoreCheck(ownInfo).decide(directory, waitsForSilentMembers);
    if (decision instanceof Decision.Refuse refuse) {
      refuseStore(refuse.reason());
    } else if (decision instanceof Decision.WaitForRemoval wait) {
      reportWaiting(wait.reason());
    } else if (decision instanceof Decision.Open && !ownInfo.open()) {
      broadcastOwnInfo(new NodeInfo(self, ownInfo.store(), true));
    }
  }

  /** Stops the peers and the driver of this node, and prevents them from starting again. */
  private void refuseStore(String reason) {
    refuseStore(new IllegalStateException(reason));
  }

  private void refuseStore(IllegalStateException failure) {
    var reason = failure.getMessage();
    refusalReason = Optional.of(reason);
    placementView.ownStore().ifPresent(number -> setup.ownStore().orElseThrow().stopPeers(number));
    setLeadership(PlacementTable.GROUP, false);
    broadcastOwnInfo(new NodeInfo(self, Optional.empty(), false));
    placementView.refused().complete(failure);
    placementView.setProblem(Optional.of(ReadinessProblem.local(reason)));
    throttledLog.log(
        Topic.STORE_STATE,
        Level.ERROR,
        "Node "
            + cluster.selfMember().address()
            + " runs no peers until it is restarted. "
            + reason);
  }

  private void reportWaiting(String reason) {
    placementView.setProblem(Optional.of(ReadinessProblem.external(reason)));
    throttledLog.log(Topic.STORE_STATE, Level.INFO, reason);
  }

  // The placement.

  /** The oldest node with a store creates the first table, when enough stores are present. */
  private void createFirstTable() {
    var replicas = setup.entities().replicas();
    var stores = directory.presentStores();
    var missing =
        directory.others(self).stream()
            .filter(member -> member.isReachable() && member.mayHaveStore())
            .filter(member -> !membersWithoutTable.contains(member.name()))
            .toList();
    if (stores.size() < replicas || !missing.isEmpty()) {
      reportWaiting(
          "Entities start for the first time when "
              + replicas
              + " nodes with a store are present (pekko-raft.sharding.replicas), and all nodes have"
              + " called RaftSharding.init. Nodes with a store so far: "
              + stores.stream().map(PlacementTable.Store::node).toList()
              + (missing.isEmpty()
                  ? ""
                  : ". Nodes that have not answered yet: " + NodeDirectory.names(missing))
              + ".");
    } else if (ownInfo.open() && directory.isOldestWithStore(self)) {
      adopt(
          PlacementRules.firstTable(
              UUID.randomUUID().toString(), stores, setup.entities().groups(), replicas));
      table.ifPresent( // The table is empty if it could not be saved.
          first ->
              directory
                  .others(self)
                  .forEach(
                      member ->
                          PlacementMessage.actorOn(getContext().getSystem(), member.address())
                              .tell(new TableChanged(first))));
    }
  }

  private Behavior<Message> onTableChanged(TableChanged message) {
    var next = message.table();
    if (setup.ownStore().isEmpty() && next.version() > 0) {
      // A node without a store accepts even an older version, because the stores may have been
      // emptied or restored.
      table = Optional.of(next);
    } else {
      adopt(next);
    }
    return reconcile();
  }

  private void adopt(PlacementTable next) {
    var isNewer = table.isEmpty() || next.version() > tableVersion();
    if (isFromOtherCluster(next) && next.version() > 0 && refusalReason.isEmpty()) {
      refuseStore(
          "The placement table of this node (id "
              + table.get().id()
              + ") differs from that of the other nodes (id "
              + next.id()
              + "): the tables were created in two separate clusters. Do not empty any data"
              + " directory: each may have entities that the others do not have. See \"Entities"
              + " were started in two clusters\" in docs/operations/failures.md.");
    } else if (isNewer && !isFromOtherCluster(next) && refusalReason.isEmpty()) {
      try {
        setup.ownStore().ifPresent(own -> own.save(next));
        table = Optional.of(next);
      } catch (UncheckedIOException e) {
        throttledLog.log(
            Topic.STORE_STATE,
            Level.ERROR,
            "This node can't save version "
                + next.version()
                + " of the placement table, so it does not use this version yet. "
                + e.getMessage());
      }
    }
  }

  /** Whether {@code next} was created independently of this node's table. */
  private boolean isFromOtherCluster(PlacementTable next) {
    return table.filter(known -> known.version() > 0 && !known.id().equals(next.id())).isPresent();
  }

  /**
   * Publishes the table and the node directory in the {@link PlacementView}, and starts the peers
   * that this node should run.
   */
  private void applyTable() {
    placementView.update(table, directory);
    if (isUp() && (table.isPresent() || refusalReason.isPresent())) {
      setup.ownStore().ifPresent(OwnStore::startShardRegion); // The coordinator needs this region.
    }
    if (table.isEmpty() || refusalReason.isPresent()) {
      return;
    }
    var isStored = tableVersion() > 0;
    if (isStored && table.get().entityGroupCount() != setup.entities().groups()) {
      refuseStore(
          new GroupCountMismatchException(
              table.get().entityGroupCount(), setup.entities().groups()));
      return;
    }
    if (isStored) {
      placementView.placed().complete(Done.done());
    }
    if (setup.ownStore().isPresent() && !ownInfo.open()) {
      return;
    }
    placementView.setProblem(Optional.empty());
    if (isStored) {
      placementView.opened().complete(Done.done());
    }
    setup.ownStore().ifPresent(this::startPeers);
  }

  private void startPeers(OwnStore ownStore) {
    var number = table.orElseThrow().storeNumberOf(ownStore.id());
    placementView.setOwnStore(number);
    // Start no peers during a shutdown: the stopping shard region would have to wait for them.
    if (number.isPresent()
        && !isStopping()
        && !ownStore.startPeers(number.get(), System.nanoTime())) {
      timers.startSingleTimer(new StartNextPeers(), START_INTERVAL);
    }
  }

  private boolean isStopping() {
    return CoordinatedShutdown.get(getContext().getSystem()).getShutdownReason().isPresent();
  }

  private Behavior<Message> onDeletionEnded(DeletionEnded ended) {
    var result = ended.result();
    result
        .failure()
        .ifPresentOrElse(
            reason -> deletionFailures.put(result.peer(), reason),
            () -> deletionFailures.remove(result.peer()));
    try {
      setup.ownStore().get().deletionEnded(result);
    } catch (UncheckedIOException e) { // The deletion is repeated at the next tick.
      throttledLog.log(
          Topic.STORE_STATE,
          Level.ERROR,
          "This node can't record that it has deleted a moved peer's data, and tries again. "
              + e.getMessage());
    }
    return reconcile();
  }

  private Behavior<Message> onPeerRoleChanged(PeerRoleChanged message) {
    var event = message.event();
    if (event.leader().isPresent()) {
      setup.ownStore().ifPresent(own -> own.leaderFound(event.group()));
    }
    return setLeadership(event.group(), event.role() == RaftStatus.Role.LEADER);
  }

  private Behavior<Message> setLeadership(String group, boolean leads) {
    if (leads) {
      ledGroups.add(group);
    } else {
      ledGroups.remove(group);
    }
    if (group.equals(PlacementTable.GROUP)) {
      driver.ifPresent(running -> getContext().stop(running));
      driver = leads && refusalReason.isEmpty() ? Optional.of(spawnDriver()) : Optional.empty();
    }
    return this;
  }

  private ActorRef<PlacementDriver.Message> spawnDriver() {
    return getContext()
        .spawnAnonymous(
            PlacementDriver.create(
                new PlacementDriver.Setup(
                    setup.settings(), placementView, setup.groups(), setup.placement())));
  }
}
