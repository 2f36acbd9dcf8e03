package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent.PeerFailed;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.cluster.ClusterJoiner;
import io.pekkoraft.internal.cluster.placement.cluster.FirstTable;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.ClusterMember;
import io.pekkoraft.internal.cluster.placement.driver.GroupClients;
import io.pekkoraft.internal.cluster.placement.driver.PlacementDriver;
import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.driver.ThrottledLog;
import io.pekkoraft.internal.cluster.placement.driver.ThrottledLog.Topic;
import io.pekkoraft.internal.cluster.placement.gossip.ClusterObserver;
import io.pekkoraft.internal.cluster.placement.gossip.DataDirCheck;
import io.pekkoraft.internal.cluster.placement.gossip.DataDirCheck.Decision;
import io.pekkoraft.internal.cluster.placement.gossip.DataDirOwners;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.NodeGossip;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport.ClusterMembership;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport.TableSummary;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.files.NodeFormat;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.LibraryVersion;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.LogLevels;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.transport.NodeFormats;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.event.Level;

/**
 * Makes this node run the replicas that the placement table assigns to it. The table lists which
 * data directories (the storage of one node each) hold the replicas of each Raft group. Each node
 * of a cluster has one such actor.
 *
 * <p>The table is replicated by a Raft group of its own, the placement group. But a starting node
 * cannot simply ask that group: only the table records where the group runs, and after a shutdown
 * of all nodes the group is not running at all. So each node with a data directory saves the table,
 * starts from its saved copy, and learns newer versions by gossip. The gossip also carries each
 * node's description of itself, its {@link NodeReport}.
 *
 * <p>Like a Kubernetes controller, the actor compares the desired state with the actual state
 * instead of reacting to individual changes. Every 250 ms, and when new information arrives, {@link
 * #reconcile} performs those of the following steps that are possible:
 *
 * <ol>
 *   <li>Obtain a table: use the saved table or a received table, or create the first table of a new
 *       cluster.
 *   <li>Open the data directory, if {@link DataDirCheck} allows it. If the check fails, for example
 *       because the directory is a copy or belongs to another cluster, the node is rejected
 *       (<em>refused</em> in the code), and shuts down.
 *   <li>Publish the table in the {@link KnownPlacement}, which the node uses to route its requests.
 *   <li>Start the replicas that the table assigns to this data directory.
 * </ol>
 *
 * While the cluster is healthy and nothing changes, the actor reconciles only every 2 s (see {@link
 * ReconcilePace}).
 *
 * <p>For example, version 8 of the table moves a replica of {@code events-0} from node C to node D.
 * D receives version 8, saves it, and starts an empty peer (the Raft actor of a replica), to which
 * the group's leader sends the data. A later version completes the move, and C deletes its replica.
 *
 * <p>This actor only carries out such decisions. The {@link PlacementDriver} makes them, and runs
 * as a child of this actor while this node leads the placement group.
 */
public final class PlacementActor extends AbstractBehavior<PlacementActor.Message> {
  private static final Duration TICK_INTERVAL = Duration.ofMillis(250);

  /**
   * How long a node keeps sending gossip to the seed nodes after it first had a table, even if it
   * can already reach all data directories in that table.
   */
  private static final Duration SEED_SEARCH_TIME = Duration.ofSeconds(30);

  /**
   * How long a node without a data directory waits for a storing node (a node with a data
   * directory) to confirm, by gossip, that it also has the table that this node has just adopted.
   * After this time, the node may discard the table; see {@link #isTableAbandoned}.
   */
  private static final Duration CONFIRMATION_TIME = Duration.ofSeconds(3);

  /**
   * How long a rejected node waits for a Pekko Cluster join that may be in progress before it shuts
   * down. The wait lets the node leave the cluster gracefully.
   */
  private static final Duration JOIN_TIME = Duration.ofSeconds(5);

  /**
   * The minimum number of {@link #contacts} at which the actor handles a changed report on the next
   * tick instead of immediately. See {@link #reconcileSoon}.
   */
  private static final int LARGE_CLUSTER_NODES = 8;

  private final Setup setup;

