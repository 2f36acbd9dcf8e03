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
import io.pekkoraft.internal.core.group.PeerRegistry;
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
 * Runs the archive (the continuous backup for point-in-time recovery) on one node. This class
 * starts three background jobs:
 *
 * <ul>
 *   <li>The {@link Archiver} uploads new writes as a segment in each of its periodic
 *       <em>rounds</em>.
 *   <li>The {@link BackgroundTasks} take base backups (full backups), verify the archive, and
 *       delete expired data.
 *   <li>The {@link MachineSnapshotTask} uploads snapshots of the machine groups, which are the Raft
 *       groups that {@code ClusterRaft} runs.
 * </ul>
 *
 * Every node on which the archive is enabled runs these jobs, but only the node that leads the
 * first Raft group of the event store uploads data. In lowercase, <em>the archiver</em> means that
 * node. The application's writes never wait for an upload, but the start of a base backup pauses
 * them briefly.
 *
 * <p>The {@link OwnershipCheck} forbids the cluster to write to the archive location if the
 * location does not seem to hold this cluster's archive, for example because it was emptied or
 * another cluster is writing to it.
 *
 * <p>This class also serves the operator's archive commands, and uploads the last writes during a
 * coordinated shutdown. It is thread-safe, and its public methods do not block.
 */
