package io.pekkoraft.internal.node;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.cluster.downing.Downing;
import io.pekkoraft.internal.cluster.downing.DowningConfigCheck;
import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.LocalPlacement;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.PlacementOperations;
import io.pekkoraft.internal.cluster.placement.StartupRequest;
import io.pekkoraft.internal.cluster.placement.StoreSettings;
import io.pekkoraft.internal.cluster.placement.cluster.MembershipDiagnosis;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.Ask;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.ops.erasure.ClusterErasure;
import io.pekkoraft.internal.ops.erasure.Erasure;
import io.pekkoraft.internal.ops.erasure.OutvotedFiles;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.ops.status.RolloutLatch;
import io.pekkoraft.internal.projection.admin.ProjectionMonitor;
import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import io.pekkoraft.internal.recovery.archive.ArchiveSettings;
import io.pekkoraft.internal.recovery.archive.Closure;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.EventGroups;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots;
import io.pekkoraft.internal.recovery.backup.ScratchSpace;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.EventRouter;
import io.pekkoraft.internal.store.client.EventServer;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.schema.WriteTime;
import io.pekkoraft.internal.store.scrub.Scrub;
import io.pekkoraft.internal.store.scrub.ScrubStatus;
import io.pekkoraft.internal.store.transfer.CheckpointService;
import io.pekkoraft.internal.store.transfer.Copies;
import io.pekkoraft.internal.store.transfer.ReadHandleService;
import io.pekkoraft.internal.store.writer.EventWriters;
import io.pekkoraft.internal.store.writer.SweepSetup;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds a node of the event store, from the lowest layer to the highest. The replicated journal
 * runs on it; a plain group needs none. Thread-safe.
 */
public final class Node implements Extension {
  /** Only the nodes of the command {@code migrate} have this setting. */
  public static final String MIGRATING = "pekko-raft-migration";

  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final ExtensionKey<Node> ID = new ExtensionKey<>(Node::new);

  /** How long the start waits for the next group to answer. */
  private static final Duration START_PATIENCE = Duration.ofSeconds(10);

  private final ActorSystem<?> system;

  private final Placement placement;
  private final EventClient client;
  private final EventWriters writers;
  private final RemovalGuard removalGuard;

  private final Optional<Scrub> scrub;
  private final Optional<ArchiveNode> archive;
  private final ClusterErasure erasure;
  private final Optional<ScratchSpace> scratch;
  private final OutvotedFiles outvotedFiles;
  private final CompletableFuture<Done> ready = new CompletableFuture<>();

