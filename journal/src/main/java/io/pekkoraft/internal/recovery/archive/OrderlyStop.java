package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.settings.ShutdownPhases;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.group.WriteGate;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import io.pekkoraft.internal.recovery.backup.EventGroups;
import io.pekkoraft.internal.store.writer.EventWriters;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates the upload of the last writes to the backup archive when a cluster is stopped on
 * purpose. Each node with an archive has one instance, which handles two cases:
 *
 * <ul>
 *   <li>For {@code ctl close}, it starts a {@link StopAttempt}, which closes the cluster for writes
 *       so that a standby (a copy of the data that follows the archive) can take over without
 *       losing data. {@code ctl open} reverses this.
 *   <li>During a coordinated shutdown, it normally starts a {@link ShutdownUpload}. If the whole
 *       cluster is shutting down, that job keeps the nodes running for the last upload.
 * </ul>
 *
 * This class also sends the requests of these jobs to the nodes, and answers such requests on this
 * node. It is thread-safe.
 */
public final class OrderlyStop {
  public static final String FORCED_OPEN_WARNING =
      "Opening by force abandons any promotion of a standby, but can't stop the promoted cluster."
          + " If that cluster runs or is started, it keeps accepting writes, so two clusters accept"
          + " writes. Stop the promoted cluster's nodes, and empty their directories. A later"
          + " failover needs a new standby. This cluster's fencing tokens are lower than those of"
          + " the promoted one, so reset the highest token in any resource that the promoted"
          + " cluster has used.";

  private static final Logger LOG = LoggerFactory.getLogger(OrderlyStop.class);
  private static final Logger AUDIT = LoggerFactory.getLogger("io.pekkoraft.audit");

  /**
   * How long a node that shuts down waits for its cluster singletons to stop. It waits because the
   * singletons may still write. After this time, the node takes part in the last upload anyway. The
   * limit is needed because a Pekko singleton may wait for the removal of another member, while
   * that member waits for this node in its own {@link ShutdownUpload}.
   */
  private static final Duration HANDOVER_PATIENCE = Duration.ofSeconds(2);

  private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long to wait for the archiver (the node that writes the archive) to upload all remaining
   * data. That data includes snapshots of the machine groups, which are the Raft groups that {@code
   * ClusterRaft} runs. The timeout is long because these snapshots may be large.
   */
  private static final Duration ARCHIVE_TIMEOUT = Duration.ofMinutes(10);

  private final ActorSystem<?> system;
  private final Placement placement;
  private final EventWriters writers;
  private final WriteGate gate;
  private final ArchivedStops stops;
  private final Supplier<CompletionStage<ArchiveNode.Archived>> archiveAll;
  private final Executor threads;
  private final DurableWriteGate durableGate;
  private final BooleanSupplier hasUsedArchive;
  private final OffloadedJob gateJob;
  private final Nodes nodes;

  private volatile ClosingNodes.Progress progress = ClosingNodes.Progress.RUNNING;

  /** Completes when this node's coordinated shutdown no longer has to wait for the last upload. */
  private final CompletableFuture<Done> released = new CompletableFuture<>();

  /** The result of the last {@code ctl close} attempt that an operator has started on this node. */
  private final AtomicReference<CompletableFuture<Done>> closing =
      new AtomicReference<>(CompletableFuture.completedFuture(Done.done()));

  /**
   * Creates the instance, and starts the job that periodically checks the archive to decide whether
   * this node may accept writes.
   *
   * @param hasUsedArchive returns true if this node has a record of reading a segment (an uploaded
   *     object with writes) from the configured archive location; see {@link
   *     DurableWriteGate#check}
   * @param archiveAll uploads all data that has been acknowledged so far to the archive. This
   *     covers both the event store (the replicated journal) and the state machines that {@code
   *     ClusterRaft} runs; see {@link ArchiveNode#archiveAll}
   * @param threads the executor for work that accesses the archive, which may block
   */
  OrderlyStop(
      ActorSystem<?> system,
      EventGroups data,
      DurableWriteGate durableGate,
      ArchivedStops stops,
      BooleanSupplier hasUsedArchive,
      Supplier<CompletionStage<ArchiveNode.Archived>> archiveAll,
      Executor threads) {
    this.system = system;
    this.placement = data.placement();
    this.writers = data.writers();
    this.gate = PeerRegistry.get(system).gate();
    this.stops = stops;
    this.archiveAll = archiveAll;
    this.threads = threads;
    this.durableGate = durableGate;
    this.hasUsedArchive = hasUsedArchive;
    this.gateJob = new OffloadedJob(threads);
    this.nodes = new Nodes();
    gateJob.start(system, "raft-write-gate", this::checkGate);
  }

