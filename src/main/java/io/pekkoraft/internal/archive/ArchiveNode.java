package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.backup.ConsistentCut;
import io.pekkoraft.internal.backup.EventGroups;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.ShutdownPhases;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.common.util.SystemClock;
import io.pekkoraft.internal.common.util.Throttle;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.placement.Placement;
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
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the archive to a running node. It starts three threads: for {@link Archiver#round}, the
 * {@link BackgroundTasks} and the {@link MachineSnapshotTask}. No write of the application ever
 * waits for them. It also serves the operator's commands, and uploads the last writes during a
 * coordinated shutdown. Thread-safe.
 */
public final class ArchiveNode implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveNode.class);
  private static final Logger AUDIT = LoggerFactory.getLogger("io.pekkoraft.audit");
  private static final Duration FAILING_AFTER = Duration.ofSeconds(30);
  private static final ExtensionKey<ArchiveNode> ID = new ExtensionKey<>(ArchiveNode::new);
  private static final int SEGMENT_BYTES = 8 << 20;

  /** After repeated failures, the background tasks wait for at most this many intervals. */
  private static final int MAX_BASE_BACKOFF = 64;

  /** The same for the snapshots of the machine groups. */
  private static final int MAX_MACHINE_BACKOFF = 8;

  /** The drill's {@link ChangedKeys} may take the size of the heap divided by this. */
  private static final int DRILL_HEAP_SHARE = 32;

  /** Below the request timeout of Pekko HTTP. */
  private static final Duration CLAIM_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration STOP_POLL = Duration.ofMillis(50);

  private final ActorSystem<?> system;
  private final long startedNanos = System.nanoTime();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Loop segments = new Loop("segments");
  private final Loop bases = new Loop("bases");
  private final Loop machines = new Loop("snapshots");

  /** Empty if the archive is off. Set once, by {@link #start}. */
  private volatile Optional<Running> running = Optional.empty();

  /** Empty until the node is ready, and has read its {@link LastSeenSegment}. Set once. */
  private volatile Optional<Archiver> archiver = Optional.empty();

  private record Running(
      ArchiveSettings settings, Archive archive, RunningCluster cluster, ArchiveReads reads) {}

  private ArchiveNode(ActorSystem<?> system) {
    this.system = system;
  }

  public static ArchiveNode get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Call it once, if the archive is on. The rounds begin when the node is ready. */
  public void start(
      ArchiveSettings settings, EventGroups data, EventClient client, CompletionStage<?> ready) {
    var archive = Archive.at(settings.location());
    var cluster =
        new RunningCluster(system, data, client, this::report, this::onDamage, this::onBaseRequest);
    var reads =
        new ArchiveReads(
            archive, client, cluster::broadcastDamage, RaftDispatchers.clients(system));
    var own = new Running(settings, archive, cluster, reads);
    running = Optional.of(own);
    system.classicSystem().registerOnTermination((Runnable) this::stop);
    ready.thenRun(() -> segments.start(() -> rounds(own, data), settings.interval(), 1));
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

  private void stop() {
    stopped.countDown();
    hurry();
    machines.wakeUp();
    CompletableFuture.allOf(segments.ended, bases.ended, machines.ended)
        .thenRun(running.orElseThrow().archive()::close);
  }

  /** Runs rounds until the archive has caught up. */
  private void rounds(Running own, EventGroups data) {
    var current = archiver.orElseGet(() -> open(own, data));
    var wasArchiver = current.catalogIfWriting().isPresent();
    while (current.round() && stopped.getCount() > 0) {
      segments.problem = Optional.empty();
    }
    if (!wasArchiver && current.catalogIfWriting().isPresent()) {
      bases.wakeUp();
    }
  }

  private Archiver open(Running own, EventGroups data) {
    var environment =
        new Archiver.Environment(
            ClusterClock.get(system),
            System::nanoTime,
            () -> HexFormat.of().toHexDigits(UUID.randomUUID().getLeastSignificantBits()),
            SEGMENT_BYTES);
    var interval = own.settings().interval();
    var opened =
        new Archiver(own.archive(), own.cluster(), readLastSeen(own, data), interval, environment);

    var drillKeys = Runtime.getRuntime().maxMemory() / DRILL_HEAP_SHARE / ChangedKeys.BYTES_PER_KEY;
    var backgroundTasks =
        new BackgroundTasks(
            own.archive(),
            own.cluster(),
            opened,
            own.settings(),
            environment,
            throttle(),
            () -> Stages.await(ConsistentCut.take(data, SystemClock.of(system))),
            (int) Long.highestOneBit(Math.min(drillKeys, 1 << 24)));
    archiver = Optional.of(opened);
    bases.start(backgroundTasks::run, interval, MAX_BASE_BACKOFF);
    var machineTask =
        new MachineSnapshotTask(
            own.archive(),
            opened,
            data.machines(),
            own.settings().machineInterval(),
            environment,
            throttle());
    machines.start(machineTask::runIfDue, interval, MAX_MACHINE_BACKOFF);
    return opened;
  }

  private Throttle throttle() {
    return new Throttle(
        system.settings().config().getBytes("pekko-raft.event-store.copy-rate"),
        System::nanoTime,
        this::pause);
  }

  /** A node without a data directory keeps its record in memory. */
  private LastSeenSegment readLastSeen(Running own, EventGroups data) {
    var location = own.archive().store().absoluteLocation();
    if (!Placement.hasDataDir(system)) {
      return new LastSeenSegment(
          location, new LastSeenSegment.Identity(List.of(""), ""), Optional.empty(), it -> {});
    }
    var name = system.settings().config().getString("pekko-raft.event-store.node-name");
    var names =
        data.placement()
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

  /** Answers another node's request for a report, and does what else that request asks for. */
  private Optional<ArchiveReport> report(RunningCluster.Kind request) {
    if (request != RunningCluster.Kind.REPORT && running.orElseThrow().cluster().isArchiver()) {
      if (request == RunningCluster.Kind.OVERRIDE) {
        archiver.filter(Archiver::isRefused).ifPresent(Archiver::overrideOwnershipCheck);
      }
      hurry();
    }
    return archiver.map(Archiver::report);
  }

  private void onDamage(Damage damage) {
    archiver.ifPresent(it -> it.reportDamage(damage));
    bases.wakeUp();
  }

  private boolean onBaseRequest() {
    var isRecorded = archiver.map(Archiver::requestBase).orElse(false);
    bases.wakeUp();
    return isRecorded;
  }

  /** Starts the next round now, instead of at the end of the interval. */
  private void hurry() {
    archiver.ifPresent(Archiver::hurry);
    segments.wakeUp();
    // A failing base backup keeps its backoff, because each attempt pauses the writes.
    if (stopped.getCount() == 0 || bases.problem.isEmpty()) {
      bases.wakeUp();
    }
  }

  // The orderly stop.

  /** Lets a phase of the shutdown wait for the last writes, for at most 90 % of its timeout. */
  private void uploadAtStop(String phase, BooleanSupplier isPossible) {
    var shutdown = CoordinatedShutdown.get(system);
    var limit = shutdown.timeout(phase).toNanos() * 9 / 10;
    shutdown.addTask(
        phase,
        "pekko-raft-archive",
        () -> {
          var deadline = System.nanoTime() + limit;
          return CompletableFuture.supplyAsync(
                  () -> !isPossible.getAsBoolean() || uploadRest(deadline),
                  RaftDispatchers.clients(system))
              .completeOnTimeout(false, limit, TimeUnit.NANOSECONDS) // A request may hang.
              .exceptionally(failure -> false)
              .thenApply(
                  isComplete -> {
                    if (!isComplete) {
                      warnOfRest(phase);
                    }
                    return Done.done();
                  });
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

  /**
   * Asks for rounds until the archive has all writes that this node has applied. Returns false if
   * the deadline comes first, or the location is refused.
   */
  private boolean uploadRest(long deadline) {
    var cluster = running.orElseThrow().cluster();
    var applied = cluster.ownPositions();
    cluster.beginStopping();
    while (archiver.filter(Archiver::isRefused).isEmpty() && System.nanoTime() - deadline < 0) {
      // The archiver may have stopped before it has told this node of its last segment.
      if (hasAllWrites(archiver.flatMap(it -> it.status().confirmed()), applied)
          || !cluster.isArchiver()
              && hasAllWrites(archiver.flatMap(Archiver::newestStoredCatalog), applied)) {
        return true;
      }
      hurry();
      pause(STOP_POLL.toNanos());
    }
    return false;
  }

  /**
   * Whether a restore from a catalog has all applied writes. It may lack batches that hold only the
   * writer's bookkeeping, because the rounds themselves cause such batches.
   */
  private boolean hasAllWrites(Optional<Catalog> end, List<BatchPosition> applied) {
    return end.filter(catalog -> catalog.currentChain().isPresent())
        .filter(catalog -> running.orElseThrow().cluster().hasNoWrites(catalog, applied))
        .isPresent();
  }

  /** Repeats a task on a thread of its own, with an exponential backoff after failures. */
  private final class Loop {
    final String name;
    final Semaphore wakeUps = new Semaphore(0);
    volatile CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);

    /** Why the last run has failed; empty after a success. */
    volatile Optional<String> problem = Optional.empty();

    Loop(String name) {
      this.name = name;
    }

    void start(Runnable task, Duration interval, int maxBackoff) {
      ended =
          CompletableFuture.runAsync(
              () -> repeat(task, interval, maxBackoff),
              body -> {
                var thread = new Thread(body, system.name() + "-pekko-raft.archive-" + name);
                thread.setDaemon(true);
                thread.start();
              });
    }

    void wakeUp() {
      wakeUps.release();
    }

    private void repeat(Runnable task, Duration interval, int maxBackoff) {
      var intervals = 1;
      try {
        while (stopped.getCount() > 0) {
          var began = System.nanoTime();
          intervals = succeeds(task) ? 1 : Math.min(2 * intervals, maxBackoff);
          var rest = began + intervals * interval.toNanos() - System.nanoTime();
          wakeUps.tryAcquire(rest, TimeUnit.NANOSECONDS);
          wakeUps.drainPermits();
        }
      } catch (InterruptedException e) {
        stopped.countDown();
      }
    }

    private boolean succeeds(Runnable task) {
      try {
        task.run();
        if (problem.isPresent()) {
          LOG.info("The archive's {} continue.", name);
        }
        problem = Optional.empty();
        return true;
      } catch (RuntimeException | LinkageError | OutOfMemoryError e) {
        var reason = Causes.reasonOf(e);
        var isNews =
            problem.isEmpty() || Archive.isRefusal(e) && !problem.equals(Optional.of(reason));
        if (isNews && stopped.getCount() > 0) {
          LOG.warn("The archive's {} are delayed; writes are not affected. {}", name, reason);
        }
        problem = Optional.of(reason);
        return false;
      }
    }
  }

  private void pause(long nanos) {
    try {
      if (stopped.await(nanos, TimeUnit.NANOSECONDS)) {
        throw new CancellationException("The node has stopped.");
      }
    } catch (InterruptedException e) {
      stopped.countDown();
    }
  }

  private Optional<String> problem() {
    return segments.problem.or(() -> bases.problem).or(() -> machines.problem);
  }

  /** Whether the rounds have failed for longer than an election explains. Does not block. */
  public boolean isFailing() {
    return segments.problem.isPresent()
        && archiver.map(it -> it.timeSinceProgress().compareTo(FAILING_AFTER) > 0).orElse(true);
  }

  /** Empty if the archive is off. Does not block. */
  public Optional<ArchiveStatus> status() {
    var uptime = Duration.ofNanos(System.nanoTime() - startedNanos);
    return running.map(
        it ->
            ArchiveHealth.of(
                it.archive().store().toString(),
                archiver,
                problem(),
                it.settings(),
                new ArchiveHealth.Times(
                    Instant.ofEpochMilli(ClusterClock.get(system).baselineMicros() / 1000),
                    uptime)));
  }

  /**
   * Serves {@code ctl claim-archive}: overrides the {@link OwnershipCheck}, and completes when the
   * archive has advanced. Fails with a {@link BackupException} if the location was not refused, or
   * still is after 15 s.
   */
  public CompletionStage<ArchiveStatus> claim() {
    return CompletableFuture.supplyAsync(this::claimAndWait, RaftDispatchers.clients(system));
  }

  /**
   * Completes when the archive has recorded the request, or fails with a {@link BackupException}.
   */
  public CompletionStage<ArchiveStatus> requestBase() {
    AUDIT.info("Request for a base backup of the archive.");
    var executor = RaftDispatchers.clients(system);
    return CompletableFuture.supplyAsync(this::requireRunning, executor)
        .thenCompose(own -> own.cluster().requestBase())
        .thenApplyAsync(
            isRecorded -> {
              if (!isRecorded) {
                throw new BackupException(
                    BackupException.Reason.FAILED,
                    "The archive has not confirmed the request for a base backup. "
                        + problem().orElse("Try again in a few seconds."));
              }
              return status().orElseThrow();
            },
            executor);
  }

  private Running requireRunning() {
    return running.orElseThrow(
        () ->
            new BackupException(
                BackupException.Reason.REFUSED,
                "This node has no archive. Set pekko-raft.archive.location."));
  }

  private ArchiveStatus claimAndWait() {
    var own = requireRunning();
    var current =
        archiver
            .filter(Archiver::isRefused)
            .orElseThrow(
                () ->
                    own.archive()
                        .refused("needs no override. " + problem().orElse("Nothing was changed.")));
    var deadline = System.nanoTime() + CLAIM_TIMEOUT.toNanos();
    while (current.isRefused() && System.nanoTime() - deadline < 0) {
      report(RunningCluster.Kind.OVERRIDE);
      own.cluster().broadcastOverride();
      hurry();
      pause(5 * STOP_POLL.toNanos());
    }
    if (current.isRefused()) {
      throw new BackupException(
          BackupException.Reason.REFUSED, problem().orElse("The archive has not advanced."));
    }
    return status().orElseThrow();
  }

  /** Empty if the archive is off. */
  public Optional<ArchiveReads> reads() {
    return running.map(Running::reads);
  }
}
