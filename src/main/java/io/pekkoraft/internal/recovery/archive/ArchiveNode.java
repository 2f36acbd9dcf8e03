package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.core.common.settings.ShutdownPhases;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.recovery.backup.EventGroups;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.store.client.EventClient;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the archive to a running node. It starts three jobs: the {@link Archiver}, the {@link
 * BackgroundTasks} and the {@link MachineSnapshotTask}. No write of the application ever waits for
 * them. It also serves the operator's commands, and uploads the last writes during a coordinated
 * shutdown. Thread-safe; no method blocks.
 */
public final class ArchiveNode {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveNode.class);
  private static final Logger AUDIT = LoggerFactory.getLogger("io.pekkoraft.audit");
  private static final Duration FAILING_AFTER = Duration.ofSeconds(30);

  /** Below the 10 s that Pekko gives the termination. A request to the location may hang. */
  private static final Duration TERMINATION_PATIENCE = Duration.ofSeconds(5);

  private static final int SEGMENT_BYTES = 8 << 20;

  /** After repeated failures, the background tasks wait for at most this many intervals. */
  private static final int MAX_BASE_BACKOFF = 64;

  /** The same for the snapshots of the machine groups. */
  private static final int MAX_MACHINE_BACKOFF = 8;

  /** Below the request timeout of Pekko HTTP. */
  private static final Duration CLAIM_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration CLAIM_INTERVAL = Duration.ofMillis(250);

  private final ActorSystem<?> system;
  private final SystemClock clock;
  private final long startedNanos;
  private final ArchiveSettings settings;
  private final Archive archive;
  private final Executor threads;
  private final RunningCluster cluster;

  private final OrderlyStop orderlyStop;

  private final Archiver archiver;
  private final BackgroundTasks backgroundTasks;
  private final MachineSnapshotTask machines;
  private final Runner segments;
  private final Runner bases;
  private final Runner snapshots;
  private final CountDownLatch terminated = new CountDownLatch(1);

  /** When a job runs, and how other threads reach it. */
  private record Runner(RetrySchedule schedule, OffloadedJob mailbox) {
    void hurry() {
      mailbox.execute(schedule::hurry);
    }

    Optional<Throwable> failure() {
      return schedule.failure();
    }
  }

  /**
   * Gives the archive of a simulated node its location, its records on disk, and small segments.
   */
  static final class Simulated extends Setup {
    private final ObjectStore store;
    private final Supplier<LastSeenSegment> lastSeen;
    private final int segmentBytes;
    final AtomicReference<DurableWriteGate.Mark> mark;

    Simulated(
        ObjectStore store,
        Supplier<LastSeenSegment> lastSeen,
        AtomicReference<DurableWriteGate.Mark> mark,
        int segmentBytes) {
      this.mark = mark;
      this.store = store;
      this.lastSeen = lastSeen;
      this.segmentBytes = segmentBytes;
    }
  }

  /**
   * The result of {@link #archiveAll}.
   *
   * @param machines the folder of the newest set of snapshots; empty without machine groups
   */
  record Archived(ArchiveCatalog catalog, Optional<String> machines) {}

  /** The rounds begin when the node is ready. */
  public ArchiveNode(
      ActorSystem<?> system,
      ArchiveSettings settings,
      EventGroups data,
      EventClient client,
      DurableWriteGate durableGate,
      CompletionStage<?> ready) {
    var simulated = system.settings().setup().get(Simulated.class);
    this.system = system;
    this.clock = SystemClock.of(system);
    this.startedNanos = clock.nanoTime();
    this.settings = settings;
    this.archive =
        simulated.map(it -> new Archive(it.store)).orElseGet(() -> Archive.at(settings.location()));
    this.threads =
        simulated.isPresent()
            ? RaftDispatchers.blocking(system)
            : new ArchiveThreads(system.name() + "-pekko-raft.archive");
    this.segments = runner("segments", 1);
    this.bases = runner("bases", MAX_BASE_BACKOFF);
    this.snapshots = runner("snapshots", MAX_MACHINE_BACKOFF);

    this.cluster = new RunningCluster(system, data, client, new Requests());
    var environment =
        new Archiver.Environment(
            ClusterClock.get(system),
            clock::nanoTime,
            () -> HexFormat.of().toHexDigits(UUID.randomUUID().getLeastSignificantBits()),
            simulated.map(it -> it.segmentBytes).orElse(SEGMENT_BYTES));
    this.archiver =
        new Archiver(
            archive,
            cluster,
            simulated.map(it -> it.lastSeen).orElse(() -> readLastSeen(data.placement())),
            settings.interval(),
            environment,
            segments.schedule(),
            segments.mailbox(),
            this::onNewGeneration);
    this.backgroundTasks =
        new BackgroundTasks(
            archive, cluster, archiver, settings, environment, bases.schedule(), throttle());
    this.machines =
        new MachineSnapshotTask(
            archive,
            archiver,
            data.machines(),
            settings,
            environment,
            snapshots.schedule(),
            threads,
            throttle());

    system.classicSystem().registerOnTermination((Runnable) this::endWork);
    ready.thenRun(this::startJobs);
    this.orderlyStop =
        new OrderlyStop(
            system,
            data,
            durableGate,
            new ArchivedStops(archive),
            archiver::hasSeenSegment,
            this::archiveAll,
            threads);
    orderlyStop.joinShutdown(ready.toCompletableFuture());
    if (Placement.hasDataDir(system)) {
      var started = ready.toCompletableFuture();
      // The first upload runs while the other nodes still form a quorum. The second has the writes
      // since then, and is only possible if this node needs no other.
      BooleanSupplier hasStarted = () -> started.isDone() && !started.isCompletedExceptionally();
      uploadAtStop(ShutdownPhases.of(system).transferLeadership(), hasStarted);
      uploadAtStop(
          CoordinatedShutdown.PhaseBeforeActorSystemTerminate(),
          () -> hasStarted.getAsBoolean() && cluster.isAlone());
    }
  }

  /**
   * Lets the termination wait for the archive's threads. Otherwise, a base backup could change
   * files that the next start, or whoever deletes the directory, takes for its own.
   */
  private void endWork() {
    terminated.countDown();

    if (threads instanceof ArchiveThreads own && !own.awaitIdle(TERMINATION_PATIENCE)) {
      LOG.info("This node terminates while its work on the archive still waits for a reply.");
    }
  }

  private Runner runner(String subject, int maxBackoff) {
    var schedule = new RetrySchedule(subject, settings.interval(), maxBackoff, clock::nanoTime);
    return new Runner(schedule, new OffloadedJob(threads));
  }

  private void startJobs() {
    CompletableFuture.allOf(
            segments.mailbox().start(system, "raft-archive-segments", archiver),
            bases.mailbox().start(system, "raft-archive-bases", backgroundTasks),
            snapshots.mailbox().start(system, "raft-archive-snapshots", machines))
        .thenRun(archive::close);
  }

  /** Steps only ask it for their pauses. The snapshots sleep in it. */
  private Throttle throttle() {
    var rate = system.settings().config().getBytes("pekko-raft.event-store.copy-rate");
    return new Throttle(rate, clock::nanoTime, this::sleep);
  }

  private void sleep(long nanos) {
    try {
      if (!terminated.await(nanos, TimeUnit.NANOSECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new CancellationException("The node has stopped.");
  }

  /** A node without a data directory keeps its record in memory. */
  private LastSeenSegment readLastSeen(Placement placement) {
    var location = archive.store().absoluteLocation();
    if (!Placement.hasDataDir(system)) {
      return new LastSeenSegment(
          location, new LastSeenSegment.Identity(List.of(""), ""), Optional.empty(), it -> {});
    }
    var name = system.settings().config().getString("pekko-raft.placement.node-name");
    var names =
        placement
            .node()
            .filter(node -> name.isEmpty())
            .map(node -> Stream.concat(Stream.of(node.address().hostPort()), hostName()).toList())
            .orElse(List.of(name));
    return LastSeenSegment.in(DataDirectory.of(system), location, names);
  }

  private static Stream<String> hostName() {
    try {
      return Stream.of(InetAddress.getLocalHost().getHostName());
    } catch (UnknownHostException e) {
      return Stream.empty();
    }
  }

  private final class Requests implements RunningCluster.Requests {
    @Override
    public Optional<ArchiveReport> report(RunningCluster.Kind request) {
      if (request != RunningCluster.Kind.REPORT && cluster.isArchiver()) {
        if (request == RunningCluster.Kind.OVERRIDE) {
          archiver.overrideOwnershipCheck();
        }
        archiver.hurry();
        hurryBasesUnlessFailing();
      }
      return archiver.report();
    }

    @Override
    public void onDamage(ArchiveDamage damage) {
      archiver.reportDamage(damage);
      bases.hurry();
    }

    @Override
    public CompletionStage<Boolean> requestBase() {
      return archiver.requestBase().whenComplete((done, failure) -> bases.hurry());
    }
  }

  private void onNewGeneration() {
    try {
      OperatorNotes.ofErasures(archive).addIfNone();
    } catch (BackupException e) {
      LOG.warn(
          "A planned failover rewrites the standby's files, until `pekko-raft ctl erase` has"
              + " written a note to the archive. {}",
          e.getMessage());
    }
    hurryBasesUnlessFailing();
    snapshots.hurry();
  }

  /** A failing base backup keeps its backoff, because each attempt pauses the writes. */
  private void hurryBasesUnlessFailing() {
    if (bases.failure().isEmpty()) {
      bases.hurry();
    }
  }

  // The orderly stop.

  public OrderlyStop orderlyStop() {
    return orderlyStop;
  }

  /**
   * Tells the standbys, through the archive, that the nodes have just erased their deleted data.
   */
  public CompletableFuture<Void> noteErasure() {
    if (archiver.isRefused()) {
      return CompletableFuture.failedFuture(
          archive.refused("is refused. See `pekko-raft ctl status`, and then repeat the erasure."));
    }
    return CompletableFuture.runAsync(() -> OperatorNotes.addErasure(archive), threads);
  }

  /**
   * Archives all events and all commands of machine groups that were acknowledged before this call.
   * It fails if this node is not the archiver, or if an upload fails.
   */
  CompletionStage<Archived> archiveAll() {
    return archiver
        .catchUp() // A new archiver has no generation for the snapshots yet.
        .thenApplyAsync(earlier -> machines.storeNow(), snapshots.mailbox())
        .thenCompose(stored -> stored)
        .thenCompose(set -> archiver.catchUp().thenApply(catalog -> new Archived(catalog, set)));
  }

  /** Lets a phase of the shutdown wait for the last writes, for at most 90 % of its timeout. */
  private void uploadAtStop(String phase, BooleanSupplier isPossible) {
    var shutdown = CoordinatedShutdown.get(system);
    var limit = Duration.ofNanos(shutdown.timeout(phase).toNanos() * 9 / 10);
    shutdown.addTask(
        phase,
        "pekko-raft-archive",
        () ->
            isPossible.getAsBoolean()
                ? uploadRest(phase, limit)
                : CompletableFuture.completedStage(Done.done()));
  }

  private CompletionStage<Done> uploadRest(String phase, Duration limit) {
    var upload = new LastUpload(archive, cluster, archiver, this::hurryBasesUnlessFailing);
    try {
      new OffloadedJob(threads).start(system, "raft-archive-" + phase, upload);
    } catch (IllegalStateException terminating) {
      // The actor system is ended without waiting for these phases, so the peers are gone too.
      return CompletableFuture.completedStage(Done.done());
    }
    return clock
        .orTimeout(upload.result(), limit)
        .exceptionally(timeout -> false)
        .thenApply(
            isComplete -> {
              if (!isComplete) {
                warnOfRest(phase);
              }
              return Done.done();
            });
  }

  private void warnOfRest(String phase) {
    LOG.warn(
        "This node stops, although the archive may lack its last writes, so keep its data"
            + " directory. {}",
        problem()
            .orElse(
                "The next start uploads them. To give a stop more time, raise"
                    + " pekko.coordinated-shutdown.phases."
                    + phase
                    + ".timeout."));
  }

  // The status, and the operator's commands.

  private Optional<String> problem() {
    return segments
        .failure()
        .or(bases::failure)
        .or(snapshots::failure)
        .map(ExceptionCauses::reasonOf);
  }

  /** Whether the rounds have failed for longer than an election explains. */
  public boolean isFailing() {
    return segments.failure().isPresent()
        && archiver.timeSinceProgress().compareTo(FAILING_AFTER) > 0;
  }

  public ArchiveStatus status() {
    return ArchiveHealth.of(
        archive.store().toString(),
        archiver,
        problem(),
        settings,
        new ArchiveHealth.Times(
            Instant.ofEpochMilli(ClusterClock.get(system).baselineMicros() / 1000),
            Duration.ofNanos(clock.nanoTime() - startedNanos)));
  }

  /** The refusal of a command on a node whose archive is off. */
  public static BackupException isOff(ActorSystem<?> system) {
    return new BackupException(
        BackupException.Reason.REFUSED,
        IncludedConfigs.isWithoutJournal(system.settings().config())
            ? "The archive needs the journal. " + IncludedConfigs.NO_JOURNAL
            : "This node has no archive. Set pekko-raft.archive.location.");
  }

  /**
   * Serves {@code ctl claim-archive}: overrides the {@link OwnershipCheck}, and completes when the
   * archive has advanced. Fails with a {@link BackupException} if the location was not refused, or
   * still is after 15 s.
   */
  public CompletionStage<ArchiveStatus> claim() {
    if (!archiver.isRefused()) {
      return CompletableFuture.failedStage(
          archive.refused("needs no override. " + problem().orElse("Nothing was changed.")));
    }
    return overrideUntil(clock.nanoTime() + CLAIM_TIMEOUT.toNanos());
  }

  /** Repeats the override, because another node may become the archiver meanwhile. */
  private CompletionStage<ArchiveStatus> overrideUntil(long deadline) {
    if (!archiver.isRefused()) {
      return CompletableFuture.completedStage(status());
    } else if (clock.nanoTime() - deadline >= 0) {
      return CompletableFuture.failedStage(
          new BackupException(
              BackupException.Reason.REFUSED, problem().orElse("The archive has not advanced.")));
    }
    cluster.broadcastOverride();
    archiver.hurry();
    return clock
        .orTimeout(new CompletableFuture<>(), CLAIM_INTERVAL)
        .handleAsync((never, timeout) -> overrideUntil(deadline), RaftDispatchers.clients(system))
        .thenCompose(result -> result);
  }

  /**
   * Completes when the archive has recorded the request, or fails with a {@link BackupException}.
   */
  public CompletionStage<ArchiveStatus> requestBase() {
    AUDIT.info("Request for a base backup of the archive.");
    return cluster
        .requestBase()
        .thenApplyAsync(
            isRecorded -> {
              if (!isRecorded) {
                throw new BackupException(
                    BackupException.Reason.FAILED,
                    "The archive has not confirmed the request for a base backup. "
                        + problem().orElse("Try again in a few seconds."));
              }
              return status();
            },
            RaftDispatchers.clients(system));
  }

  /** The times that can be restored. Only catalogs are read, and none of the application's data. */
  public CompletionStage<List<RestorableRange>> ranges() {
    return CompletableFuture.supplyAsync(() -> archive.planner().ranges(), threads);
  }

  /** Tells the command line where it can read the archive of this node. */
  public ArchiveAddress address() {
    return new ArchiveAddress(
        archive.store() instanceof DirectoryStore
            ? archive.store().absoluteLocation()
            : settings.location(),
        archiver.status().confirmed().map(ArchiveCatalog::clusterId));
  }

  /** Passes damage that a command has found to the archiver, which checks the object itself. */
  public CompletionStage<?> reportDamage(ArchiveDamage damage) {
    return cluster.broadcastDamage(damage);
  }
}