  /** Publishes the state of this actor to the other threads of the node. */
  private final KnownPlacement known;

  private final RaftNode node;
  private final ThrottledLog log;
  private final NodeGossip gossip;
  private final ClusterJoiner joiner;
  private final NodeRoster roster;
  private final ClusterObserver observer = new ClusterObserver();
  private final DataDirOwners owners = new DataDirOwners();
  private final ReconcilePace<Inputs> pace = new ReconcilePace<>();

  /**
   * The groups whose leader runs on this node. The set contains only groups that are listed in
   * {@link #table}.
   */
  private final SortedSet<String> ledGroups = new TreeSet<>();

  /**
   * The placement table in use, or empty until the node has obtained a table. A node with a data
   * directory saves each table before using it, so a restart never goes back to an older version.
   * Version 0 is the first table of a new cluster, which the placement group has not committed yet.
   * All later versions keep the id of that first table, so the id identifies the cluster.
   */
  private Optional<PlacementTable> table;

  /**
   * The time at which this process first had a table. Until then, the time at which this actor
   * started.
   */
  private long firstTableAtNanos;

  /** The time at which {@link #adopt} last replaced the table. */
  private long latestTableAtNanos;

  /**
   * The time at which the node was rejected. The value is meaningful only if {@link #isRefused}
   * returns true.
   */
  private long refusedAtNanos;

  /**
   * True if this node's replicas may run. This implies that the node has a data directory and a
   * table, and has not been rejected.
   */
  private boolean isDataDirOpen;

  /**
   * True if this node has started with a saved table, and has not yet confirmed that its Pekko
   * Cluster uses the same table. Until then, the table may belong to another cluster.
   */
  private boolean mayHaveForeignTable;

  /** True while {@link #checkMachineGroups} is waiting for a response from the placement group. */
  private boolean isCheckingMachineGroups;

  /** The reports of this node and of the nodes that it can reach, as of the last reconciliation. */
  private NodeDirectory nodes;

  /**
   * The addresses to which this node sends its gossip. The set never contains this node's own
   * address.
   */
  private SortedSet<Address> contacts;

  /** The placement driver, which is present exactly while this node leads the placement group. */
  private Optional<ActorRef<PlacementDriver.Message>> driver = Optional.empty();

  /**
   * The settings and dependencies of the actor.
   *
   * @param groupCount the configured number of event groups, which are the Raft groups that store
   *     the journal's data
   * @param replicas the configured number of replicas of each group
   * @param ownDataDir this node's data directory, or empty if the node stores no replicas and only
   *     sends commands
   */
  public record Setup(
      PlacementSettings settings,
      int groupCount,
      int replicas,
      KnownPlacement known,
      Optional<OwnDataDir> ownDataDir,
      GroupClients groups,
      PekkoCluster cluster) {}

  /**
   * The state that determines the work of a tick once the node has finished starting. {@link
   * ReconcilePace} skips most ticks while this state does not change.
   */
  private record Inputs(
      Optional<PlacementTable> table,
      List<ClusterMember> members,
      List<NodeReport> reached,
      Set<String> ledGroups,
      Set<String> machines) {}

  public sealed interface Message {}

  /**
   * Passes a table that the placement group has stored, or that a loss-of-quorum recovery has
   * created, to the actor. The actor replies when it has handled the table. By then, {@link
   * KnownPlacement} normally contains the table, unless this node already has a table that takes
   * precedence, cannot save the table, or has been rejected.
   */
  public record TableStored(PlacementTable table, ActorRef<Done> replyTo) implements Message {}

  private record Tick() implements Message {}

  /**
   * The result of the read that {@link #checkMachineGroups} has started.
   *
   * @param machines the names of the state machines to check, all of which were initialized before
   *     the table was read
   * @param stored the table of the placement group, or empty if it could not be read
   */
  private record MachineGroupsChecked(Set<String> machines, Optional<PlacementTable> stored)
      implements Message {}

  private record ReachabilityChanged() implements Message {}

  private record GossipReceived(NodeGossip.Received received) implements Message {}

  private record PeerRoleChanged(RoleChanged event) implements Message {}

  private record PeerHasFailed(PeerFailed event) implements Message {}