  private BackgroundJob.Next checkGate() {
    return durableGate.check(stops, hasUsedArchive);
  }

  void setForeignArchive(Optional<String> refusal) {
    gateJob.execute(() -> durableGate.setForeignArchive(refusal));
  }

  // The commands ctl close and ctl open.

  /**
   * Implements {@code ctl close}, which closes the cluster for writes. The result completes when
   * the archive has a {@link FinalSegment} (the point up to which it contains every acknowledged
   * write), or fails with a {@link BackupException}. If an attempt is already running on this node,
   * the call returns the result of that attempt.
   */
  public CompletionStage<Done> close() {
    var result = new CompletableFuture<Done>();
    var current = closing.updateAndGet(last -> last.isDone() ? result : last);
    if (current == result) {
      AUDIT.info("Request to close the cluster for writes.");
      startAttempt().whenCompleteAsync(LocalAsk.completing(result), threads);
    }
    return current.minimalCompletionStage();
  }

  /**
   * Implements {@code ctl open}, which reopens a closed cluster for writes. The result completes
   * when all nodes that respond accept writes, or fails with a {@link BackupException}.
   *
   * @param isForced whether to reopen the cluster even if a standby has been promoted, that is,
   *     turned into a new cluster. Reopening invalidates the archive's record of that promotion,
   *     but does not stop the new cluster
   */
  public CompletionStage<Done> open(boolean isForced) {
    AUDIT.info("Request to open the cluster for writes{}.", isForced ? " by force" : "");
    return CompletableFuture.supplyAsync(hasUsedArchive::getAsBoolean, threads)
        .thenCompose(
            hasUsed -> hasUsed ? CompletableFuture.completedFuture(true) : isAnyNodeClosed())
        .thenAcceptAsync(
            isOwnArchive -> {
              if (!isOwnArchive) {
                requireNoOtherClusterClosed();
              }
              var foreign = durableGate.foreignArchive();
              if (foreign.isPresent()) {
                throw new BackupException(BackupException.Reason.REFUSED, foreign.get());
              }
              resume(isForced);
            },
            threads)
        .thenCompose(resumed -> nodes.announceEnd())
        .thenApplyAsync(
            reports -> {
              var refusal = reports.stream().flatMap(it -> it.refusal().stream()).findFirst();
              if (refusal.isPresent()) {
                throw new BackupException(BackupException.Reason.REFUSED, refusal.get());
              }
              return Done.done();
            },
            threads);
  }

  private CompletableFuture<Boolean> isAnyNodeClosed() {
    return nodes.survey().thenApply(all -> all.stream().anyMatch(it -> it.refusal().isPresent()));
  }

  /**
   * Throws if the archive records a promotion or a final segment. This method is called only if
   * nothing indicates that the archive belongs to this cluster, so such a record is taken to be
   * that of another cluster.
   *
   * <p>A promoted or restored cluster may have been started with the archive location of the former
   * cluster by mistake. Running {@code ctl open} on the new cluster would then reopen the former
   * cluster, and both clusters would accept writes.
   */
  private void requireNoOtherClusterClosed() {
    if (stops.promotion().isPresent() || stops.finalSegment().isPresent()) {
      throw stops
          .archive()
          .refused(
              "was closed by another cluster, or by its standby. This cluster has not been closed,"
                  + " and this node has never used that archive, so nothing was changed. Give this"
                  + " cluster a new pekko-raft.archive.location.");
    }
  }

