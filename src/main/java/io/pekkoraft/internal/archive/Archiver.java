package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.util.Causes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Uploads committed writes for point-in-time recovery. Each node has one instance, and calls {@link
 * #round} once per {@code archive.interval}. The node that leads the first event group is <em>the
 * archiver</em>: it uploads a segment with the new writes. The other nodes only check that they can
 * read the catalog of that segment.
 *
 * <p>A <em>segment</em> is one uploaded object. It begins with a {@link Catalog}, the table of
 * contents of the whole archive, whose {@link Inventory} lists the base backups and the gaps. A
 * {@link Generation} is a period in which one node writes to a folder of its own. Like a term in
 * Raft, a newer one shuts out a deposed archiver. A <em>refusal</em> is an error which says that
 * the cluster must not write to this location. A {@link BackupChain} is a base backup with the
 * segments that continue it.
 *
 * <p>A successful upload does not prove that a restore will find the writes. The object may be
 * damaged, or another node may have become the archiver, and continued from the segment before. So
 * a round of the archiver has five steps:
 *
 * <ol>
 *   <li>Make sure that it has a {@link Generation} to write to. A new one needs the {@link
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
 * <p>Thread-safe. One lock serializes the rounds, and readers get an immutable {@link
 * ArchiverStatus}.
 */
final class Archiver {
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

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final LastSeenSegment lastSeen;
  private final LongSupplier nanoTime;

  /** Held for a whole round. Fair, so that many rounds in a row don't starve {@link #update}. */
  private final Lock lock = new ReentrantLock(true);

  // Guarded by the lock.

  private final OwnershipCheck ownershipCheck;
  private final UploadPlanner uploads;

  /** Measures the time by which backups age. Counting it twice would expire them early. */
  private final ElapsedTime elapsed;

  /** Present from a passed ownership check until this node finds that it may no longer write. */
  private Optional<OwnGeneration> ownGeneration = Optional.empty();

  /** Whether the first round has looked for the segment that this node saw before its start. */
  private boolean hasLoadedLastSeen;

  /** Replaced only under the lock, and read without it. */
  private volatile ArchiverStatus status;

  // Requests from other threads, which must not wait for a round.

  /** When an operator has overridden the ownership check. Cleared when the archive advances. */
  private volatile OptionalLong overriddenNanos = OptionalLong.empty();

  /** Whether {@link #hurry} was called since the archive last advanced. */
  private volatile boolean isUrgent;

  /** The last report of damage that is not checked yet; null if there is none. */
  private final AtomicReference<DamageReport> damageReport = new AtomicReference<>();

  private record DamageReport(Damage damage, long nanos) {}

  /** The generation that this node writes, and how far it has come. */
  private static final class OwnGeneration {
    final Generation generation;

    /** The catalog that the next segment continues. At first, that of an earlier generation. */
    Catalog catalog;

    /**
     * An upload that has begun, and is not confirmed. A request that has timed out may still reach
     * the server. So the next round repeats the same bytes, and a name never has two contents.
     */
    Optional<UploadPlanner.Upload> unconfirmed = Optional.empty();

    OwnGeneration(OwnershipCheck.Start start) {
      this.generation = start.generation();
      this.catalog = start.catalog();
    }

    boolean hasSegments() {
      return !catalog.generations().isEmpty() && catalog.generation().equals(generation);
    }
  }

  /**
   * The clocks, randomness and sizes that a simulation replaces.
   *
   * @param newArchiverId returns a random {@link Generation#archiverId}
   * @param segmentBytes a segment ends at about this size before compression
   */
  record Environment(
      ClusterClock clock,
      LongSupplier nanoTime,
      Supplier<String> newArchiverId,
      int segmentBytes) {}

  Archiver(
      Archive archive,
      ArchivedCluster cluster,
      LastSeenSegment lastSeen,
      Duration interval,
      Environment environment) {
    this.archive = archive;
    this.cluster = cluster;
    this.lastSeen = lastSeen;
    this.nanoTime = environment.nanoTime();
    this.ownershipCheck =
        new OwnershipCheck(archive, cluster, interval, nanoTime, environment.newArchiverId());
    this.elapsed = new ElapsedTime(nanoTime, interval);
    this.uploads = new UploadPlanner(archive, cluster, environment, elapsed);
    this.status = ArchiverStatus.atStart(nanoTime.getAsLong());
  }

  /**
   * Uploads one segment if this node is the archiver, and otherwise reads the newest catalog.
   * Blocks. An exception says why the archive does not advance; the next round tries again.
   *
   * @return whether more writes may wait, so that the next round should follow at once
   */
  boolean round() {
    return locked(
        () -> {
          loadLastSeenOnce();
          if (cluster.isArchiver()) {
            return write(UnaryOperator.identity());
          }
          endGeneration();
          status = status.withProblem(Optional.empty());
          followArchiver(cluster.reports());
          return false;
        });
  }

  /**
   * Runs a task under the lock. After a refusal, each call throws it until the archive advances.
   */
  private boolean locked(BooleanSupplier task) {
    lock.lock();
    try {
      elapsed.tick();
      var result = task.getAsBoolean();
      if (status.refusal().isPresent()) {
        throw status.refusal().get();
      }
      return result;
    } catch (BackupException e) {
      if (Archive.isRefusal(e)) {
        status = status.withRefusal(e);
      }
      throw e;
    } finally {
      lock.unlock();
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

  // A round of the archiver.

  /**
   * Takes all steps, and keeps a failure for the other nodes to show. Returns as {@link #round}.
   *
   * @param change is applied to the catalog that the new segment continues
   */
  private boolean write(UnaryOperator<Catalog> change) {
    try {
      var hasMore = ensureGeneration() && appendSegment(ownGeneration.orElseThrow(), change);
      status = status.withProblem(Optional.empty());
      return hasMore;
    } catch (RuntimeException e) {
      var problem = new ArchiveReport.Problem(Causes.reasonOf(e), Archive.isRefusal(e));
      status = status.withProblem(Optional.of(problem));
      throw e;
    }
  }

  /** Step 1. Returns false if the ownership check needs another round. */
  private boolean ensureGeneration() {
    // While a new location is rolled out, some nodes still report on the old one.
    var others =
        cluster.reports().stream().filter(it -> it.location().equals(lastSeen.location())).toList();
    if (ownGeneration.filter(it -> canContinue(it, others)).isEmpty()) {
      endGeneration();
      var reports = Stream.concat(others.stream(), Stream.of(report())).toList();
      ownGeneration =
          ownershipCheck
              .tryBeginGeneration(reports, isOverridden(), isUrgent)
              .map(OwnGeneration::new);
      ownGeneration.ifPresent(it -> status = status.withArchiverId(it.generation.archiverId()));
      if (!ownGeneration.map(it -> it.catalog).equals(status.confirmed())) {
        elapsed.take(); // Discards the time, because another archiver may have counted it.
      }
    }
    return ownGeneration.isPresent();
  }

  /** Whether this node's last object still exists, and no node has seen a later segment. */
  private boolean canContinue(OwnGeneration own, List<ArchiveReport> others) {
    var exists =
        own.hasSegments()
            ? archive.has(own.catalog.segmentId().object())
            : archive.has(own.generation);
    return exists && ArchiveReport.newestSeen(others).filter(own.catalog::precedes).isEmpty();
  }

  /** Steps 2 to 5. Returns as {@link #round}. */
  private boolean appendSegment(OwnGeneration own, UnaryOperator<Catalog> change) {
    var isRetry = own.unconfirmed.isPresent();
    var upload = own.unconfirmed.orElseGet(() -> planUpload(own, change.apply(own.catalog)));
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
      return false;
    }

    own.unconfirmed = Optional.empty();
    own.catalog = upload.catalog();
    confirm(own.catalog);
    status = status.withWriting(true);
    return isRetry || upload.isPartial();
  }

  /** If the archive is not this cluster's history, the next round repeats the ownership check. */
  private UploadPlanner.Upload planUpload(OwnGeneration own, Catalog before) {
    try {
      return uploads.next(own.generation, before);
    } catch (RuntimeException e) {
      if (e instanceof SegmentBuilder.Diverged || Archive.isRefusal(e)) {
        endGeneration();
      }
      throw e;
    }
  }

  /** Downloads the new segment, and checks that it continues the last one, as a restore does. */
  private void readBack(Catalog written, Catalog before) {
    var object = written.segmentId().object();
    var stored = archive.segment(object);
    var skipsWrites =
        written.inventory().gaps().contains(Inventory.Gap.permanentAfter(before.end()))
            || before.startsNewChain();
    var linked = stored.segment().after(skipsWrites ? written.positions() : before.positions());
    if (!stored.catalog().equals(written)
        || !linked.map(Segment::positions).equals(Optional.of(written.positions()))) {
      throw archive.damaged(object + " is read back with other content");
    }
  }

  /**
   * Step 5, which each node takes. The record on disk comes first: without it, a restarted node
   * could take a lost archive for a new one, although the backlog is already gone.
   */
  private void confirm(Catalog catalog) {
    lastSeen.advanceTo(catalog.segmentId());
    reportedDamage().filter(it -> !it.affectsAnyChainOf(catalog)).ifPresent(this::dismiss);
    status = status.withConfirmed(catalog, nanoTime.getAsLong());
    overriddenNanos = OptionalLong.empty();
    isUrgent = false;
    uploads.onArchiveAdvanced();
    cluster.trimBacklog(catalog.positions());
  }

  private void endGeneration() {
    ownGeneration = Optional.empty();
    status = status.withWriting(false);
  }

  // A round of the other nodes.

  /** Confirms the archiver's newest segment, and throws its problem, so that all nodes show it. */
  private void followArchiver(List<ArchiveReport> reports) {
    var written =
        ArchiveReport.newestSeen(reports.stream().filter(ArchiveReport::isWriting).toList());
    if (written.filter(this::needsConfirmation).isPresent()) {
      var object = written.get().object();
      confirm(archive.catalogIfIntact(object).orElseThrow(() -> notVisibleHere(object)));
      elapsed.take(); // Discards the time, because the archiver has counted it.
    }
    var failed = reports.stream().flatMap(it -> it.problem().stream()).findFirst();
    if (failed.isPresent()) {
      throw new BackupException(
          failed.get().isRefusal() ? BackupException.Reason.REFUSED : BackupException.Reason.FAILED,
          failed.get().reason());
    }
  }

  /** False for the confirmed segment, and for an older one that a deposed archiver reports. */
  private boolean needsConfirmation(SegmentId written) {
    return lastSeen.segmentId().map(seen -> seen.compareTo(written) <= 0).orElse(true)
        && !status.confirmed().map(Catalog::segmentId).equals(Optional.of(written));
  }

  private BackupException notVisibleHere(String object) {
    return archive.refused(
        "lacks "
            + object
            + " on this node, although another node has written it. Check that all nodes reach"
            + " the same location.");
  }

  // For the background tasks. These methods block.

  /**
   * Changes the inventory, for example to add a base backup. A catalog is only stored with a
   * segment, so this runs an extra round.
   *
   * @param generation the generation in which the caller has found the reason for the change
   * @throws CancellationException if that generation has ended
   */
  void update(Generation generation, UnaryOperator<Inventory> change) {
    locked(
        () -> {
          requireOwn(generation);
          if (ownGeneration.flatMap(it -> it.unconfirmed).isPresent()) {
            write(
                UnaryOperator.identity()); // A retry keeps its bytes, so it can't take the change.
          }
          write(it -> owns(generation) ? it.with(change.apply(it.inventory())) : it);
          requireOwn(generation);
          return true;
        });
  }

  /** Ends this node's generation, and runs a round in a new one. Throws as {@link #update}. */
  void beginGeneration(Generation after) {
    locked(
        () -> {
          requireOwn(after);
          ownGeneration = Optional.empty();
          return write(UnaryOperator.identity());
        });
  }

  private boolean owns(Generation generation) {
    return ownGeneration.filter(it -> it.generation.equals(generation)).isPresent();
  }

  /**
   * A background task can take hours, in which another node may become the archiver. A round on
   * this node would then begin a new generation, and so depose that node.
   */
  private void requireOwn(Generation generation) {
    if (!owns(generation) || !cluster.isArchiver()) {
      throw new CancellationException("Another generation of the archive has begun.");
    }
  }

  // Requests of operators, and of nodes that stop.

  /**
   * Records in the catalog that a base backup is due, so that the request survives a restart.
   * Blocks.
   *
   * @return false unless this node is the archiver, and its last round has succeeded
   */
  boolean requestBase() {
    var now = status;
    var generation =
        now.catalogIfWriting().filter(it -> now.problem().isEmpty()).map(Catalog::generation);
    generation.ifPresent(it -> update(it, inventory -> inventory.withBaseRequestedIn(it.number())));
    return generation.isPresent();
  }

  /** Lets the next rounds write although the {@link OwnershipCheck} objects. */
  void overrideOwnershipCheck() {
    overriddenNanos = OptionalLong.of(nanoTime.getAsLong());
  }

  private boolean isOverridden() {
    return overriddenNanos.stream()
        .anyMatch(it -> nanoTime.getAsLong() - it < OVERRIDE_DURATION.toNanos());
  }

  /** Lets the ownership check skip its wait, because a node that stops needs a last upload. */
  void hurry() {
    isUrgent = true;
  }

  /** Keeps damage that an operator's read has found, until the {@link ArchiveScrub} checks it. */
  void reportDamage(Damage damage) {
    damageReport.set(new DamageReport(damage, nanoTime.getAsLong()));
  }

  /** The last reported damage, as long as the catalog counts on the damaged object. */
  Optional<Damage> reportedDamage() {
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
  void dismiss(Damage checked) {
    damageReport.updateAndGet(it -> it != null && it.damage().equals(checked) ? null : it);
  }

  // What this node knows. These methods take no lock.

  ArchiverStatus status() {
    return status;
  }

  /** The confirmed catalog, if this node is the archiver and has written it. */
  Optional<Catalog> catalogIfWriting() {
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

  ArchiveReport report() {
    var now = status;
    return new ArchiveReport(
        lastSeen.location(),
        lastSeen.segmentId(),
        lastSeen.identityMatch(),
        now.archiverId(),
        now.isWriting(),
        now.problem());
  }

  /** Searches the location for the newest catalog; empty if it can't be read. Blocks. */
  Optional<Catalog> newestStoredCatalog() {
    try {
      return NewestSegment.searchFrom(lastSeen.segmentId(), archive).catalog();
    } catch (BackupException e) {
      return Optional.empty();
    }
  }
}