  private record DeletionEnded(OwnDataDir.DeletionResult result) implements Message {}

  private PlacementActor(
      ActorContext<Message> context, TimerScheduler<Message> timers, Setup setup) {
    super(context);
    context.setLoggerName(PlacementActor.class);
    var self = context.getSelf();
    this.setup = setup;
    this.known = setup.known();
    this.node = RaftNode.get(context.getSystem());
    this.log =
        new ThrottledLog(
            TICK_INTERVAL,
            (level, message) -> LogLevels.log(context.getLog(), level, "{}", message));
    this.gossip =
        new NodeGossip(context.getSystem(), received -> self.tell(new GossipReceived(received)));
    var clock = ClusterClock.get(context.getSystem());
    this.joiner = new ClusterJoiner(setup.cluster(), () -> clock.read().millis(), this::storeTable);
    this.roster = new NodeRoster(setup.cluster());
    this.table = setup.ownDataDir().flatMap(OwnDataDir::savedTable);
    this.firstTableAtNanos = nanoTime();
    table.ifPresent(this::warnIfReplicaCountDiffers);
    this.mayHaveForeignTable = table.isPresent();
    var events = context.getSystem().eventStream();
    events.tell(
        new EventStream.Subscribe<>(
            RoleChanged.class, context.messageAdapter(RoleChanged.class, PeerRoleChanged::new)));
    events.tell(
        new EventStream.Subscribe<>(
            PeerFailed.class, context.messageAdapter(PeerFailed.class, PeerHasFailed::new)));
    node.subscribe(event -> self.tell(new ReachabilityChanged()));
    timers.startTimerWithFixedDelay(new Tick(), Duration.ZERO, TICK_INTERVAL);
    reconcile();
  }

  public static Behavior<Message> create(Setup setup) {
    Behavior<Message> actor =
        Behaviors.setup(
            context -> Behaviors.withTimers(timers -> new PlacementActor(context, timers, setup)));
    // Resume after a failure, because an unreadable message from another node must not stop this
    // actor.
    return Behaviors.supervise(actor).onFailure(SupervisorStrategy.resume());
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(Tick.class, tick -> onTick())
        .onMessage(ReachabilityChanged.class, changed -> reconcileSoon())
        .onMessage(GossipReceived.class, this::onGossip)
        .onMessage(TableStored.class, this::onTableStored)
        .onMessage(MachineGroupsChecked.class, this::onMachineGroupsChecked)
        .onMessage(PeerRoleChanged.class, this::onPeerRoleChanged)
        .onMessage(PeerHasFailed.class, this::onPeerFailed)
        .onMessage(DeletionEnded.class, this::onDeletionEnded)
        .build();
  }

  private long nanoTime() {
    return LocalAsk.in(getContext().getSystem()).nanoTime();
  }

  private Duration since(long nanos) {
    return Duration.ofNanos(nanoTime() - nanos);
  }

  private boolean isRefused() {
    return known.refused().isDone();
  }

  private Behavior<Message> onTick() {
    log.tick();
    if (!pace.isDue(inputs(), isWaiting())) {
      return Behaviors.same();
    }
    reconcile();
    gossip.send(contacts, pace.isSteady(), nanoTime());
    if (!isRefused()) {
      log.warnIfLasting(Topic.NOT_JOINED, joiner.tick(nodes, table, nanoTime()));
    } else if (nodes.self().hasJoined() || since(refusedAtNanos).compareTo(JOIN_TIME) > 0) {
      // Shut the rejected node down, because as a cluster member it could be assigned shards whose
      // entities cannot recover here.
      setup.cluster().shutDown();
    }
    table.ifPresent(current ->
        known.setRoster(
            roster.update(
                nodes, current, ClusterClock.get(getContext().getSystem()).read().instant())));
    if (isDataDirOpen) {
      var self = getContext().getSelf();
      var dataDir = setup.ownDataDir().orElseThrow();
      dataDir.deleteRemovedPeers(result -> self.tell(new DeletionEnded(result)));
      log.warnIfLasting(Topic.REMOVED_PEERS, dataDir.deletionWarning());
    }
    return Behaviors.same();
  }

