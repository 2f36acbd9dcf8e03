package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Uploads committed writes to the archive, which is the continuous backup for point-in-time
 * recovery. Each node has one instance of this class, which runs a <em>round</em> once per {@code
 * archive.interval}. The node that leads the first event group (Raft group of the event store) is
 * <em>the archiver</em>, and uploads a segment with the new writes in each round. The other nodes
 * upload nothing. They read the catalog of that segment, and then confirm the segment (step 5
 * below).
 *
 * <p>The comments in this class use the following terms:
 *
 * <ul>
 *   <li>A <em>segment</em> is one uploaded object with batches of writes.
 *   <li>The <em>catalog</em> ({@link ArchiveCatalog}) at the start of each segment is the table of
 *       contents of the whole archive. Its <em>inventory</em> ({@link ArchiveInventory}) lists the
 *       base backups (full backups) and the gaps (places where writes are missing). A base backup
 *       and the segments that continue it form a {@link BackupChain}.
 *   <li>An <em>archive generation</em> ({@link ArchiveGeneration}) is a period in which one node
 *       writes to its own folder. The node starts the generation by creating a <em>marker
 *       object</em> in the archive. Like a term in Raft, a newer generation fences off a deposed
 *       archiver.
 *   <li>The <em>backlog</em> consists of the batches that a node keeps until they are archived.
 *   <li>A <em>refusal</em> is an error which indicates that the cluster must not write to the
 *       configured location, for example because the location belongs to another cluster.
 * </ul>
 *
 * A successful upload does not prove that a restore will find the writes. The object may be
 * corrupt, or another node may have become the archiver and continued from the previous segment. A
 * round on the archiver therefore has five steps:
 *
 * <ol>
 *   <li>Make sure that this node has an archive generation to write to. Starting a new generation
 *       requires passing the {@link OwnershipCheck}, which verifies that the archive belongs to
 *       this cluster and that no other cluster is writing to it.
 *   <li>Upload the next segment, which the {@link UploadPlanner} provides.
 *   <li>Read the segment back, and check that it continues the previous segment.
 *   <li>Check that no newer generation has started.
 *   <li><em>Confirm</em> the segment: record its ID on the local disk, report its time as
 *       restorable, and delete its batches from this node's backlog.
 * </ol>
 *
 * For example, segment 41 ends with batch 900, and the group has since committed 30 more batches.
 * At 12:00:05, the archiver uploads batches 901 to 930 as segment 42 and confirms it. Its status
 * now shows that 12:00:05 is restorable. The other nodes confirm segment 42 in their next round. If
 * the archiver crashes during the upload instead, the other nodes still have the 30 batches, and
 * the next leader uploads them.
 *
 * <p>A round passes through the {@link State}s, in each of which it waits for one response from the
 * cluster. Other threads read the immutable {@link ArchiverStatus}, and their requests are executed
 * through the job's mailbox. All methods except {@link #step} and {@link #open} are therefore
 * thread-safe, and they do not wait for a round.
 */
final class Archiver implements BackgroundJob {
  /**
   * How long an override of the ownership check by {@code ctl claim-archive} remains in effect.
   * Without this limit, an unused override could later hide a real fault, such as a missing mount.
   */
  private static final Duration OVERRIDE_DURATION = Duration.ofSeconds(20);

  /**
   * How long a node that is not the archiver shows a warning after an operator's command has
   * reported a corrupt or missing object in the archive. A time limit is needed because the
   * archiver checks the object, but does not notify the other nodes if the object is intact.
   */
  private static final Duration DAMAGE_WARNING_DURATION = Duration.ofHours(1);

  private enum State {
    /** Waiting for the next round to become due. */
    WAITING,

    /** Waiting for the {@link #reports} of the other nodes. */
    ASKING_NODES,

    /**
     * Waiting for the {@link #evidence} from which the ownership check decides whether this node
     * may start an archive generation.
     */
    CHECKING_OWNERSHIP,