public final class ArchiveNode {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveNode.class);
  private static final Logger AUDIT = LoggerFactory.getLogger("io.pekkoraft.audit");

  /**
   * The maximum time for which the termination of the actor system waits for the archive's threads.
   * A limit is needed because a request to the archive location may hang. The value is below the 10
   * seconds that Pekko allows for the termination.
   */
  private static final Duration TERMINATION_PATIENCE = Duration.ofSeconds(5);

  private static final int SEGMENT_BYTES = 8 << 20;

  /**
   * The maximum backoff of the background tasks after repeated failures, as a multiple of {@code
   * archive.interval}.
   */
  private static final int MAX_BASE_BACKOFF = 64;

  /**
   * The maximum backoff of the {@link MachineSnapshotTask} after repeated failures, as a multiple
   * of {@code archive.interval}.
   */
  private static final int MAX_MACHINE_BACKOFF = 8;

  /**
   * The maximum time for which {@link #claim} retries. The value is below the default request
   * timeout of Pekko HTTP, so that the operator receives the result.
   */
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

  /**
   * The handle of one of the archive's background jobs.
   *
   * @param schedule determines when the job runs next, and records its last failure
   * @param mailbox runs the job, and executes requests from other threads between the job's steps
   */
  private record Runner(RetrySchedule schedule, OffloadedJob mailbox) {
    void hurry() {
      mailbox.execute(schedule::hurry);
    }

    Optional<Throwable> failure() {
      return schedule.failure();
    }
  }

  /**
   * An actor system setup for a node in a simulation test. It supplies the object store, a small
   * segment size, and replacements for two records that a real node keeps on its disk. One is the
   * node's {@link LastSeenSegment}. The other is its {@link DurableWriteGate.Mark}, which records
   * whether the node must reject writes, for example because a standby (a copy of the data that
   * follows the archive) may replace this cluster.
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
   * @param catalog the archive's table of contents, as stored in one of the segments. That segment
   *     ends after all writes that were acknowledged before {@code archiveAll} was called
   * @param machines the folder of the newest set of machine group snapshots, or empty if no set was
   *     needed because there are no machine groups
   */
  record Archived(ArchiveCatalog catalog, Optional<String> machines) {}

  /** Sets up the archive on this node. The background jobs start when {@code ready} completes. */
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
    this.bases = runner("base backups", MAX_BASE_BACKOFF);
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
            this::onNewGeneration,
            new ForeignArchiveGuard(
                durableGate.foreignArchive(), refusal -> orderlyStop().setForeignArchive(refusal)));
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
    this.orderlyStop =
        new OrderlyStop(
            system,
            data,
            durableGate,
            new ArchivedStops(archive),
            archiver::hasSeenSegment,
            this::archiveAll,
            threads);
    ready.thenRun(this::startJobs);
    orderlyStop.joinShutdown(ready.toCompletableFuture());
    if (Placement.hasDataDir(system)) {
      var started = ready.toCompletableFuture();
      // Upload the last writes twice during a shutdown. The first upload runs while the nodes still
      // form a quorum. The second upload covers the writes since the first, and is possible only if
      // this node is the only peer of every Raft group of the event store, and so needs no other
      // node for a quorum.
      BooleanSupplier hasStarted = () -> started.isDone() && !started.isCompletedExceptionally();
      uploadAtStop(ShutdownPhases.of(system).transferLeadership(), hasStarted);
      uploadAtStop(
          CoordinatedShutdown.PhaseBeforeActorSystemTerminate(),
          () -> hasStarted.getAsBoolean() && cluster.isAlone());
    }
  }

  /**
   * Cancels the work that sleeps in a throttle, and waits a limited time for the archive's threads
   * while the actor system terminates. Without this wait, a base backup that is still running could
   * change files while the node's next start is using them, or while their directory is being
   * deleted.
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

  /**
   * Creates a limit on the copy rate. The background tasks only ask the throttle how long to pause
   * before their next step, whereas the upload of machine group snapshots sleeps inside the
   * throttle.
   */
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

  /**
   * Reads this node's record of the last archive segment that it has seen. A node without a data
   * directory (the directory in which a node stores its data) keeps the record in memory only.
   */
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
          "The record of erasures could not be written to the archive. Until `pekko-raft ctl erase`"
              + " has written it, a planned failover has to rewrite the standby's files. {}",
          e.getMessage());
    }
    checkNewLocation();
    hurryBasesUnlessFailing();
    snapshots.hurry();
  }

  /** Tells the operator early that a standby would be refused. The archive itself still works. */
  private void checkNewLocation() {
    try {
      if (!archive.hasBegun(2) && !archive.store().honorsConditionalWrites("")) {
        LOG.warn(
            "The archive in [{}] can't have a standby, because that location {}",
            archive.store(),
            ObjectStore.NO_CONDITIONAL_WRITES);
      }
    } catch (BackupException e) {
      LOG.debug("The check of conditional writes has failed. A standby repeats it.", e);
    }
  }

  /**
   * Makes the background tasks run as soon as possible, unless their last run failed. A failing
   * base backup must keep its backoff, because each attempt briefly pauses the application's
   * writes.
   */
  private void hurryBasesUnlessFailing() {
    if (bases.failure().isEmpty()) {
      bases.hurry();
    }
  }

  // The following methods serve ctl close and ctl open, which close the cluster for writes and open
  // it again, and ctl erase, which physically removes deleted data from the nodes' files. They also
  // upload the last writes during a shutdown.

  public OrderlyStop orderlyStop() {
    return orderlyStop;
  }

  /**
   * Writes a note to the archive that the nodes have just physically removed deleted data from
   * their files ({@code ctl erase}). A standby (a copy of the data that follows the archive) reads
   * the note, so that it can remove that data from its own files too. The future fails if this node
   * knows that the {@link OwnershipCheck} has forbidden the cluster to write to the archive
   * location.
   *
   * @param record the record from which a restore repeats the erasure, or empty if no node has
   *     completed the erasure
   */
  public CompletableFuture<Void> noteErasure(Optional<ErasureRecord> record) {
    if (archiver.isRefused()) {
      return CompletableFuture.failedFuture(
          archive.refused(
              "has no record of this erasure, because the cluster refuses to write to that"
                  + " location. Correct the problem that `pekko-raft ctl status` shows, and then"
                  + " repeat the erasure."));
    }
    var reports = cluster.reports(/* isUrgent= */ false);
    return reports.thenAcceptAsync(
        others -> {
          var all = Stream.concat(others.stream(), archiver.report().stream()).toList();
          OperatorNotes.addErasure(archive, OperatorNotes.newestConfirmed(archive, all));
          record.ifPresent(new ErasureRecords(archive)::add);
          // The promotion by a tool of version 0.4.0 does not close the records.
          if (PeerRegistry.get(system).gate().refusal().isPresent()) {
            throw archive.refused(
                "may have a promoted standby that still has the data, because this cluster is"
                    + " closed. Run `pekko-raft ctl erase` on the promoted cluster, or after"
                    + " `pekko-raft ctl open`.");
          }
        },
        threads);
  }

  /**
   * Archives all events, and the effects of all commands to machine groups, that were acknowledged
   * before this call. Events can be skipped if the archive is new or has a gap; see {@link
   * Archiver#catchUp}. The stage fails if this node is not the archiver, or if an upload fails.
   */
  CompletionStage<Archived> archiveAll() {
    return archiver
        // Run a round first. Snapshots are stored in the folder of the current ArchiveGeneration (a
        // period in which one node is the archiver), and a node that has just become the archiver
        // has no such folder until a round has started a generation.
        .catchUp()
        .thenApplyAsync(earlier -> machines.storeNow(), snapshots.mailbox())
        .thenCompose(stored -> stored)
        .thenCompose(set -> archiver.catchUp().thenApply(catalog -> new Archived(catalog, set)));
  }

  /**
   * Adds a task to the given phase of the coordinated shutdown. If an upload is possible, the task
   * waits for the last writes to be archived, but for at most 90% of the phase's timeout.
   */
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
      // Skip the upload. The actor system is terminating without waiting for the shutdown phases,
      // so this node's Raft peers are stopping or have already stopped.
      return CompletableFuture.completedStage(Done.done());
    }
    return clock
        .orTimeout(upload.result(), limit)
        .exceptionally(timeout -> false)
        .thenApply(isComplete -> {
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
                "The remaining writes are uploaded after the next start. To allow more time for the"
                    + " upload during a shutdown, raise pekko.coordinated-shutdown.phases."
                    + phase
                    + ".timeout."));
  }

  // The following methods report the status and serve the operator's commands.

  private Optional<String> problem() {
    return segments
        .failure()
        .or(bases::failure)
        .or(snapshots::failure)
        .map(ExceptionCauses::reasonOf);
  }

  public ArchiveStatus status() {
    return ArchiveHealth.of(
        archive.store().toString(),
        archiver,
        cluster,
        problem(),
        settings,
        new ArchiveHealth.Times(
            Instant.ofEpochMilli(ClusterClock.get(system).baselineMicros() / 1000),
            Duration.ofNanos(clock.nanoTime() - startedNanos)));
  }

  /**
   * Rejects the recovery of a lost quorum while this node has the archive location that it has used
   * before. A recovered group has a new id, so the {@link ForeignArchiveGuard} would stop the
   * cluster's writes before the recovery has paused the projections.
   */
  public void requireUnusedLocation() {
    if (archiver.hasSeenSegment()) {
      throw new IllegalArgumentException(
          "A recovered cluster can't continue the archive in ["
              + archive.store()
              + "], and would not be backed up. Nothing was changed. Restart the remaining nodes"
              + " with pekko-raft.archive.location = \"NEW-LOCATION\", and run `pekko-raft"
              + " recover` again.");
    }
  }

  /**
   * Returns the exception with which a node rejects an archive command if the archive is disabled.
   */
  public static BackupException isOff(ActorSystem<?> system) {
    return new BackupException(
        BackupException.Reason.REFUSED,
        IncludedConfigs.isWithoutJournal(system.settings().config())
            ? "The archive needs the journal. " + IncludedConfigs.NO_JOURNAL
            : "This node has no archive. Set pekko-raft.archive.location.");
  }

  /**
   * Serves {@code ctl claim-archive}, which overrides the {@link OwnershipCheck} after that check
   * has forbidden the cluster to write to the archive location. The stage completes when the
   * archive has advanced again. It fails with a {@link BackupException} if writing was not
   * forbidden in the first place, or is still forbidden after 15 seconds.
   */
  public CompletionStage<ArchiveStatus> claim() {
    if (!archiver.isRefused()) {
      return CompletableFuture.failedStage(
          archive.refused(
              "does not need to be claimed. " + problem().orElse("Nothing was changed.")));
    }
    return overrideUntil(clock.nanoTime() + CLAIM_TIMEOUT.toNanos());
  }

  /**
   * Sends the override to the nodes repeatedly, until this node sees that the archive has advanced
   * or the deadline passes. The override is repeated because another node may become the archiver
   * in the meantime.
   */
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
   * Requests a new base backup. The stage completes when the request has been recorded in the
   * archive's catalog, without waiting for the backup itself. It fails with a {@link
   * BackupException} if the request could not be recorded.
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

  /** Reads the archive, and returns the time ranges that can be restored from it. */
  public CompletionStage<List<RestorableRange>> ranges() {
    return CompletableFuture.supplyAsync(() -> archive.planner().ranges(), threads);
  }

  /** Returns the address at which the command-line tool can read this node's archive. */
  public ArchiveAddress address() {
    return new ArchiveAddress(
        archive.store() instanceof DirectoryStore
            ? archive.store().absoluteLocation()
            : settings.location(),
        archiver.status().confirmed().map(ArchiveCatalog::clusterId));
  }

  /**
   * Forwards a report of a corrupt or missing object from an operator's command to the archiver,
   * which then checks the object itself.
   */
  public CompletionStage<?> reportDamage(ArchiveDamage damage) {
    return cluster.broadcastDamage(damage);
  }
}