  private Inputs inputs() {
    return new Inputs(
        table,
        setup.cluster().members(),
        gossip.reached(nanoTime()),
        new TreeSet<>(ledGroups),
        known.machines().names());
  }

  /**
   * Returns true if no tick may be skipped. That is the case if this node has no table yet, is
   * waiting to open its data directory, has been rejected, is timing a condition for a warning in
   * the {@link ThrottledLog}, or has not joined the Pekko Cluster. It is also the case if a data
   * directory in the table is unreachable or not open, unless the table marks it as lost (no longer
   * expected to return).
   */
  private boolean isWaiting() {
    return known.problem().isPresent()
        || log.hasLastingCondition()
        || !nodes.self().hasJoined()
        || table.filter(nodes::areAllPresent).isEmpty();
  }

  private Behavior<Message> onGossip(GossipReceived message) {
    var before = gossip.known();
    var hasNewTable =
        gossip
            .receive(message.received(), known.clients(), nanoTime())
            .filter(this::adopt)
            .isPresent();
    if (hasNewTable) {
      return reconcile();
    }
    return before.equals(gossip.known()) ? Behaviors.same() : reconcileSoon();
  }

  /**
   * Reconciles immediately in a small cluster, and otherwise leaves the work to the next tick.
   * Every node reports each change, so in a large cluster it is cheaper to handle these reports
   * together.
   */
  private Behavior<Message> reconcileSoon() {
    return contacts.size() < LARGE_CLUSTER_NODES ? reconcile() : Behaviors.same();
  }

  private Behavior<Message> onTableStored(TableStored message) {
    if (adopt(message.table())) {
      reconcile();
      gossip.send(contacts, /* isSteady= */ false, nanoTime());
    }
    message.replyTo().tell(Done.done());
    return Behaviors.same();
  }

  /**
   * Performs those steps listed in the class comment that are possible now: obtaining a table,
   * opening the data directory, publishing the table, and starting replicas. It is safe to call
   * this method repeatedly.
   */
  private Behavior<Message> reconcile() {
    var hasCompleteView = setup.cluster().hasCompleteView();
    var members = setup.cluster().members();
    var memberAddresses = members.stream().map(ClusterMember::address).collect(Collectors.toSet());
    var configured = new HashSet<>(memberAddresses);
    configured.addAll(setup.cluster().seedNodes());
    updateNodes(members);
    if (!isRefused()) {
      // With an incomplete view, a node could mistake itself for the only member. It would then
      // verify a table that belongs to another cluster, or create a second first table.
      checkDataDir(hasCompleteView ? members : List.of(), configured);
      updateNodes(members);
    }
    gossip.update(nodes.self(), table);
    known.setDirectory(nodes);
    updateContacts(members);
    configured.addAll(contacts);
    known.update(table, owners.update(nodes, gossip.known()), gossip.known(), configured);
    if (table.isPresent() && !isRefused()) {
      known.setObservation(observer.observe(table.get(), nodes, memberAddresses, nanoTime()));
      applyTable(table.get());
      checkMachineGroups(table.get());
    }
    return Behaviors.same();
  }

  /**
   * Builds this node's own report, and combines it with the reports of the reachable nodes in
   * {@link #nodes}.
   */
  private void updateNodes(List<ClusterMember> members) {
    var settings = setup.settings();
    var dataDir =
        setup
            .ownDataDir()
            .filter(own -> !isRefused())
            .map(own ->
                new DataDir(
                    own.id(),
                    settings.nodeName(),
                    settings.zone(),
                    settings.capacity(),
                    node.address().toString(),
                    DataDirState.UP));
    var membership =
        new ClusterMembership(
            setup.cluster().selfUid(),
            new TreeSet<>(members.stream().map(ClusterMember::uid).toList()));
    var presentDataDirs = new TreeMap<String, Address>();
    nodes =
        new NodeDirectory(
            new NodeReport(
                node.address(),
                node.uid(),
                FormatVersions.SUPPORTED,
                dataDir,
                isDataDirOpen,
                tableSummary(),
                new TreeSet<>(ledGroups),
                presentDataDirs,
                membership,
                new NodeReport.Label(
                    settings.nodeName(), LibraryVersion.VERSION, setup.cluster().appVersion()),
                known.machines().names()),
            gossip.reached(nanoTime()));
    // Fill in the present (reachable and open) data directories last. This completes the report
    // created above, which refers to this map rather than to a copy.
    nodes.present().forEach((id, report) -> presentDataDirs.put(id, report.address()));
  }