    /**
     * Waiting for the {@link #evidence} that is collected again after the marker object of the new
     * archive generation has been created.
     */
    BEGINNING_GENERATION,

    /** Waiting for the {@link #content} of the next segment. */
    FETCHING
  }

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final Supplier<LastSeenSegment> readLastSeen;
  private final LongSupplier nanoTime;
  private final Executor mailbox;
  private final Runnable onNewGeneration;
  private final RetrySchedule schedule;
  private final OwnershipCheck ownershipCheck;
  private final UploadPlanner uploads;
  private final ForeignArchiveGuard guard;

  /**
   * Measures the time that this node adds to {@link ArchiveCatalog#elapsedMillis} with each
   * segment. The ages of base backups are computed from that value. Every node measures, but only
   * one node may add a given period to the catalog, because counting a period twice would make
   * backups expire early.
   */
  private final ElapsedTime elapsed;

  private State state = State.WAITING;

  // The results that the states of a round wait for.
  private CompletableFuture<List<ArchiveReport>> reports = new CompletableFuture<>();
  private CompletableFuture<OwnershipCheck.Evidence> evidence = new CompletableFuture<>();
  private CompletableFuture<UploadPlanner.Content> content = new CompletableFuture<>();

  /**
   * The archive generation whose marker object this node has just created. It is used in the state
   * {@link State#BEGINNING_GENERATION}.
   */
  private Optional<ArchiveGeneration> begun = Optional.empty();

  /**
   * The archive generation that this node is writing. It is present from a successful ownership
   * check until the node ends the generation or finds that it may no longer write.
   */
  private Optional<OwnGeneration> ownGeneration = Optional.empty();

  /**
   * True once a round has finished looking for the catalog of the last segment that this node
   * confirmed before its latest restart.
   */
  private boolean hasLoadedLastSeen;

  /**
   * The monotonic time at which an operator overrode the ownership check. It is cleared when this
   * node confirms a segment.
   */
  private OptionalLong overriddenNanos = OptionalLong.empty();

  /**
   * True if {@link #hurry} or {@link #catchUp} has been called since this node last confirmed a
   * segment.
   */
  private boolean isUrgent;

  /**
   * The futures returned by {@link #catchUp} or {@link #beginGeneration} that are waiting for a
   * round that has not started yet.
   */
  private final List<CompletableFuture<ArchiveCatalog>> awaitingNextRound = new ArrayList<>();

  /**
   * The futures returned by {@link #catchUp} or {@link #beginGeneration} that are waiting for the
   * current round.
   */
  private final List<CompletableFuture<ArchiveCatalog>> awaitingThisRound = new ArrayList<>();

  /**
   * This node's durable record of the last segment that it has confirmed. Null until {@link #open}
   * has succeeded.
   */
  private volatile @Nullable LastSeenSegment lastSeen;

  /** The status that is published to other threads. Only {@link #step} replaces it. */
  private volatile ArchiverStatus status;

  private volatile PeriodsInEffect periods;

  /**
   * The most recent report of a damaged object, or null if there has been no report or the report
   * has been {@linkplain #dismiss dismissed}.
   */
  private final AtomicReference<DamageReport> damageReport = new AtomicReference<>();

  private record DamageReport(ArchiveDamage damage, long nanos) {}

  /**
   * A change to the inventory that was requested with {@link #update}, and the future that
   * completes when a confirmed segment contains the change.
   */
  private record Change(UnaryOperator<ArchiveInventory> edit, CompletableFuture<Void> recorded) {}

  /**
   * The archive generation that this node is writing, and the node's progress in that generation.
   */
  private static final class OwnGeneration {
    final ArchiveGeneration generation;

    /**
     * The catalog from which the next segment continues. Until the first segment of this generation
     * is confirmed, this is the catalog of an earlier generation, or the empty catalog of a new
     * archive.
     */
    ArchiveCatalog catalog;

