package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.backup.BackupDirectory;
import io.pekkoraft.internal.backup.BackupFiles;
import io.pekkoraft.internal.backup.BackupUpload;
import io.pekkoraft.internal.common.clock.ClusterClock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * Takes the base backups. A new one shortens a restore and lets older data expire, but uploads the
 * whole store. Daily backups of a store that grows by 1 % a day would upload a hundred times its
 * writes.
 *
 * <p>So a base backup is due when the segments since the last one have half of its size, but at
 * most daily, and at the latest after {@code archive.base-interval}. Example: after a backup of 10
 * GB, 2 GB of segments a day cause the next one in 2.5 days; with 0.1 GB a day, it comes after 7
 * days. A gap, damage, or an operator's request causes one at once. Not thread-safe.
 */
final class BaseBackupTask {
  /**
   * A base backup needs no new generation if the current one is younger than {@link
   * ArchiveSettings#minBaseInterval} divided by this: an hour by default.
   */
  private static final int YOUNG_GENERATION = 24;

  /** A generation may have this many segments even if a day has fewer rounds. */
  private static final int MIN_GENERATION_SEGMENTS = 100;

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final Archiver archiver;
  private final ArchiveSettings settings;
  private final ClusterClock clock;
  private final IntConsumer throttle;

  /** The generation that {@code attempts} counts for. */
  private Optional<Generation> attemptsIn = Optional.empty();

  /**
   * The number of backups begun in that generation. Each gets a new folder, even after a failure.
   */
  private long attempts;

  /** Caches the size of the newest base backup in bytes, by its folder. At most one entry. */
  private final Map<String, Long> sizes = new HashMap<>();

  /**
   * A backup that is uploaded, but not in the catalog yet. It may have taken hours, so after a
   * failed round only the update of the catalog is repeated.
   */
  private Optional<BaseBackup> unrecorded = Optional.empty();

  BaseBackupTask(
      Archive archive,
      ArchivedCluster cluster,
      Archiver archiver,
      ArchiveSettings settings,
      ClusterClock clock,
      IntConsumer throttle) {
    this.archive = archive;
    this.cluster = cluster;
    this.archiver = archiver;
    this.settings = settings;
    this.clock = clock;
    this.throttle = throttle;
  }

  void takeIfDue(Catalog catalog) {
    unrecorded = unrecorded.filter(it -> it.generation().equals(catalog.generation()));
    if (unrecorded.isPresent()) {
      addToCatalog(unrecorded.get());
      return;
    } else if (archiver.status().problem().isPresent()) {
      return;
    } else if (!isDue(catalog)) {
      limitGeneration(catalog.segmentId());
      return;
    }
    // Expiry deletes whole generations, so a base backup should be at the beginning of one.
    var first = archive.catalogIfIntact(catalog.generation().segment(1));
    var age = first.map(it -> catalog.elapsedMillis() - it.elapsedMillis()).orElse(Long.MAX_VALUE);
    if (age > settings.minBaseInterval().toMillis() / YOUNG_GENERATION
        || !catalog.inventory().followsBaseRequest(catalog.generation())) {
      archiver.beginGeneration(catalog.generation());
    }
    archiver.catalogIfWriting().ifPresent(this::take);
  }

  /** Begins a new generation after a day, because readers hold the listing of one in memory. */
  private void limitGeneration(SegmentId end) {
    var roundsPerDay = Duration.ofDays(1).dividedBy(settings.interval());
    if (end.ordinal() > Math.max(roundsPerDay, MIN_GENERATION_SEGMENTS)) {
      archiver.beginGeneration(end.generation());
    }
  }

  /**
   * True unless a usable base backup is newer than the last gap, loss and request, and not
   * outdated. Any loss counts, because a location that has lost one object may have lost more.
   */
  private boolean isDue(Catalog catalog) {
    long lossMillis = catalog.inventory().lastLoss().map(Inventory.Loss::elapsedMillis).orElse(0L);
    return catalog.inventory().bases().stream()
        .filter(base -> !base.isMissing() && catalog.inventory().gapAfter(base).isEmpty())
        .reduce((older, newer) -> newer)
        .filter(base -> base.elapsedMillis() >= lossMillis)
        .filter(base -> catalog.inventory().followsBaseRequest(base.generation()))
        .map(base -> isOutdated(base, catalog))
        .orElse(true);
  }