  private void updateContacts(List<ClusterMember> members) {
    contacts = ContactPoints.of(nodes, gossip.known(), table, members);
    if (table.filter(nodes::areAllPresent).isEmpty()
        || since(firstTableAtNanos).compareTo(SEED_SEARCH_TIME) < 0) {
      contacts.addAll(setup.cluster().seedNodes());
    }
    if (!nodes.self().hasJoined()) {
      contacts.addAll(setup.cluster().discovered().nodes());
    }
    contacts.remove(node.address());
  }

  // Opening the data directory.

  /**
   * Acts on the {@link DataDirCheck}: opens the data directory, keeps waiting, or rejects the node.
   * If the node is not rejected and has no table yet, the method checks whether this node should
   * create the first table of a new cluster.
   */
  private void checkDataDir(List<ClusterMember> members, Set<Address> configured) {
    var oldest = oldestStoringMember(members);
    var decision =
        setup.ownDataDir().isPresent()
            ? DataDirCheck.decide(
                nodes, table, since(firstTableAtNanos), configured::contains, oldest)
            : new Decision.Open();
    if (decision instanceof Decision.Refuse refuse) {
      refuse(new IllegalStateException(refuse.reason()));
    } else if (table.isEmpty()) {
      createFirstTable(new FirstTable(nodes, members, setup.replicas()));
    } else if (decision instanceof Decision.Wait wait) {
      reportWaiting(wait.reason());
    } else {
      isDataDirOpen = setup.ownDataDir().isPresent();
    }
    verifyCluster(oldest);
  }

  /**
   * Completes {@link KnownPlacement#clusterVerified}, for which a member of a Pekko Cluster waits
   * before it uses the event store (the replicated journal). Two conditions must hold:
   *
   * <ul>
   *   <li>If the table was loaded from disk, it may belong to another cluster. The {@linkplain
   *       #oldestStoringMember oldest storing member} of the node's Pekko Cluster must therefore
   *       report a table with the same id.
   *   <li>The table must record this node as a member of the Pekko Cluster, or list its data
   *       directory without marking it as lost (no longer expected to return).
   * </ul>
   *
   * The second condition prevents an entity from running in two Pekko Clusters. The Raft groups use
   * the library's own transport, so they also run on nodes that have not joined a Pekko Cluster,
   * for example after a restart. If the leader of the placement group cannot reach any recorded
   * member, it may form a new Pekko Cluster that uses the same data.
   *
   * <p>The old members may still be running at that time. Each of them holds a lease, a
   * time-limited permission to run that it must renew with the placement group, and stops when that
   * lease expires. The leader waits for the leases to expire, but only for the nodes that the table
   * records. A node that is not recorded could still be running beside the new Pekko Cluster, so it
   * must not use the event store.
   *
   * <p>If the application uses the downing provider of another library, the placement group does
   * not form Pekko Clusters, and the second condition does not apply (see {@link
   * ClusterJoiner#isKnownToFounders}).
   */
  private void verifyCluster(Optional<NodeReport> oldest) {
    if (oldest.filter(member -> member.table().hasSameId(tableSummary())).isPresent()) {
      mayHaveForeignTable = false;
    }
    if (!mayHaveForeignTable
        && table.filter(current -> joiner.isKnownToFounders(nodes, current)).isPresent()) {
      known.clusterVerified().complete(Done.done());
    }
  }

  /**
   * Returns the report of the oldest reachable cluster member whose cluster roles allow it to have
   * a data directory, or empty if there is no such member or its report is not available. That
   * member's placement table is taken to be the table that this Pekko Cluster uses.
   */
  private Optional<NodeReport> oldestStoringMember(List<ClusterMember> members) {
    return members.stream()
        .filter(member -> member.mayHaveDataDir() && member.isReachable())
        .findFirst()
        .flatMap(member -> nodes.nodeAt(member.address()));
  }