    /**
     * The upload that has been started but not confirmed, if any. A request that has timed out may
     * still reach the server, so the next round retries with exactly the same bytes. This ensures
     * that an object name never has two different contents.
     */
    Optional<UploadPlanner.Upload> unconfirmed = Optional.empty();

    /** The inventory changes that are not yet part of a confirmed segment, oldest first. */
    final List<Change> changes = new ArrayList<>();

    /**
     * The number of elements at the start of {@link #changes} that are included in the segment that
     * is being fetched or uploaded.
     */
    int plannedChanges;

    /**
     * True if the next archive generation should start as soon as all pending changes are recorded.
     */
    boolean isEnding;

    OwnGeneration(ArchiveGeneration generation, ArchiveCatalog catalog) {
      this.generation = generation;
      this.catalog = catalog;
    }

    boolean hasSegments() {
      return !catalog.generations().isEmpty() && catalog.generation().equals(generation);
    }

    /**
     * Returns the catalog with all pending changes applied, as the basis of the next segment, and
     * records how many changes it includes.
     */
    ArchiveCatalog planChanges() {
      var inventory = catalog.inventory();
      for (var change : changes) {
        inventory = change.edit().apply(inventory);
      }
      plannedChanges = changes.size();
      return catalog.with(inventory);
    }

    void confirmChanges() {
      for (; plannedChanges > 0; plannedChanges--) {
        changes.remove(0).recorded().complete(null);
      }
    }
  }

  /**
   * The clocks, the source of random IDs and the segment size, which a simulation replaces.
   *
   * @param newArchiverId a function that returns a random {@link ArchiveGeneration#archiverId}
   * @param segmentBytes the approximate maximum size of a segment in bytes, before compression
   */
  record Environment(
      ClusterClock clock,
      LongSupplier nanoTime,
      Supplier<String> newArchiverId,
      int segmentBytes) {}

  /**
   * Creates the archiver job of one node.
   *
   * @param readLastSeen a function that reads this node's record of its last confirmed segment from
   *     disk. It may throw
   * @param mailbox an executor that runs a request between two calls of {@link #step}, and then
   *     triggers another call
   * @param onNewGeneration a callback that runs when this node has confirmed the first segment of
   *     an archive generation that it is writing
   */
  Archiver(
      Archive archive,
      ArchivedCluster cluster,
      Supplier<LastSeenSegment> readLastSeen,
      Duration interval,
      Environment environment,
      RetrySchedule schedule,
      Executor mailbox,
      Runnable onNewGeneration,
      ForeignArchiveGuard guard) {
    this.archive = archive;
    this.cluster = cluster;
    this.readLastSeen = readLastSeen;
    this.nanoTime = environment.nanoTime();
    this.mailbox = mailbox;
    this.onNewGeneration = onNewGeneration;
    this.schedule = schedule;
    this.guard = guard;
    this.ownershipCheck =
        new OwnershipCheck(archive, cluster, interval, nanoTime, environment.newArchiverId());
    this.elapsed = new ElapsedTime(nanoTime, interval);
    this.uploads = new UploadPlanner(archive, cluster, environment, elapsed);
    this.status = ArchiverStatus.atStart(nanoTime.getAsLong());
    this.periods = PeriodsInEffect.of(cluster.periods(), nanoTime.getAsLong());
  }

  /**
   * Continues the current round until it has to wait for a response, or starts a round if one is
   * due. One call can cover several of the five steps in the class comment. An exception aborts the
   * round and is recorded as the reason why the archive is not advancing. The next round tries
   * again.
   */
  @Override
  public Next step() {
    try {
      return switch (state) {
        case WAITING -> schedule.beginIfDue() ? beginRound() : schedule.nextRun();
        case ASKING_NODES -> Next.withResultOf(reports, this::onReports);
        case CHECKING_OWNERSHIP -> Next.withResultOf(evidence, this::tryBeginGeneration);
        case BEGINNING_GENERATION -> Next.withResultOf(evidence, this::enterGeneration);
        case FETCHING -> content.isDone() ? onFetched() : Next.when(content);
      };
    } catch (RuntimeException | LinkageError | OutOfMemoryError e) {
      return fail(e);
    }
  }

