package io.pekkoraft.internal.node;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.StoreSettings;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.ops.erasure.NodeErasure;
import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.recovery.archive.ArchiveSettings;
import io.pekkoraft.internal.recovery.archive.DurableWriteGate;
import io.pekkoraft.internal.recovery.archive.RestoredLocationCheck;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.EventRouter;
import io.pekkoraft.internal.store.client.EventServer;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.scrub.Scrub;
import io.pekkoraft.internal.store.scrub.ScrubStatus;
import io.pekkoraft.internal.store.transfer.CheckpointService;
import io.pekkoraft.internal.store.transfer.ReplicaCopyQueue;
import io.pekkoraft.internal.store.writer.EventWriters;
import io.pekkoraft.internal.store.writer.HybridClock;
import io.pekkoraft.internal.store.writer.LastCommittedWrite;
import io.pekkoraft.internal.store.writer.SweepSetup;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Creates and holds the components of the event store (the replicated Pekko Persistence journal) on
 * one node.
 *
 * <p>The store's entities are divided among several Raft groups, the event groups. The main
 * components are the databases of this node's replicas of these groups, the writers, and the client
 * that routes each request to the right node. A writer is an actor on the leader of an event group
 * that validates requests and proposes their writes to the group.
 *
 * <p>{@link JournalNode} creates this object after the {@link ClusterNode} and before the Raft
 * peers start, so that the writers do not miss an election that a local peer wins. The services
 * that need running peers are in {@link StoreMaintenance}. Thread-safe.
 */
public final class EventStore {
  private static final Duration BIAS_INTERVAL = Duration.ofSeconds(1);
  private static final Duration ARCHIVE_PATIENCE = Duration.ofSeconds(10);

  private final ActorSystem<?> system;
  private final Settings settings;
  private final Placement placement;

  /**
   * The databases of this node's replicas. This field and {@link #scrub}, the background check for
   * corruption, are empty on a node without a data directory. Such a node stores no replicas and
   * sends its requests to other nodes.
   */
  private final Optional<NodeStore> replicas;

  private final Optional<Scrub> scrub;

  private final EventWriters writers;
  private final EventRouter client;
  private final RecoveryGuard recoveryGuard;
  private final RemovalGuard removalGuard;
  private final CheckpointService checkpoints;
  private final DurableWriteGate durableGate;

  /**
   * The settings of the event store. They are read and validated before the databases are opened.
   *
   * @param archive the settings of the archive (the cluster's continuous backup), or empty if the
   *     archive is off
   * @param maxDeletionHold the normal limit on the time for which deleted events are retained for
   *     projections that have not read them yet
   */
  record Settings(
      int groups,
      PeerSettings raft,
      Scrub.Settings scrub,
      Optional<ArchiveSettings> archive,
      Duration maxDeletionHold) {
    static Settings of(ActorSystem<?> system, PeerSettings raft) {
      return new Settings(
          StoreSettings.of(system).groups(),
          raft,
          Scrub.Settings.of(system),
          ArchiveSettings.of(system),
          NodeErasure.get(system).maxHold());
    }

    Placement.Setup placementSetup(int replicas, JournalEnvironment environment) {
      return new Placement.Setup(
          groups, replicas, environment.replica, LastCommittedWrite::timeIn, raft);
    }
  }

  /**
   * Starts the components of the event store. This constructor blocks while the databases are
   * opened.
   */
  EventStore(ActorSystem<?> system, Settings settings, Placement placement) {
    this.system = system;
    this.settings = settings;
    this.placement = placement;
    var raft = settings.raft();
    var clock = ClusterClock.get(system);

    // 1. Open the databases, and create the scrub that checks them for corruption.
    this.replicas =
        Placement.hasDataDir(system) ? Optional.of(NodeStore.get(system)) : Optional.empty();
    replicas.ifPresent(this::open);
    var hasUnknownArchive =
        replicas
            .filter(own -> NodeEnvironment.of(system).isReal)
            .map(this::checkArchiveLocation)
            .orElse(false);
    this.scrub = replicas.map(own -> new Scrub(system, settings.scrub(), own, placement));
    Health.get(system).require("wal", this::walProblems);

    // 2. Start the components that route and serve requests, and the logging of leader changes.
    keepBias(new HybridClock(LogicalClock.get(system), clock));
    this.writers =
        EventWriters.start(
            system,
            settings.groups(),
            Placement.GROUP_PREFIX,
            raft,
            clock,
            JournalEnvironment.of(system).cores,
            placement::formatVersion,
            placement::evictions,
            ProjectionRules.DECIDER,
            new SweepSetup(
                settings.maxDeletionHold(),
                clock.nanoTime(),
                (mayBeStale, callback) ->
                    client().holds(mayBeStale, raft.client().timeout()).whenComplete(callback)));
    this.client =
        new EventRouter(system, placement, raft, writers, replicas, ProjectionCalls.PROTOCOL);
    EventServer.start(system, placement, writers, ProjectionCalls.PROTOCOL);
    this.recoveryGuard = new RecoveryGuard(placement, client::usedGroups);
    this.removalGuard = new RemovalGuard(system, placement);
    system.systemActorOf(
        LeadershipLog.create(settings.groups()), "raft-leadership-log", RaftDispatchers.PEERS);

    // 3. Start the services that a starting peer needs: the copying of a replica from another node,
    // and the DurableWriteGate. That gate can make this node reject writes, for example after an
    // operator has closed the cluster so that another cluster can replace it.
    this.checkpoints =
        new CheckpointService(system, CheckpointService.networkOf(placement.node()), replicas);
    replicas.ifPresent(own -> ReplicaCopyQueue.start(system, own, checkpoints, placement::nodeOf));
    this.durableGate = DurableWriteGate.of(system, settings.archive().isPresent());
    if (hasUnknownArchive) {
      durableGate.awaitOwnership();
    }
    Health.get(system).require("write-gate", durableGate::problems);
  }