  /**
   * Rejects this node: permanently stops its peers and its placement driver, and publishes the
   * reason. A later tick shuts the node down.
   */
  private void refuse(IllegalStateException reason) {
    isDataDirOpen = false;
    refusedAtNanos = nanoTime();
    setup.ownDataDir().ifPresent(OwnDataDir::stopPeers);
    setLeadership(PlacementTable.GROUP, false);
    known.setProblem(
        Optional.of(
            Problem.notStarted("This node can't run its replicas.")
                .withAdvice(reason.getMessage())));
    known.refused().complete(reason);
    getContext()
        .getLog()
        .error(
            "Node {} shuts down, because it must not use the groups of this cluster. {}",
            node.address(),
            reason.getMessage());
  }

  private void reportWaiting(String reason) {
    known.setProblem(Optional.of(Problem.notReady(reason)));
    log.log(Topic.DATA_DIR_STATE, Level.INFO, reason);
  }

  // Obtaining and applying the placement table.

  private TableSummary tableSummary() {
    return table.map(TableSummary::of).orElse(TableSummary.NONE);
  }

  /**
   * Asks the placement group whether the groups of newly initialized state machines still exist.
   * These <em>machine groups</em> are the Raft groups that run the application's own state
   * machines.
   *
   * <p>The answer matters when this node later learns that such a group has been deleted (see
   * {@link InitializedMachines#onGroupDeleted}):
   *
   * <ul>
   *   <li>If this check has found the group, the deletion came after the application's call of
   *       {@code ClusterRaft.init}. The node then unregisters the state machine.
   *   <li>Otherwise, the deletion may have come before that call, which would mean that the
   *       application wants a new group. The state machine then stays registered.
   * </ul>
   *
   * The check needs a read through Raft. This node's table and the tables from gossip are not
   * sufficient, because even the node of a new leader of the placement group may have an outdated
   * copy.
   */
  private void checkMachineGroups(PlacementTable current) {
    var machines = known.machines().notSeenWithGroup();
    machines.retainAll(current.machines().keySet());
    if (!machines.isEmpty() && !isCheckingMachineGroups) {
      isCheckingMachineGroups = true;
      getContext()
          .pipeToSelf(
              new PlacementGroup(setup.groups()).read(),
              (stored, failure) ->
                  new MachineGroupsChecked(machines, failure == null ? stored : Optional.empty()));
    }
  }

  /**
   * Records which of the checked machine groups existed when the table was read. If the read has
   * failed, the next reconciliation repeats the check.
   */
  private Behavior<Message> onMachineGroupsChecked(MachineGroupsChecked checked) {
    isCheckingMachineGroups = false;
    checked.stored().ifPresent(this::adopt);
    var current = table.orElseThrow();
    checked.stored().stream()
        .filter(stored -> stored.id().equals(current.id()) && stored.version() <= current.version())
        .flatMap(stored -> checked.machines().stream().filter(stored::isMachineGroup))
        .forEach(name -> {
          known.machines().recordExisting(name);
          if (!current.isMachineGroup(name)) {
            // The group was deleted after the read, and the newer table arrived before the
            // response.
            known.machines().onGroupDeleted(name);
          }
        });
    return Behaviors.same();
  }

  private CompletionStage<?> storeTable(PlacementTable next) {
    return new PlacementGroup(setup.groups()).store(next).thenAccept(tableReceiver());
  }

  /**
   * Returns a callback that passes a committed table to this actor. The callback may be called on
   * any thread.
   */
  private Consumer<PlacementTable> tableReceiver() {
    var self = getContext().getSelf();
    ActorRef<Done> ignore = getContext().getSystem().ignoreRef();
    return stored -> self.tell(new TableStored(stored, ignore));
  }

  private void createFirstTable(FirstTable first) {
    if (first.isDue() && gossip.storingStranger().isPresent()) {
      reportExistingCluster(gossip.storingStranger().get());
    } else if (first.isDue()) {
      var id = setup.ownDataDir().orElseThrow().id() + "-" + Long.toHexString(node.uid());
      adopt(
          PlacementRules.firstTable(id, first.dataDirs(), setup.groupCount(), setup.replicas())
              .withFormatVersion(Math.min(first.formatVersion(), activeFormatOfNodes())));
    } else {
      reportWaiting(first.describeWait());
    }
  }