  private Next enter(State next, CompletableFuture<?> answer) {
    state = next;
    return Next.when(answer);
  }

  private Next beginRound() {
    elapsed.tick();
    awaitingThisRound.addAll(awaitingNextRound);
    awaitingNextRound.clear();
    open();
    loadLastSeenOnce();
    reports = cluster.reports(/* isUrgent= */ !awaitingThisRound.isEmpty());
    return enter(State.ASKING_NODES, reports);
  }

  /**
   * Reads this node's record of its last confirmed segment from disk, unless the record has already
   * been read. Until then, {@link #report} returns empty.
   */
  void open() {
    if (lastSeen == null) {
      lastSeen = readLastSeen.get();
    }
  }

  /**
   * Loads the catalog of the last segment that this node confirmed before its latest restart. This
   * lets a restarted node show the restorable time range before the archive advances again.
   */
  private void loadLastSeenOnce() {
    if (!hasLoadedLastSeen) {
      lastSeen
          .segmentId()
          .map(SegmentId::object)
          .flatMap(archive::catalogIfIntact)
          .ifPresent(catalog -> status = status.withConfirmed(catalog, status.confirmedNanos()));
      hasLoadedLastSeen = true;
    }
  }

  private Next onReports(List<ArchiveReport> all) {
    periods = periods.after(cluster.periods(), all, nanoTime.getAsLong());
    guard.onReports(all);
    if (!cluster.isArchiver()) {
      endGeneration();
      followArchiver(all);
      return endRound();
    }
    // Ignore reports about other locations, because some nodes still use the old location while a
    // new location is being rolled out.
    var others = all.stream().filter(it -> it.location().equals(lastSeen.location())).toList();
    if (ownGeneration.filter(it -> canContinue(it, others)).isPresent()) {
      return appendSegment(ownGeneration.get());
    }
    endGeneration();
    evidence = ownershipCheck.collect(Stream.concat(others.stream(), report().stream()).toList());
    return enter(State.CHECKING_OWNERSHIP, evidence);
  }

  /**
   * Finishes a round in which no error occurred. If an earlier round met a refusal and no segment
   * has been confirmed since, this round also counts as failed with that refusal.
   */
  private Next endRound() {
    status = status.withProblem(Optional.empty());
    return endRound(status.refusal().map(Throwable.class::cast));
  }

  /**
   * Finishes a round that has failed. The error is included in the reports to the other nodes only
   * if this node is the archiver, because the other nodes show a reported problem as their own.
   */
  private Next fail(Throwable error) {
    var problem =
        new ArchiveReport.Problem(
            ExceptionCauses.reasonOf(error),
            Archive.isRefusal(error),
            Optional.of(OwnershipCheck.hasOtherOwner(error)));
    guard.onProblem(problem);
    status = status.withProblem(Optional.of(problem).filter(it -> cluster.isArchiver()));
    if (problem.isRefusal()) {
      status = status.withRefusal((BackupException) error);
    }
    return endRound(Optional.of(error));
  }

  private Next endRound(Optional<Throwable> error) {
    state = State.WAITING;
    content = new CompletableFuture<>(); // Release the memory of the fetched writes.
    var next = schedule.end(error);
    for (var result : awaitingThisRound) {
      result.completeExceptionally(
          error.orElseGet(() -> new CancellationException("This node is not the archiver now.")));
    }
    awaitingThisRound.clear();
    return next;
  }

  // Step 1 of a round: obtain an archive generation to write to.

  /**
   * Returns true if this node can keep writing to its archive generation. That requires that the
   * generation is not ready to end, that its last confirmed segment (or its marker object, if there
   * is no such segment yet) still exists, and that no other node reports that it has confirmed a
   * later segment.
   */
  private boolean canContinue(OwnGeneration own, List<ArchiveReport> others) {
    if (own.isEnding && own.changes.isEmpty()) {
      return false;
    }
    var exists =
        own.hasSegments()
            ? archive.has(own.catalog.segmentId().object())
            : archive.has(own.generation);
    return exists && ArchiveReport.newestSeen(others).filter(own.catalog::precedes).isEmpty();
  }