  private void open(NodeStore own) {
    if (!Placement.isClusterNode(system) && own.hasFiles()) {
      FormatMarker.claim(DataDirectory.of(system), FormatMarker.Mode.ONE_JVM);
    }
    settings.archive().ifPresent(it -> own.keepBacklog(ArchiveSettings.MAX_BACKLOG_BYTES));
    own.quarantine().enableIf(this::hasOtherReplicas);
    own.dropped().useTimeOf(ClusterClock.get(system));
    own.open();
  }

  /** Returns true if the node must reject writes until it knows that the archive is its own. */
  private boolean checkArchiveLocation(NodeStore own) {
    if (settings.archive().isEmpty() || !own.hasFiles()) {
      return false;
    }
    var groupIds =
        own.replicas().stream()
            .map(replica -> replica.stored().group())
            .filter(id -> !id.equals(GroupId.NONE))
            .map(GroupId::value)
            .collect(Collectors.toSet());
    var directory = DataDirectory.of(system);
    var location = settings.archive().get().location();
    RestoredLocationCheck.run(directory, location, groupIds);
    // An outage of the archive must not keep a node from starting.
    return CompletableFuture.supplyAsync(
            () -> RestoredLocationCheck.hasUnknownArchive(directory, location, groupIds),
            Thread::startVirtualThread)
        .exceptionally(_ -> false)
        .completeOnTimeout(false, ARCHIVE_PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  /**
   * Calls {@link HybridClock#keepBias} once a second until the actor system terminates.
   *
   * <p>The clock derives the offsets of writes (their positions in the order of all writes to the
   * event store) from the current time. After the cluster has run with clocks that were ahead, the
   * highest known offset can be far ahead of the current time. The clock then adds about that
   * distance to the time, as a <em>bias</em>, so that offsets still advance with the time. All
   * nodes must use the same bias. Otherwise, a write on a node with a smaller bias could get a
   * lower offset than the write on another node that caused it.
   *
   * <p>On an idle node, the highest known offset would stand still while the time catches up. The
   * bias would therefore shrink, at different moments on different nodes. The periodic call
   * prevents this by advancing the highest known offset.
   */
  private void keepBias(HybridClock clock) {
    SchedulerTimers.once(
        system.scheduler(), BIAS_INTERVAL, () -> keepBias(clock), RaftDispatchers.peers(system));
    clock.keepBias();
  }

  private boolean hasOtherReplicas() {
    return Placement.isClusterNode(system) && placement.replicas() > 1;
  }

  /**
   * Returns a readiness problem if the scrub has found corruption in this node's write-ahead log.
   * If the event groups are meant to have only one replica, no problem is reported, because this
   * node can still serve requests and no other node could take over.
   */
  private List<Problem> walProblems() {
    return ScrubStatus.get(system)
        .walDamage()
        .filter(damage -> hasOtherReplicas())
        .map(damage -> Problem.notReady("This node has damaged data.").withAdvice(damage))
        .stream()
        .toList();
  }

  /**
   * Returns the event groups, ordered by the ranges of Pekko Persistence slices that they store.
   */
  public List<RaftGroup> groups() {
    return placement.groups();
  }

  /**
   * Returns the client that sends requests to the event store, regardless of which node leads the
   * responsible event group.
   */
  public EventClient client() {
    return client;
  }

  public EventWriters writers() {
    return writers;
  }

  public RecoveryGuard recoveryGuard() {
    return recoveryGuard;
  }

  public RemovalGuard removalGuard() {
    return removalGuard;
  }

  /**
   * Returns the scrub, which checks this node's stored data for corruption in the background, or
   * empty on a node without a data directory.
   */
  public Optional<Scrub> scrub() {
    return scrub;
  }

  Settings settings() {
    return settings;
  }

  Optional<NodeStore> replicas() {
    return replicas;
  }

  CheckpointService checkpoints() {
    return checkpoints;
  }

  DurableWriteGate durableGate() {
    return durableGate;
  }
}