  private Node(ActorSystem<?> system) {
    this.system = system;
    reportStarting(system);
    var environment = NodeEnvironment.of(system);

    // 1. The checks that need no open file.
    var raft = PeerSettings.create(DataDirectory.settingsOf(system));
    var settings = StoreSettings.of(system);
    var scrubSettings = Scrub.Settings.of(system);
    var archiveSettings = ArchiveSettings.of(system);
    var ownErasure = Erasure.get(system);
    if (environment.isReal) {
      ClusterModeCheck.run(system);
    }
    if (Placement.isClusterNode(system)) {
      requireDefaultDataCenter(system);
      DowningConfigCheck.run(system.settings().config());
    }
    DataDirectory.requireNoRestore(DataDirectory.of(system), IllegalStateException::new);
    if (!system.settings().config().hasPath(MIGRATING)) {
      DataDirectory.requireNoMigration(DataDirectory.of(system));
    }

    // 2. The data directory, and its scrub.
    var setup =
        new Placement.Setup(
            settings.groups(), settings.replicas(), environment.replica, WriteTime::of, raft);
    this.placement =
        Placement.isClusterNode(system)
            ? environment.clusterPlacement.apply(system, setup)
            : new LocalPlacement(system, setup);
    if (!Placement.isClusterNode(system) && NodeStore.get(system).hasFiles()) {
      FormatMarker.claim(DataDirectory.of(system), FormatMarker.Mode.ONE_JVM);
    }
    if (Placement.hasDataDir(system)) {
      archiveSettings.ifPresent(
          it -> NodeStore.get(system).keepBacklog(ArchiveSettings.MAX_BACKLOG_BYTES));
      NodeStore.get(system).quarantine().enableIf(this::hasOtherReplicas);
      NodeStore.get(system).dropped().useTimeOf(ClusterClock.get(system));
      NodeStore.get(system).open();
    }
    if (environment.isReal && !system.settings().config().hasPath(MIGRATING)) {
      DataDirectory.deleteMigrationProgress(DataDirectory.of(system));
    }

    this.scrub =
        Placement.hasDataDir(system)
            ? Optional.of(new Scrub(system, scrubSettings, NodeStore.get(system), placement))
            : Optional.empty();

    // 3. The parts that follow the leaders. They precede the peers, which report an election once.
    ClockExchange.start(system, placement);

    this.writers =
        EventWriters.start(
            system,
            settings.groups(),
            Placement.GROUP_PREFIX,
            raft,
            ClusterClock.get(system),
            environment.cores,
            placement::formatVersion,
            placement::evictions,
            ProjectionRules.DECIDER,
            new SweepSetup(
                ownErasure.maxHold(),
                ClusterClock.get(system).nanoTime(),
                (mayBeStale, callback) ->
                    client().holds(mayBeStale, raft.client().timeout()).whenComplete(callback)));
    this.client = new EventRouter(system, placement, raft, writers, ProjectionCalls.PROTOCOL);
    EventServer.start(system, placement, writers, ProjectionCalls.PROTOCOL);
    this.removalGuard = new RemovalGuard(system, placement);
    system.systemActorOf(
        LeadershipLog.create(settings.groups()), "raft-leadership-log", RaftDispatchers.PEERS);

    // 4. The peers, and the copies that they request.
    var store =
        Placement.hasDataDir(system)
            ? Optional.of(NodeStore.get(system))
            : Optional.<NodeStore>empty();
    var checkpoints =
        new CheckpointService(system, CheckpointService.networkOf(placement.node()), store);
    store.ifPresent(own -> Copies.start(system, own, checkpoints, placement::nodeOf));
    var closure = Closure.of(system, archiveSettings.isPresent());
    Health.get(system).require("closure", closure::problems);
    placement.start();
    if (placement instanceof ClusterPlacement started) {
      Downing.get(system).connect(started);
    }

    // 5. Backups, status, erasure and health.

    var data =
        new EventGroups(
            placement,
            writers,
            new ReadHandleService(system, placement.node(), writers, scrub),
            checkpoints,
            new MachineSnapshots(system, placement));
    BackupNode.get(system).include(data);
    this.scratch = store.map(own -> ScratchSpace.of(system, own));
    this.archive =
        archiveSettings.map(
            it -> new ArchiveNode(system, it, data, client, scratch, closure, ready));
    var erasing =
        Optional.of(ownErasure)
            .filter(it -> Placement.hasDataDir(system) && NodeStore.get(system).hasFiles());
    erasing.ifPresent(
        own ->
            own.start(NodeStore.get(system), client, scrub.orElseThrow(), scratch.orElseThrow()));
    this.erasure = new ClusterErasure(placement, erasing);
    this.outvotedFiles =
        new OutvotedFiles(
            placement,
            scrub.map(it -> NodeStore.get(system).quarantine()),
            RaftDispatchers.blocking(system));
    ClusterMonitor.get(system)
        .include(
            new ClusterMonitor.Placed(
                placement.layout(),
                placement::replicas,
                placement::roster,
                placement.machines(),
                () -> placement.operations().flatMap(PlacementOperations::statusIfKnown),
                new ProjectionMonitor(system, placement, client),
                () -> archive.map(ArchiveNode::status)));
    observeStart();
  }

  /**
   * Returns the node, and builds it at the first call, which blocks while the WAL opens. After a
   * failed start, the node is not ready, and each call throws the same exception.
   *
   * @throws IllegalArgumentException if a setting is invalid
   * @throws IllegalStateException if the data directory is damaged, or has another format or mode
   */
  public static Node get(ActorSystem<?> system) {
    try {
      return ID.apply(system);
    } catch (RuntimeException e) {
      reportFailure(system, e);
      throw e;
    }
  }

  /** The node, if it was built. */
  public static Optional<Node> find(ActorSystem<?> system) {
    return system.hasExtension(ID) ? Optional.of(get(system)) : Optional.empty();
  }

  /**
   * A starting node can't know whether there are others, but of two data centers, one has a name.
   */
  private static void requireDefaultDataCenter(ActorSystem<?> system) {
    var key = "pekko.cluster.multi-data-center.self-data-center";
    var name = system.settings().config().getString(key);
    if (!name.equals("default")) {
      throw new IllegalArgumentException(
          key
              + " = "
              + name
              + ": Pekko Raft does not support Pekko's data centers, because each of them manages"
              + " its members alone. Remove the setting. To spread the replicas over sites, set"
              + " pekko-raft.event-store.zone.");
    }
  }