  private Next tryBeginGeneration(OwnershipCheck.Evidence found) {
    begun = ownershipCheck.tryBeginGeneration(found, isOverridden(), isUrgent);
    if (begun.isEmpty()) {
      // Discard the measured time, because another archiver may have added it to the catalog.
      elapsed.take();
      return endRound();
    }
    // Search for the newest segment again, because the previous archiver could still confirm
    // segments until the new marker object existed.
    evidence = ownershipCheck.collectAgain(found);
    return enter(State.BEGINNING_GENERATION, evidence);
  }

  private Next enterGeneration(OwnershipCheck.Evidence found) {
    var own =
        new OwnGeneration(
            begun.orElseThrow(), ownershipCheck.catalogToContinue(found, isOverridden()));
    ownGeneration = Optional.of(own);
    status = status.withArchiverId(own.generation.archiverId());
    if (!status.confirmed().equals(Optional.of(own.catalog))) {
      // Discard the measured time, because another archiver may have added it to the catalog.
      elapsed.take();
    }
    return appendSegment(own);
  }

  private void endGeneration() {
    status = status.withWriting(false);
    ownGeneration.ifPresent(own -> own.changes.forEach(it -> it.recorded().cancel(false)));
    ownGeneration = Optional.empty();
  }

  // Steps 2 to 5 of a round: upload, verify and confirm a segment.

  private Next appendSegment(OwnGeneration own) {
    if (own.unconfirmed.isPresent()) {
      return upload(own, own.unconfirmed.get(), /* isRetry= */ true);
    }
    content = uploads.fetch(own.planChanges());
    return enter(State.FETCHING, content);
  }

  /**
   * Builds and uploads the segment after its content has been fetched. If the archive turns out not
   * to match this cluster's history, this node ends its archive generation, so that the next round
   * repeats the ownership check.
   */
  private Next onFetched() {
    var own = ownGeneration.orElseThrow();
    UploadPlanner.Upload upload;
    try {
      upload = uploads.uploadOf(own.generation, CompletionStages.await(content));
    } catch (SegmentBuilder.MissingBatch missing) {
      content = uploads.skipOrThrow(own.planChanges(), missing);
      return Next.when(content);
    } catch (RuntimeException e) {
      if (e instanceof SegmentBuilder.Diverged || Archive.isRefusal(e)) {
        endGeneration();
      }
      throw e;
    }
    return upload(own, upload, /* isRetry= */ false);
  }

  private Next upload(OwnGeneration own, UploadPlanner.Upload upload, boolean isRetry) {
    own.unconfirmed = Optional.of(upload);
    if (!isRetry || !archive.has(upload.catalog().segmentId().object())) {
      archive.put(upload.catalog(), upload.segment());
    }
    var damage = Archive.damageOf(() -> readBack(upload.catalog(), own.catalog));
    if (damage.isPresent()) {
      // End the generation, because the damaged object must not be overwritten. The next attempt
      // uses the folder of a new generation.
      endGeneration();
      throw damage.get();
    }
    if (!archive.isNewest(own.generation)) {
      endGeneration();
      return endRound();
    }
    own.unconfirmed = Optional.empty();
    own.catalog = upload.catalog();
    confirm(own.catalog);
    if (!status.isWriting()) {
      status = status.withWriting(true);
      onNewGeneration.run();
    }
    own.confirmChanges();
    return endRoundAfter(own, /* isComplete= */ !isRetry && !upload.isPartial());
  }