  private boolean isOutdated(BaseBackup base, Catalog catalog) {
    var now = clock.read();
    // An early base backup does no harm, so either measure of time suffices.
    var ageMillis =
        Math.max(
            catalog.elapsedMillis() - base.elapsedMillis(),
            now.isTrusted() ? now.millis() - base.time().toEpochMilli() : 0);
    if (ageMillis < settings.minBaseInterval().toMillis()) {
      return false;
    }
    return ageMillis >= settings.baseInterval().toMillis()
        || cluster.hasPlainGroups()
        || base.drill() == BaseBackup.DrillResult.FAILED
        || catalog.bytes() - base.bytesBefore() >= sizeOf(base) / 2;
  }

  private long sizeOf(BaseBackup base) {
    sizes.keySet().retainAll(Set.of(base.folder()));
    return sizes.computeIfAbsent(base.folder(), folder -> archive.base(base).info().bytes());
  }

  /**
   * Takes a backup, and adds it to the catalog.
   *
   * @param before a catalog that is already confirmed, so the backup has all its writes
   */
  private void take(Catalog before) {
    var generation = before.generation();
    BooleanSupplier isWanted =
        () ->
            cluster.isArchiver()
                && archiver
                    .catalogIfWriting()
                    .filter(it -> it.generation().equals(generation))
                    .isPresent();
    try (var cut = cluster.openCut()) {
      var offset = cluster.awaitWatermark(before.end().offset());
      attempts = attemptsIn.equals(Optional.of(generation)) ? attempts + 1 : 1;
      attemptsIn = Optional.of(generation);
      var stored = upload(generation, cut, isWanted);
      unrecorded =
          Optional.of(
              new BaseBackup(
                  generation,
                  attempts,
                  before.end().segment() + 1,
                  before.bytes(),
                  offset,
                  Optional.empty(),
                  0,
                  Instant.ofEpochMilli(clock.baselineMicros() / 1000),
                  BaseBackup.DrillResult.NOT_YET,
                  /* isMissing= */ false,
                  /* isDamaged= */ false));
      cut.stored(stored);
    }
    addToCatalog(unrecorded.orElseThrow());
  }

  private void addToCatalog(BaseBackup base) {
    archiver.update(base.generation(), inventory -> inventory.with(base));
    unrecorded = Optional.empty();
  }

  /** Writes the files, and reads them back. */
  private BackupInfo upload(Generation generation, BackupFiles files, BooleanSupplier isWanted) {
    var folder = generation.base(attempts);
    try (var upload = new BackupUpload(archive.store(), folder)) {
      upload.putAll(
          files,
          size -> {
            if (!isWanted.getAsBoolean()) {
              throw new CancellationException(
                  "The base backup is no longer needed from this node.");
            }
            throttle.accept(size);
          });
      upload.finish();
      var stored = new BackupDirectory(archive.store(), folder);
      stored.verifyFiles(size -> throttle.accept((int) size));
      if (!archive.has(generation)) { // The files may have gone to the disk under a missing mount.
        throw new CancellationException("The archive has vanished during a base backup.");
      }
      return stored.info();
    } catch (RuntimeException e) {
      discard(folder, files.files(), e);
      throw e;
    }
  }

  /** Deletes a failed backup. Its manifest stays, so that {@link Expiry} can find what remains. */
  private void discard(String folder, List<String> files, RuntimeException failure) {
    try {
      archive.store().delete(folder + BackupDirectory.CHECKSUMS);
      files.stream()
          .filter(file -> !file.equals(BackupDirectory.MANIFEST))
          .forEach(file -> archive.store().delete(folder + file));
    } catch (BackupException e) {
      failure.addSuppressed(e);
    }
  }
}