  /**
   * Records in the archive that the cluster accepts writes again, which invalidates the final
   * segment. If a standby has been promoted and {@code isForced} is false, the archive is left
   * unchanged, and the nodes then report why they stay closed.
   */
  private void resume(boolean isForced) {
    var newest = stops.newest();
    if (newest > 0 && (isForced || stops.promotion().isEmpty())) {
      stops.resume(newest);
    }
    if (isForced) {
      LOG.warn(FORCED_OPEN_WARNING);
      stops.abandonPromotions();
    }
  }

  private CompletableFuture<Done> startAttempt() {
    var attempt = new StopAttempt(nodes, stops, SystemClock.of(system)::nanoTime);
    new OffloadedJob(threads).start(system, "raft-stop-" + UUID.randomUUID(), attempt);
    return attempt.result();
  }

  // The last upload during a shutdown of all nodes.

  /**
   * Adds the tasks for the last upload to this node's coordinated shutdown, if {@link
   * ShutdownPhases} has a phase for that upload. Does nothing on a node without a data directory
   * (the directory in which a node stores its replicas). A node that is closed for writes does not
   * wait for the upload.
   *
   * @param ready completes when the node has started. A node that has not started successfully does
   *     not wait for the upload either
   */
  void joinShutdown(CompletableFuture<?> ready) {
    if (Placement.hasDataDir(system)) {
      ShutdownPhases.of(system).lastUpload().ifPresent(phase -> joinShutdown(phase, ready));
    }
  }