  /**
   * Finishes a round that has confirmed a segment.
   *
   * @param isComplete true if the archive is now known to end after all writes that were
   *     acknowledged before the round. If false, the next round starts immediately
   */
  private Next endRoundAfter(OwnGeneration own, boolean isComplete) {
    if (isComplete) {
      awaitingThisRound.forEach(result -> result.complete(own.catalog));
    } else {
      awaitingNextRound.addAll(awaitingThisRound);
    }
    awaitingThisRound.clear();
    if (!isComplete || !own.changes.isEmpty() || own.isEnding) {
      schedule.hurry();
    }
    return endRound();
  }

  /**
   * Downloads the new segment, and checks it as a restore would: the segment must continue the
   * previous segment, unless the archive is new or has a gap at this place.
   */
  private void readBack(ArchiveCatalog written, ArchiveCatalog before) {
    var object = written.segmentId().object();
    var stored = archive.segment(object);
    var skipsWrites =
        written.inventory().gaps().contains(ArchiveInventory.Gap.permanentAfter(before.end()))
            || before.startsNewChain();
    var linked = stored.segment().after(skipsWrites ? written.positions() : before.positions());
    if (!stored.catalog().equals(written)
        || !linked.map(ArchiveSegment::positions).equals(Optional.of(written.positions()))) {
      throw archive.damaged(
          object + " did not have the expected content when it was read back after its upload");
    }
  }

  /**
   * Confirms a segment. This is step 5 of a round, which the other nodes also perform. The
   * segment's ID is recorded on disk before the segment's batches are deleted from the backlog.
   * With the opposite order, a node could crash between the two steps and have no record of the
   * segment. If the archive were then lost, the node could mistake the empty location for a new
   * archive, and would not report the loss.
   */
  private void confirm(ArchiveCatalog catalog) {
    lastSeen.advanceTo(catalog.segmentId());
    reportedDamage().filter(it -> !it.affectsAnyChainOf(catalog)).ifPresent(this::dismiss);
    status = status.withConfirmed(catalog, nanoTime.getAsLong());
    guard.establish();
    overriddenNanos = OptionalLong.empty();
    isUrgent = false;
    uploads.onArchiveAdvanced();
    cluster.trimBacklog(catalog.positions());
  }

  // A round on a node that is not the archiver.

  /**
   * Confirms the newest segment that the archiver reports. If the archiver reports a problem, this
   * method throws it, so that the status of every node shows the problem.
   */
  private void followArchiver(List<ArchiveReport> all) {
    var written = ArchiveReport.newestSeen(all.stream().filter(ArchiveReport::isWriting).toList());
    if (written.filter(this::needsConfirmation).isPresent()) {
      var object = written.get().object();
      confirm(archive.catalogIfIntact(object).orElseThrow(() -> notVisibleHere(object)));
      // Discard the measured time, because the archiver measures the same period and adds it to the
      // catalog.
      elapsed.take();
    }
    var failed = all.stream().flatMap(it -> it.problem().stream()).findFirst();
    if (failed.isPresent()) {
      throw new BackupException(
          failed.get().isRefusal() ? BackupException.Reason.REFUSED : BackupException.Reason.FAILED,
          failed.get().reason());
    }
  }

  /**
   * Returns true if this node should confirm a segment that an archiver has reported. Returns false
   * if this node's status already shows the segment as confirmed, or if the segment is older than
   * the last confirmed segment, as in a report from a deposed archiver.
   */
  private boolean needsConfirmation(SegmentId written) {
    return lastSeen.segmentId().map(seen -> seen.compareTo(written) <= 0).orElse(true)
        && !status.confirmed().map(ArchiveCatalog::segmentId).equals(Optional.of(written));
  }

  private BackupException notVisibleHere(String object) {
    return archive.refused(
        "lacks "
            + object
            + " on this node, although another node has written it. Check that all nodes reach"
            + " the same location.");
  }

  // Requests from the BackgroundTasks, which take base backups and maintain the archive.

  private <T> CompletableFuture<T> request(Supplier<CompletableFuture<T>> action) {
    return CompletableFuture.supplyAsync(action, mailbox).thenCompose(result -> result);
  }