  /** A cluster does not start finalized on nodes whose plain groups may still be rolled back. */
  private int activeFormatOfNodes() {
    return nodes.others().stream()
        .flatMap(other -> node.formatsOf(other.address()).stream())
        .mapToInt(NodeFormats::active)
        .reduce(NodeFormat.get(getContext().getSystem()).active(), Math::min);
  }

  /**
   * Reports that this node will not create a new, empty cluster, because an unknown node with
   * existing data has contacted it. If all seed nodes have lost their disks, such contacts from the
   * remaining nodes are the only sign that this is not a first start. This node does not adopt the
   * unknown node's table either, because that node may belong to an unrelated cluster that once
   * used this address.
   */
  private void reportExistingCluster(Address stranger) {
    var reason =
        "This node will not create a new, empty cluster, because "
            + stranger
            + " has the data of an existing cluster, and expects a node of that cluster at this"
            + " address. To join that cluster, add that node to the seed nodes of this node; see"
            + " docs/operations/failures.md. To start an empty cluster, stop that node, or use"
            + " other addresses. In both cases, restart this node.";
    known.setProblem(Optional.of(Problem.notReady(reason)));
    log.log(Topic.DATA_DIR_STATE, Level.WARN, reason);
  }

  /**
   * Saves the given table and starts using it, if it should replace this node's current table.
   * Returns true if the table was adopted. If the table has an unsupported format version or a
   * different number of event groups, the node is rejected instead.
   */
  private boolean adopt(PlacementTable next) {
    if (isRefused() || !shouldAdopt(TableSummary.of(next))) {
      return false;
    }
    var refusal =
        FormatVersions.SUPPORTED
            .refusal("The cluster", next.formatVersion())
            .or(() -> next.groupMismatch(setup.groupCount()));
    if (refusal.isPresent()) {
      refuse(new IllegalStateException(refusal.get()));
      return false;
    }
    try {
      setup.ownDataDir().ifPresent(own -> own.save(next));
    } catch (UncheckedIOException e) {
      log.log(
          Topic.DATA_DIR_STATE,
          Level.ERROR,
          "This node can't save version "
              + next.version()
              + " of the placement table, so it does not use this version yet. "
              + e.getMessage());
      return false;
    }
    latestTableAtNanos = nanoTime();
    if (table.isEmpty()) {
      firstTableAtNanos = latestTableAtNanos;
    }
    if (table.filter(old -> old.replicas() == next.replicas()).isEmpty()) {
      warnIfReplicaCountDiffers(next);
    }
    table.filter(before -> before.id().equals(next.id())).stream()
        .flatMap(before -> before.machines().keySet().stream())
        .filter(name -> !next.isMachineGroup(name))
        .forEach(known.machines()::onGroupDeleted);
    table = Optional.of(next);
    // Drop deleted groups now, because ledGroups must contain only groups that are in the table.
    // The leader of a deleted group may report its role change only later, when it stops.
    ledGroups.retainAll(next.groups().keySet());
    return true;
  }

  private void warnIfReplicaCountDiffers(PlacementTable current) {
    if (current.replicas() != setup.replicas()) {
      getContext()
          .getLog()
          .warn(
              "The cluster keeps {} replicas of each group, but this node has"
                  + " pekko-raft.placement.replicas = {}, which applies only to a new cluster."
                  + " Correct the setting, or change the cluster with `pekko-raft ctl replicas`.",
              current.replicas(),
              setup.replicas());
    }
  }

  /**
   * Returns true if the given table should replace this node's table. Normally it must be a newer
   * version, but there are two exceptions:
   *
   * <ul>
   *   <li>Two nodes of a new cluster may each have created a first table, with different ids. The
   *       placement group bootstraps only if all its initial peers use the same table. If they
   *       disagree, the table with the greater id wins.
   *   <li>A node without a data directory replaces a table that no reachable storing node has any
   *       more (see {@link #isTableAbandoned}).
   * </ul>
   */
  private boolean shouldAdopt(TableSummary next) {
    return next.supersedes(tableSummary())
        || next.outranks(tableSummary()) && nodes.isFoundingBlocked(table.orElseThrow())
        || isTableAbandoned();
  }

