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
 * Uploads committed writes for point-in-time recovery. Each node has one instance, which runs a
 * <em>round</em> once per {@code archive.interval}. The node that leads the first event group is
 * <em>the archiver</em>: it uploads a segment with the new writes. The other nodes only check that
 * they can read the catalog of that segment.
 *
 * <p>A <em>segment</em> is one uploaded object. It begins with a {@link ArchiveCatalog}, the table
 * of contents of the whole archive, whose {@link ArchiveInventory} lists the base backups and the
 * gaps. A {@link ArchiveGeneration} is a period in which one node writes to a folder of its own.
 * Like a term in Raft, a newer one shuts out a deposed archiver. A <em>refusal</em> is an error
 * which says that the cluster must not write to this location. A {@link BackupChain} is a base
 * backup with the segments that continue it.
 *
 * <p>A successful upload does not prove that a restore will find the writes. The object may be
 * damaged, or another node may have become the archiver, and continued from the segment before. So
 * a round of the archiver has five steps:
 *
 * <ol>
 *   <li>Make sure that it has a {@link ArchiveGeneration} to write to. A new one needs the {@link
 *       OwnershipCheck}.
 *   <li>Upload the next segment, which the {@link UploadPlanner} provides.
 *   <li>Read the segment back, and check that it continues the previous one.
 *   <li>Check that no newer generation has begun.
 *   <li><em>Confirm</em> the segment: record it on the local disk, show its time as restorable, and
 *       delete its batches from this node's backlog of unarchived writes.
 * </ol>
 *
 * <p>Example: segment 41 ends with batch 900, and the group has since committed 30 more. At
 * 12:00:05, the archiver uploads batches 901 to 930 as segment 42, and confirms it. Its status now
 * says that 12:00:05 is restorable. The other nodes confirm segment 42 in their next round. If the
 * archiver crashes during the upload instead, they still have the 30 batches, and the next leader
 * uploads them.
 *
 * <p>A round passes through the {@link State}s, each of which waits for one answer of the cluster.
 * Other threads read the immutable {@link ArchiverStatus}, and their requests go through the job's
 * mailbox. So all methods but {@link #step} and {@link #open} are thread-safe, and none of them
 * waits.
 */
final class Archiver implements BackgroundJob {
  /**
   * {@code ctl claim-archive} overrides the ownership check for this long. Without the limit, an
   * unused override could later hide a real fault, such as a missing mount.
   */
  private static final Duration OVERRIDE_DURATION = Duration.ofSeconds(20);

  /**
   * How long the other nodes warn of reported damage. They need a limit, because the archiver does
   * not tell them if it finds the object intact.
   */
  private static final Duration DAMAGE_WARNING_DURATION = Duration.ofHours(1);

  private enum State {
    /** Between two rounds. */
    WAITING,

    /** For the {@link #reports} of the other nodes. */
    ASKING_NODES,

    /** For the {@link #evidence} that decides whether a generation may begin. */
    CHECKING_OWNERSHIP,

    /** For the {@link #evidence} as of the new generation's marker. */
    BEGINNING_GENERATION,

    /** For the {@link #content} of the next segment. */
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

  /** Measures the time by which backups age. Counting it twice would expire them early. */
  private final ElapsedTime elapsed;

  private State state = State.WAITING;

  // What the states wait for.
  private CompletableFuture<List<ArchiveReport>> reports = new CompletableFuture<>();
  private CompletableFuture<OwnershipCheck.Evidence> evidence = new CompletableFuture<>();
  private CompletableFuture<UploadPlanner.Content> content = new CompletableFuture<>();

  /** The generation of {@link State#BEGINNING_GENERATION}. */
  private Optional<ArchiveGeneration> begun = Optional.empty();

  /** Present from a passed ownership check until this node finds that it may no longer write. */
  private Optional<OwnGeneration> ownGeneration = Optional.empty();

  /** Whether the first round has looked for the segment that this node saw before its start. */
  private boolean hasLoadedLastSeen;

  /** When an operator has overridden the ownership check. Cleared when the archive advances. */
  private OptionalLong overriddenNanos = OptionalLong.empty();

  /** Whether {@link #hurry} was called since the archive last advanced. */
  private boolean isUrgent;

  /** The results of {@link #catchUp} that need a round which has not begun yet. */
  private final List<CompletableFuture<ArchiveCatalog>> awaitingNextRound = new ArrayList<>();

  /** Those that the current round serves. */
  private final List<CompletableFuture<ArchiveCatalog>> awaitingThisRound = new ArrayList<>();

  /** Null until {@link #open} has succeeded. */
  private volatile @Nullable LastSeenSegment lastSeen;

  /** Replaced only by a step. */
  private volatile ArchiverStatus status;

  /** The last report of damage that is not checked yet; null if there is none. */
  private final AtomicReference<DamageReport> damageReport = new AtomicReference<>();

  private record DamageReport(ArchiveDamage damage, long nanos) {}

  /** A request of {@link #update}, and its result. */
  private record Change(UnaryOperator<ArchiveInventory> edit, CompletableFuture<Void> recorded) {}

  /** The generation that this node writes, and how far it has come. */
  private static final class OwnGeneration {
    final ArchiveGeneration generation;

    /** The catalog that the next segment continues. At first, that of an earlier generation. */
    ArchiveCatalog catalog;

    /**
     * An upload that has begun, and is not confirmed. A request that has timed out may still reach
     * the server. So the next round repeats the same bytes, and a name never has two contents.
     */
    Optional<UploadPlanner.Upload> unconfirmed = Optional.empty();

    /** The changes that no confirmed segment has yet, the oldest first. */
    final List<Change> changes = new ArrayList<>();

    /** How many of them the segment has that is being fetched or uploaded. */
    int plannedChanges;

    /** Whether the next generation should begin as soon as the changes are recorded. */
    boolean isEnding;

    OwnGeneration(ArchiveGeneration generation, ArchiveCatalog catalog) {
      this.generation = generation;
      this.catalog = catalog;
    }

    boolean hasSegments() {
      return !catalog.generations().isEmpty() && catalog.generation().equals(generation);
    }

    /** Returns the catalog with all changes so far, for the next segment. */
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
   * The clocks, randomness and sizes that a simulation replaces.
   *
   * @param newArchiverId returns a random {@link ArchiveGeneration#archiverId}
   * @param segmentBytes a segment ends at about this size before compression
   */
  record Environment(
      ClusterClock clock,
      LongSupplier nanoTime,
      Supplier<String> newArchiverId,
      int segmentBytes) {}

  /**
   * @param readLastSeen reads the record of this node from its disk, and may fail
   * @param mailbox runs a request between two steps, and then a step
   * @param onNewGeneration is called when this node has confirmed the first segment of a generation
   */
  Archiver(
      Archive archive,
      ArchivedCluster cluster,
      Supplier<LastSeenSegment> readLastSeen,
      Duration interval,
      Environment environment,
      RetrySchedule schedule,
      Executor mailbox,
      Runnable onNewGeneration) {
    this.archive = archive;
    this.cluster = cluster;
    this.readLastSeen = readLastSeen;
    this.nanoTime = environment.nanoTime();
    this.mailbox = mailbox;
    this.onNewGeneration = onNewGeneration;
    this.schedule = schedule;
    this.ownershipCheck =
        new OwnershipCheck(archive, cluster, interval, nanoTime, environment.newArchiverId());
    this.elapsed = new ElapsedTime(nanoTime, interval);
    this.uploads = new UploadPlanner(archive, cluster, environment, elapsed);
    this.status = ArchiverStatus.atStart(nanoTime.getAsLong());
  }

  /** A failure ends the round, and says why the archive does not advance. The next tries again. */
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

  /** Reads this node's record, unless that is done. Until then, the node gives no report. */
  void open() {
    if (lastSeen == null) {
      lastSeen = readLastSeen.get();
    }
  }

  /** Lets a restarted node show the restorable range before the archive advances again. */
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
    if (!cluster.isArchiver()) {
      endGeneration();
      followArchiver(all);
      return endRound();
    }
    // While a new location is rolled out, some nodes still report on the old one.
    var others = all.stream().filter(it -> it.location().equals(lastSeen.location())).toList();
    if (ownGeneration.filter(it -> canContinue(it, others)).isPresent()) {
      return appendSegment(ownGeneration.get());
    }
    endGeneration();
    evidence = ownershipCheck.collect(Stream.concat(others.stream(), report().stream()).toList());
    return enter(State.CHECKING_OWNERSHIP, evidence);
  }

  /** After a refusal, each round fails with it until the archive advances. */
  private Next endRound() {
    status = status.withProblem(Optional.empty());
    return endRound(status.refusal().map(Throwable.class::cast));
  }

  /** Only the archiver's own failure is for the other nodes to show. */
  private Next fail(Throwable error) {
    var problem =
        new ArchiveReport.Problem(ExceptionCauses.reasonOf(error), Archive.isRefusal(error));
    status = status.withProblem(Optional.of(problem).filter(it -> cluster.isArchiver()));
    if (problem.isRefusal()) {
      status = status.withRefusal((BackupException) error);
    }
    return endRound(Optional.of(error));
  }

  private Next endRound(Optional<Throwable> error) {
    state = State.WAITING;
    content = new CompletableFuture<>(); // Frees the writes.
    var next = schedule.end(error);
    for (var result : awaitingThisRound) {
      result.completeExceptionally(
          error.orElseGet(() -> new CancellationException("This node is not the archiver now.")));
    }
    awaitingThisRound.clear();
    return next;
  }

  // Step 1.

  /** Whether this node's last object still exists, and no node has seen a later segment. */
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
      elapsed.take(); // Discards the time, because another archiver may have counted it.
      return endRound();
    }
    // The previous archiver could confirm segments until the marker existed, so search again.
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
      elapsed.take(); // As above.
    }
    return appendSegment(own);
  }

  private void endGeneration() {
    status = status.withWriting(false);
    ownGeneration.ifPresent(own -> own.changes.forEach(it -> it.recorded().cancel(false)));
    ownGeneration = Optional.empty();
  }

  // Steps 2 to 5.

  private Next appendSegment(OwnGeneration own) {
    if (own.unconfirmed.isPresent()) {
      return upload(own, own.unconfirmed.get(), /* isRetry= */ true);
    }
    content = uploads.fetch(own.planChanges());
    return enter(State.FETCHING, content);
  }

  /** If the archive is not this cluster's history, the next round repeats the ownership check. */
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
      endGeneration(); // No object is replaced, so the next attempt needs a new folder.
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
   * @param isComplete whether the archive has all writes from before the round. If not, the next
   *     round follows at once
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

  /** Downloads the new segment, and checks that it continues the last one, as a restore does. */
  private void readBack(ArchiveCatalog written, ArchiveCatalog before) {
    var object = written.segmentId().object();
    var stored = archive.segment(object);
    var skipsWrites =
        written.inventory().gaps().contains(ArchiveInventory.Gap.permanentAfter(before.end()))
            || before.startsNewChain();
    var linked = stored.segment().after(skipsWrites ? written.positions() : before.positions());
    if (!stored.catalog().equals(written)
        || !linked.map(ArchiveSegment::positions).equals(Optional.of(written.positions()))) {
      throw archive.damaged(object + " is read back with other content");
    }
  }

  /**
   * Step 5, which each node takes. The record on disk comes first: without it, a restarted node
   * could take a lost archive for a new one, although the backlog is already gone.
   */
  private void confirm(ArchiveCatalog catalog) {
    lastSeen.advanceTo(catalog.segmentId());
    reportedDamage().filter(it -> !it.affectsAnyChainOf(catalog)).ifPresent(this::dismiss);
    status = status.withConfirmed(catalog, nanoTime.getAsLong());
    overriddenNanos = OptionalLong.empty();
    isUrgent = false;
    uploads.onArchiveAdvanced();
    cluster.trimBacklog(catalog.positions());
  }

  // A round of the other nodes.

  /** Confirms the archiver's newest segment, and throws its problem, so that all nodes show it. */
  private void followArchiver(List<ArchiveReport> all) {
    var written = ArchiveReport.newestSeen(all.stream().filter(ArchiveReport::isWriting).toList());
    if (written.filter(this::needsConfirmation).isPresent()) {
      var object = written.get().object();
      confirm(archive.catalogIfIntact(object).orElseThrow(() -> notVisibleHere(object)));
      elapsed.take(); // Discards the time, because the archiver has counted it.
    }
    var failed = all.stream().flatMap(it -> it.problem().stream()).findFirst();
    if (failed.isPresent()) {
      throw new BackupException(
          failed.get().isRefusal() ? BackupException.Reason.REFUSED : BackupException.Reason.FAILED,
          failed.get().reason());
    }
  }

  /** False for the confirmed segment, and for an older one that a deposed archiver reports. */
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

  // Requests of the background tasks.

  private <T> CompletableFuture<T> request(Supplier<CompletableFuture<T>> action) {
    return CompletableFuture.supplyAsync(action, mailbox).thenCompose(result -> result);
  }

  /**
   * Changes the inventory, for example to add a base backup. A catalog is only stored with a
   * segment, so this causes an extra round. The change outlasts rounds that fail.
   *
   * @param generation the generation in which the caller has found the reason for the change
   * @return completes when a confirmed segment has the change; fails if the generation ends first
   */
  CompletableFuture<Void> update(
      ArchiveGeneration generation, UnaryOperator<ArchiveInventory> edit) {
    return request(
        () -> {
          var change = new Change(edit, new CompletableFuture<>());
          own(generation).changes.add(change);
          schedule.hurry();
          return change.recorded();
        });
  }

  /** Ends when the changes that were requested so far are recorded or dropped. */
  CompletableFuture<?> pendingChanges() {
    return request(
        () ->
            CompletionStages.all(
                ownGeneration.stream()
                    .flatMap(own -> own.changes.stream().map(Change::recorded))
                    .toList()));
  }

  /** Ends this node's generation, and runs a round in a new one. Returns as {@link #catchUp}. */
  CompletableFuture<ArchiveCatalog> beginGeneration(ArchiveGeneration after) {
    return request(
        () -> {
          own(after).isEnding = true;
          return nextRound();
        });
  }

  /** A background task can take hours, in which another node may become the archiver. */
  private OwnGeneration own(ArchiveGeneration generation) {
    return ownGeneration
        .filter(it -> it.generation.equals(generation))
        .orElseThrow(Archiver::generationHasEnded);
  }

  /**
   * Returns the confirmed catalog.
   *
   * @throws CancellationException unless this node still writes the generation
   */
  ArchiveCatalog requireWriting(ArchiveGeneration generation) {
    return catalogIfWriting()
        .filter(it -> it.generation().equals(generation) && cluster.isArchiver())
        .orElseThrow(Archiver::generationHasEnded);
  }

  private static CancellationException generationHasEnded() {
    return new CancellationException("Another generation of the archive has begun.");
  }

  // Requests of operators, and of nodes that stop.

  /**
   * Records in the catalog that a base backup is due, so that the request survives a restart.
   *
   * @return false unless this node is the archiver, and its last round has succeeded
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

  /** After a refusal, lets the next rounds write although the {@link OwnershipCheck} objects. */
  void overrideOwnershipCheck() {
    mailbox.execute(
        () -> {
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
   * Begins a round at once, in which the ownership check skips its wait. A node that stops needs a
   * last upload.
   */
  void hurry() {
    mailbox.execute(
        () -> {
          isUrgent = true;
          schedule.hurry();
        });
  }

  /**
   * Like {@link #hurry}. If another node is the archiver, the round also asks it to hurry.
   *
   * @return a confirmed catalog whose segments have all writes that were acknowledged before this
   *     call. It fails at the end of a round that has failed, or in which this node has not written
   */
  CompletableFuture<ArchiveCatalog> catchUp() {
    return request(
        () -> {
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

  /** Keeps damage that an operator's read has found, until the {@link ArchiveScrub} checks it. */
  void reportDamage(ArchiveDamage damage) {
    damageReport.set(new DamageReport(damage, nanoTime.getAsLong()));
  }

  /** The last reported damage, as long as the catalog counts on the damaged object. */
  Optional<ArchiveDamage> reportedDamage() {
    var now = status;
    return Optional.ofNullable(damageReport.get())
        .filter(
            it ->
                now.isWriting()
                    || nanoTime.getAsLong() - it.nanos() < DAMAGE_WARNING_DURATION.toNanos())
        .map(DamageReport::damage)
        .filter(it -> now.confirmed().filter(it::affectsAnyChainOf).isPresent());
  }

  /** Forgets damage that has been checked, unless other damage was reported meanwhile. */
  void dismiss(ArchiveDamage checked) {
    damageReport.updateAndGet(it -> it != null && it.damage().equals(checked) ? null : it);
  }

  // What this node knows.

  ArchiverStatus status() {
    return status;
  }

  /** The confirmed catalog, if this node is the archiver and has written it. */
  Optional<ArchiveCatalog> catalogIfWriting() {
    return status.catalogIfWriting();
  }

  /** Whether a round has found that the cluster must not write to the location. */
  boolean isRefused() {
    return status.refusal().isPresent();
  }

  /** The time since this node has last confirmed a segment, or else since its start. */
  Duration timeSinceProgress() {
    return Duration.ofNanos(nanoTime.getAsLong() - status.confirmedNanos());
  }

  /** Whether this node has ever confirmed a segment at this location. May read its disk. */
  boolean hasSeenSegment() {
    return Optional.ofNullable(lastSeen).orElseGet(readLastSeen).segmentId().isPresent();
  }

  /** Empty while the node starts. */
  Optional<ArchiveReport> report() {
    var now = status;
    return Optional.ofNullable(lastSeen)
        .map(
            seen ->
                new ArchiveReport(
                    seen.location(),
                    seen.segmentId(),
                    seen.identityMatch(),
                    now.archiverId(),
                    now.isWriting(),
                    now.problem()));
  }
}