  /**
   * Changes the inventory in the catalog, for example to add a base backup. A catalog is stored
   * only as part of a segment, so this method triggers an extra round. If that round fails, the
   * change remains pending for the following rounds of the same generation.
   *
   * @param generation the archive generation in which the caller found the reason for the change
   * @return a future that completes when a confirmed segment contains the change, or fails if the
   *     generation ends first
   */
  CompletableFuture<Void> update(
      ArchiveGeneration generation, UnaryOperator<ArchiveInventory> edit) {
    return request(() -> {
      var change = new Change(edit, new CompletableFuture<>());
      own(generation).changes.add(change);
      schedule.hurry();
      return change.recorded();
    });
  }

  /**
   * Returns a future that is done when the inventory changes requested so far have been either
   * recorded or dropped.
   */
  CompletableFuture<?> pendingChanges() {
    return request(() ->
        CompletionStages.all(
            ownGeneration.stream()
                .flatMap(own -> own.changes.stream().map(Change::recorded))
                .toList()));
  }

  /**
   * Ends the archive generation that this node is writing, and runs a round in a new generation.
   * The returned future behaves like the result of {@link #catchUp}.
   *
   * @param after the generation to end
   */
  CompletableFuture<ArchiveCatalog> beginGeneration(ArchiveGeneration after) {
    return request(() -> {
      own(after).isEnding = true;
      return nextRound();
    });
  }

  /**
   * Returns the state of the given archive generation, or throws a {@link CancellationException} if
   * this node is no longer writing it. A background task can run for hours, and another node may
   * become the archiver during that time.
   */
  private OwnGeneration own(ArchiveGeneration generation) {
    return ownGeneration
        .filter(it -> it.generation.equals(generation))
        .orElseThrow(Archiver::generationHasEnded);
  }

  /**
   * Checks that this node is still writing the given archive generation, and returns the catalog of
   * the last confirmed segment.
   *
   * @throws CancellationException if this node is no longer writing the generation
   */
  ArchiveCatalog requireWriting(ArchiveGeneration generation) {
    return catalogIfWriting()
        .filter(it -> it.generation().equals(generation) && cluster.isArchiver())
        .orElseThrow(Archiver::generationHasEnded);
  }

  private static CancellationException generationHasEnded() {
    return new CancellationException("Another archive generation has started.");
  }

  // Requests from operators and from nodes that are shutting down.

  /**
   * Records in the catalog that a base backup has been requested, so that the request survives a
   * restart.
   *
   * @return a future that completes with true when the request is recorded, or with false if {@link
   *     #catalogIfWriting} is empty or this node's {@link ArchiverStatus#problem status} shows that
   *     its last round failed
   */
  CompletableFuture<Boolean> requestBase() {
    var now = status;
    if (now.catalogIfWriting().isEmpty() || now.problem().isPresent()) {
      return CompletableFuture.completedFuture(false);
    }
    var generation = now.catalogIfWriting().get().generation();
    return update(generation, inventory -> inventory.withBaseRequestedIn(generation.number()))
        .thenApply(recorded -> true);
  }

  /**
   * Allows the next rounds to write to the archive despite an objection from the {@link
   * OwnershipCheck}. This method has no effect unless a round has met a refusal, and the override
   * expires after {@link #OVERRIDE_DURATION}.
   */
  void overrideOwnershipCheck() {
    mailbox.execute(() -> {
      if (isRefused()) {
        overriddenNanos = OptionalLong.of(nanoTime.getAsLong());
      }
    });
  }

  private boolean isOverridden() {
    return overriddenNanos.stream()
        .anyMatch(it -> nanoTime.getAsLong() - it < OVERRIDE_DURATION.toNanos());
  }

  /**
   * Starts a round as soon as possible, for example because a node that is shutting down needs a
   * last upload.
   *
   * <p>This call also shortens the ownership check, which may otherwise wait for a while to see
   * whether another cluster is uploading. From this call until this node next confirms a segment,
   * the check normally skips that wait.
   */
  void hurry() {
    mailbox.execute(() -> {
      isUrgent = true;
      schedule.hurry();
    });
  }