  private void joinShutdown(String phase, CompletableFuture<?> ready) {
    var shutdown = CoordinatedShutdown.get(system);
    shutdown.addTask(
        CoordinatedShutdown.PhaseBeforeServiceUnbind(),
        "pekko-raft-begin-stop",
        () -> {
          progress = ClosingNodes.Progress.STOPPING;
          return CompletableFuture.completedStage(Done.done());
        });
    var hasApplicationStopped = new CompletableFuture<Done>();
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterExiting(),
        "pekko-raft-limit-handover",
        () -> {
          SystemClock.of(system).orTimeout(hasApplicationStopped, HANDOVER_PATIENCE);
          return CompletableFuture.completedStage(Done.done());
        });
    shutdown.addTask(
        phase,
        "pekko-raft-last-upload",
        () -> {
          hasApplicationStopped.complete(Done.done());
          return released;
        });
    hasApplicationStopped.whenComplete((done, isLate) -> {
      if (ready.isDone() && !ready.isCompletedExceptionally() && gate.refusal().isEmpty()) {
        awaitLastUpload(phase, Duration.ofNanos(shutdown.timeout(phase).toNanos() * 9 / 10));
      } else {
        released.complete(Done.done());
      }
    });
  }

  private void awaitLastUpload(String phase, Duration limit) {
    progress = ClosingNodes.Progress.WAITING;
    var upload = new ShutdownUpload(nodes);
    new OffloadedJob(threads).start(system, "raft-shutdown-upload", upload);
    var result = upload.result();
    released.runAfterEither(system.getWhenTerminated(), () -> result.complete(Done.done()));
    SystemClock.of(system)
        .orTimeout(result, limit)
        .whenComplete((done, failure) -> {
          if (ExceptionCauses.unwrapped(failure) instanceof TimeoutException) {
            LOG.warn(
                "This node stops, although the archive may lack the last writes, so keep its"
                    + " data directory. To give the nodes more time, raise"
                    + " pekko.coordinated-shutdown.phases.{}.timeout.",
                phase);
          }
          released.complete(Done.done());
        });
  }

  /**
   * A node's reply to the request to upload all remaining data, which only the archiver (the node
   * that writes the archive) carries out. An upload may take minutes, and a lost reply would go
   * unnoticed for that long. The archiver therefore replies early that it is still uploading, and
   * the requester repeats the request with the same id.
   */
  private record ArchiveReply(boolean isUploading, Optional<ClosingNodes.Archived> archived) {
    static final ArchiveReply NOT_HERE = new ArchiveReply(false, Optional.empty());
    static final ArchiveReply UPLOADING = new ArchiveReply(true, Optional.empty());
  }

  private record Upload(String id, CompletableFuture<ArchiveReply> reply) {}

  private final class Nodes implements ClosingNodes {
    private final TypedService<Empty, Report> surveys =
        serve(
            "survey", Empty.class, Report.class, it -> CompletableFuture.completedStage(report()));
    private final TypedService<CloseAttempt, Report> closes =
        serve("close", CloseAttempt.class, Report.class, this::onClose);
    private final TypedService<Empty, Integer[]> drains =
        serve("drained", Empty.class, Integer[].class, it -> drainedGroups());
    private final TypedService<String, ArchiveReply> archives =
        serve("archive", String.class, ArchiveReply.class, this::onArchive);
    private final TypedService<Empty, Report> ends =
        serve("end", Empty.class, Report.class, it -> onEnd());
    private final TypedService<Empty, Report> releases =
        serve("release", Empty.class, Report.class, it -> onRelease());

    private volatile Optional<Upload> lastUpload = Optional.empty();

    private <Q, R> TypedService<Q, R> serve(
        String name, Class<Q> request, Class<R> reply, Function<Q, CompletionStage<R>> handler) {
      return new TypedService<>(
          placement.node(), "raft-stop-" + name + "/1", request, reply, handler);
    }

    // Handling the requests that this node receives.

    private Optional<Address> ownAddress() {
      return placement.node().map(RaftNode::address);
    }

    private Stream<PeerId> allPeers() {
      return peersByGroup().values().stream().flatMap(List::stream).distinct().sorted();
    }

    private Report report() {
      var peers = allPeers().filter(it -> placement.nodeOf(it).equals(ownAddress())).toList();
      var now = released.isDone() ? Progress.LEAVING : progress;
      return new Report(ownAddress().map(Address::toString), peers, now, durableGate.whyStopped());
    }

    private CompletionStage<Report> onClose(CloseAttempt stop) {
      return CompletableFuture.runAsync(() -> durableGate.closeFor(stop), gateJob)
          .thenApply(closed -> report());
    }

    private CompletionStage<Integer[]> drainedGroups() {
      var groups =
          placement.layout().numbers().stream()
              .filter(group -> gate.refusal().isPresent() && writers.of(group).isLeading())
              .map(this::groupIfDrained)
              .toList();
      return CompletionStages.all(groups)
          .thenApply(all -> all.stream().flatMap(Optional::stream).toArray(Integer[]::new));
    }

    private CompletionStage<Optional<Integer>> groupIfDrained(int group) {
      var answer = new CompletableFuture<Boolean>();
      writers.of(group).checkDrained(placement.layout().firstSliceOf(group), answer::complete);
      return answer.thenApply(isDrained -> isDrained ? Optional.of(group) : Optional.empty());
    }

    private CompletionStage<ArchiveReply> onArchive(String id) {
      var upload =
          lastUpload
              .filter(it -> it.id().equals(id))
              .orElseGet(() -> new Upload(id, uploadIfArchiver().toCompletableFuture()));
      lastUpload = Optional.of(upload);
      return SystemClock.of(system)
          .orTimeout(upload.reply().copy(), TIMEOUT.dividedBy(2))
          .exceptionallyCompose(failure ->
              upload.reply().isDone()
                  ? upload.reply()
                  : CompletableFuture.completedStage(ArchiveReply.UPLOADING));
    }

    private CompletionStage<ArchiveReply> uploadIfArchiver() {
      var notHere = CompletableFuture.completedStage(ArchiveReply.NOT_HERE);
      // The archiver is the node that leads the first Raft group of the event store.
      if (!writers.of(0).isLeading()) {
        return notHere;
      }
      // Upload only if this node's copy of the placement table lists all current machine groups.
      // That table records which groups exist and which nodes hold them. The archiver looks for
      // changes only in the groups in its own copy, so it could otherwise miss a newly created
      // group. If the current table cannot be read, the copy counts as current.
      var machines = placement.machines();
      return machines
          .servingNow()
          .thenCompose(serving ->
              machines.serving().containsAll(serving)
                  ? archiveAll.get().thenApply(this::replyWith)
                  : notHere);
    }

    private ArchiveReply replyWith(ArchiveNode.Archived all) {
      if (all.catalog().currentChain().isEmpty()) {
        throw stops.archive().refused("waits for a base backup. Try again when it has one.");
      }
      var segment = all.catalog().segmentId();
      return new ArchiveReply(
          false, Optional.of(new Archived(segment.segment(), segment.object(), all.machines())));
    }

    private CompletionStage<Report> onEnd() {
      return CompletableFuture.runAsync(OrderlyStop.this::checkGate, gateJob)
          .thenApply(checked -> report());
    }

    private CompletionStage<Report> onRelease() {
      if (progress == Progress.WAITING) {
        released.complete(Done.done());
      }
      return CompletableFuture.completedStage(report());
    }

    // Sending requests to the nodes.

    @Override
    public Map<String, List<PeerId>> peersByGroup() {
      return placement.peersByGroup();
    }

    @Override
    public boolean isThisNode(Report report) {
      return addressOf(report).equals(ownAddress());
    }

    @Override
    public CompletableFuture<List<Report>> survey() {
      return askAll(surveys, SURVEY_TIMEOUT);
    }

    @Override
    public CompletableFuture<List<Report>> announceEnd() {
      return askAll(ends, TIMEOUT);
    }

    @Override
    public CompletableFuture<List<Report>> releaseShutdowns() {
      return askAll(releases, SURVEY_TIMEOUT);
    }

    private CompletableFuture<List<Report>> askAll(
        TypedService<Empty, Report> service, Duration timeout) {
      var addresses =
          placement.node().isEmpty()
              ? Stream.of(ownAddress())
              : allPeers().map(placement::nodeOf).filter(Optional::isPresent).distinct();
      var replies =
          addresses.map(node ->
              service
                  .call(node, new Empty(), timeout)
                  .thenApply(Stream::of)
                  .exceptionally(silent -> Stream.empty()));
      return CompletionStages.all(replies.toList())
          .thenApply(all -> all.stream().flatMap(it -> it).toList());
    }

    @Override
    public CompletableFuture<List<Report>> close(List<Report> some, CloseAttempt stop) {
      return ask(some, closes, stop, TIMEOUT);
    }

    @Override
    public CompletableFuture<Boolean> areDrained(List<Report> some) {
      return ask(some, drains, new Empty(), TIMEOUT)
          .thenApply(all -> all.stream().flatMap(Stream::of).toList())
          .thenApply(drained -> drained.containsAll(placement.layout().numbers()));
    }

    @Override
    public CompletableFuture<Optional<Archived>> archiveAll(List<Report> some) {
      var deadline = SystemClock.of(system).nanoTime() + ARCHIVE_TIMEOUT.toNanos();
      return awaitUpload(some, UUID.randomUUID().toString(), deadline);
    }

    private CompletableFuture<Optional<Archived>> awaitUpload(
        List<Report> some, String id, long deadlineNanos) {
      if (SystemClock.of(system).nanoTime() - deadlineNanos > 0) {
        return CompletableFuture.failedFuture(new TimeoutException());
      }
      return ask(some, archives, id, TIMEOUT)
          .thenCompose(all ->
              all.stream().anyMatch(ArchiveReply::isUploading)
                  ? awaitUpload(some, id, deadlineNanos)
                  : CompletableFuture.completedFuture(
                      all.stream().flatMap(it -> it.archived().stream()).findFirst()));
    }

    private <Q, R> CompletableFuture<List<R>> ask(
        List<Report> some, TypedService<Q, R> service, Q request, Duration timeout) {
      return CompletionStages.all(
          some.stream().map(it -> service.call(addressOf(it), request, timeout)).toList());
    }

    private Optional<Address> addressOf(Report report) {
      return report.node().map(AddressFromURIString::parse);
    }
  }
}