  private boolean hasOtherReplicas() {
    return Placement.isClusterNode(system) && placement.replicas() > 1;
  }

  /** The only node with the data stays ready, because it still serves and no other node could. */
  private List<Problem> walProblems() {
    return ScrubStatus.get(system)
        .walDamage()
        .filter(damage -> hasOtherReplicas())
        .map(damage -> Problem.notReady("This node has damaged data.").withAdvice(damage))
        .stream()
        .toList();
  }

  private void observeStart() {
    var rollout = new RolloutLatch(system);
    if (placement.hasNewDataDir()) {
      rollout.hold(placement.opened());
    }
    Health.get(system)
        .require(
            "event-store",
            () -> {
              var problems = placement.problems();
              return problems.isEmpty() ? rollout.problems() : problems;
            });
    Health.get(system)
        .require(
            "membership",
            () ->
                placement
                    .membership()
                    .flatMap(MembershipDiagnosis::readinessProblem)
                    .map(Problem::notReady)
                    .stream()
                    .toList());
    Health.get(system).require("wal", this::walProblems);
    Health.get(system).require("machines", placement.machines()::readinessProblems);
    placement.refused().thenAccept(this::fail);
    placement
        .opened()
        .thenCompose(done -> whenGroupsAnswer())
        .whenCompleteAsync(Ask.completing(ready), RaftDispatchers.clients(system));
    system
        .getWhenTerminated()
        .thenRunAsync(
            () ->
                ready.completeExceptionally(
                    new IllegalStateException(
                        "The actor system terminated before the event store was available.")),
            RaftDispatchers.clients(system));
  }

  /**
   * A group without a quorum must not keep the application from serving the others, or its
   * recovery.
   */
  private CompletionStage<Done> whenGroupsAnswer() {
    var groups = placement.groups();
    var requests =
        groups.stream()
            .map(group -> StartupRequest.untilAnswered(system, group.admin()::members))
            .toList();
    return StartupRequest.whileAnswersArrive(system, requests, START_PATIENCE)
        .thenApply(
            silent -> {
              if (silent > 0) {
                LOG.warn(
                    "The event store has started, but {} of the {} groups do not answer yet. If"
                        + " this lasts, see `pekko-raft ctl placement` and `pekko-raft ctl"
                        + " explain`.",
                    silent,
                    groups.size());
              } else {
                LOG.info(
                    "The event store has started: {} of {} groups answer.",
                    groups.size(),
                    groups.size());
              }
              return Done.done();
            });
  }

  private void fail(Throwable reason) {
    reportFailure(system, reason);
    RaftDispatchers.clients(system).execute(() -> ready.completeExceptionally(reason));
  }

  /** Keeps the health checks from passing before the node is built. */
  private static void reportStarting(ActorSystem<?> system) {
    var problem = Problem.notStarted("The event store is starting.");
    Health.get(system).require("event-store", () -> List.of(problem));
  }

  private static void reportFailure(ActorSystem<?> system, Throwable reason) {
    var problem =
        Problem.notStarted("The event store can't start.").withAdvice("" + reason.getMessage());
    Health.get(system).require("event-store", () -> List.of(problem));
  }

  /**
   * Completes when this node has opened its data directory, if it has one, and the leader of each
   * group has answered it, or no further one has for {@link #START_PATIENCE}. Fails with an {@link
   * IllegalStateException} if this node must not use the groups. Callbacks may block.
   */
  public CompletionStage<Done> ready() {
    return ready;
  }

  /** The event groups, in the order of their slices. */
  public List<RaftGroup> groups() {
    return placement.groups();
  }

  /** Sends requests to the event store, whichever node leads their group. */
  public EventClient client() {
    return client;
  }

  public Placement placement() {
    return placement;
  }

  public EventWriters writers() {
    return writers;
  }

  public RemovalGuard removalGuard() {
    return removalGuard;
  }

  /** Empty on a node without a data directory. */
  public Optional<Scrub> scrub() {
    return scrub;
  }

  /** Empty if the archive is off. */
  public Optional<ArchiveNode> archive() {
    return archive;
  }

  public ClusterErasure erasure() {
    return erasure;
  }

  /** Empty on a node without a data directory. */
  public Optional<ScratchSpace> scratch() {
    return scratch;
  }

  public OutvotedFiles outvotedFiles() {
    return outvotedFiles;
  }
}