  /**
   * Starts a round as soon as possible, like {@link #hurry}. If another node is the archiver, the
   * round also asks that node to start a round.
   *
   * @return a future with a confirmed catalog that ends after all writes that were acknowledged
   *     before this call, which may take several rounds. The segments contain these writes, except
   *     those that were skipped because the archive is new or has a gap (see {@link
   *     UploadPlanner}). The future fails if one of the rounds fails, or if this node does not
   *     write a segment in it
   */
  CompletableFuture<ArchiveCatalog> catchUp() {
    return request(() -> {
      isUrgent = true;
      return nextRound();
    });
  }

  private CompletableFuture<ArchiveCatalog> nextRound() {
    var result = new CompletableFuture<ArchiveCatalog>();
    awaitingNextRound.add(result);
    schedule.hurry();
    return result;
  }

  /**
   * Stores a report of a damaged object from an operator's command, so that the {@link
   * ArchiveScrub} can check the object. The report replaces any earlier report.
   */
  void reportDamage(ArchiveDamage damage) {
    damageReport.set(new DamageReport(damage, nanoTime.getAsLong()));
  }

  /**
   * Returns the most recently reported damage, provided that the report has not been dismissed and
   * a {@link BackupChain} in the catalog still depends on the damaged object. On a node that is not
   * the archiver, the report expires after {@link #DAMAGE_WARNING_DURATION}.
   */
  Optional<ArchiveDamage> reportedDamage() {
    var now = status;
    return Optional.ofNullable(damageReport.get())
        .filter(it ->
            now.isWriting()
                || nanoTime.getAsLong() - it.nanos() < DAMAGE_WARNING_DURATION.toNanos())
        .map(DamageReport::damage)
        .filter(it -> now.confirmed().filter(it::affectsAnyChainOf).isPresent());
  }

  /**
   * Removes a damage report that has been checked or is no longer relevant. A different report that
   * has arrived in the meantime is kept.
   */
  void dismiss(ArchiveDamage checked) {
    damageReport.updateAndGet(it -> it != null && it.damage().equals(checked) ? null : it);
  }

  // Queries about this node's view of the archive.

  ArchiverStatus status() {
    return status;
  }

  PeriodsInEffect periods() {
    return periods;
  }

  /**
   * Returns the catalog of the last confirmed segment if this node has written that segment and, as
   * of its last round, is still writing the archive. Returns empty otherwise.
   */
  Optional<ArchiveCatalog> catalogIfWriting() {
    return status.catalogIfWriting();
  }

  /**
   * Returns true if a round has found that the cluster must not write to the archive location, and
   * no segment has been confirmed since.
   */
  boolean isRefused() {
    return status.refusal().isPresent();
  }

  /**
   * Returns the time since this node last confirmed a segment, or since the node started if it has
   * not confirmed a segment yet.
   */
  Duration timeSinceProgress() {
    return Duration.ofNanos(nanoTime.getAsLong() - status.confirmedNanos());
  }

  /**
   * Returns true if this node has a record of the last segment that it confirmed, possibly before a
   * restart, and that segment was at the configured location. This method may block to read the
   * node's disk.
   */
  boolean hasSeenSegment() {
    return Optional.ofNullable(lastSeen).orElseGet(readLastSeen).segmentId().isPresent();
  }

  /**
   * Returns this node's report for the other nodes. Returns empty until the node has read its
   * record of the last confirmed segment.
   */
  Optional<ArchiveReport> report() {
    var now = status;
    return Optional.ofNullable(lastSeen)
        .map(seen ->
            new ArchiveReport(
                seen.location(),
                seen.segmentId(),
                seen.identityMatch(),
                now.archiverId(),
                now.isWriting(),
                now.problem(),
                Optional.of(cluster.periods()),
                Optional.of(guard.isEstablished())));
  }
}