  /**
   * Returns true if this node has no data directory, and no reachable node with an open data
   * directory has this node's table in the same or a newer version, although the table arrived more
   * than {@link #CONFIRMATION_TIME} ago. This happens, for example, when the data directories have
   * been emptied or restored from a backup, in which case this node must adopt the storing nodes'
   * table.
   */
  private boolean isTableAbandoned() {
    return setup.ownDataDir().isEmpty()
        && since(latestTableAtNanos).compareTo(CONFIRMATION_TIME) > 0
        && nodes.present().values().stream()
            .allMatch(other -> tableSummary().supersedes(other.table()));
  }

  /**
   * Starts the replicas that the table assigns to this node, and completes the futures in {@link
   * KnownPlacement} on which the rest of the node waits during its start. Steps that are not
   * possible yet are left to a later call.
   */
  private void applyTable(PlacementTable current) {
    current
        .machines()
        .keySet()
        // Creating a group's client normally also tells the transport how to locate the group's
        // peers.
        .forEach(setup.groups()::of);
    var withData = setup.ownDataDir().map(OwnDataDir::groupsWithData).orElse(Set.of());
    setup
        .groups()
        .forgetMachineGroupsUnless(name ->
            current.isMachineGroup(name)
                || withData.contains(name)
                || known.machines().find(name).isPresent());
    var isStored = current.version() > 0;
    if (isStored) {
      known.placed().complete(Done.done());
    }
    if (isDataDirOpen) {
      var dataDir = setup.ownDataDir().orElseThrow();
      var number = current.dataDirNumberOf(dataDir.id());
      known.setOwnDataDir(number);
      if (number.isPresent() && !isShuttingDown()) {
        dataDir.startPeers(number.get(), nanoTime());
      }
    }
    if (isDataDirOpen || setup.ownDataDir().isEmpty()) {
      known.setProblem(Optional.empty());
      if (isStored) {
        known.opened().complete(Done.done());
      }
    }
  }

  private boolean isShuttingDown() {
    return CoordinatedShutdown.get(getContext().getSystem()).getShutdownReason().isPresent();
  }

  // Events from the local replicas.

  private Behavior<Message> onDeletionEnded(DeletionEnded ended) {
    setup.ownDataDir().orElseThrow().deletionEnded(ended.result());
    return Behaviors.same();
  }

  private Behavior<Message> onPeerRoleChanged(PeerRoleChanged message) {
    var event = message.event();
    if (event.leader().isPresent()) {
      setup.ownDataDir().ifPresent(own -> own.leaderFound(event.group()));
    }
    return setLeadership(event.group(), isDataDirOpen && event.role() == RaftStatus.Role.LEADER);
  }

  private Behavior<Message> onPeerFailed(PeerHasFailed failed) {
    return setLeadership(failed.event().group(), false);
  }

  private Behavior<Message> setLeadership(String group, boolean leads) {
    if (leads && table.orElseThrow().groups().containsKey(group)) {
      ledGroups.add(group);
    } else {
      ledGroups.remove(group);
    }
    if (group.equals(PlacementTable.GROUP)) {
      driver.ifPresent(getContext()::stop);
      driver = leads ? Optional.of(spawnDriver()) : Optional.empty();
    }
    return Behaviors.same();
  }

  private ActorRef<PlacementDriver.Message> spawnDriver() {
    var rules = new PlacementRules(setup.settings().lostAfter(), PlacementSettings.MOVES_PER_NODE);
    return getContext()
        .spawnAnonymous(
            PlacementDriver.create(
                new PlacementDriver.Setup(
                    rules,
                    setup.groups(),
                    table.orElseThrow(),
                    known::observation,
                    known::dataDirsWithVersion,
                    pace::isSteady,
                    tableReceiver())),
            RaftDispatchers.BLOCKING);
  }
}
