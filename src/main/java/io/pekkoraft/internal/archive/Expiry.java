package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.backup.BackupDirectory;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/**
 * Enforces {@code archive.retention}: deletes the generations that no restore within that time
 * needs.
 *
 * <p>Deleting each object by its age would be wrong, because a restore needs the base backup before
 * its time, and all segments since. So older data expires only when a later base backup is as old
 * as the retention, has not failed its drill, and is still intact. Example: with a retention of 7
 * days and base backups on days 0 and 7, the first backup and the segments of the first week expire
 * on day 14.
 *
 * <p>Expired generations first leave the catalog. They are deleted after a grace time of up to an
 * hour, in which a running restore can end. Ages are measured in {@link ElapsedTime}, so a wall
 * clock that jumps ahead deletes nothing. Not thread-safe.
 */
final class Expiry {
  private static final Duration MAX_GRACE = Duration.ofHours(1);

  private final Archive archive;
  private final Archiver archiver;
  private final DamageCheck damageCheck;
  private final ArchiveSettings settings;
  private final IntConsumer throttle;

  Expiry(
      Archive archive,
      Archiver archiver,
      DamageCheck damageCheck,
      ArchiveSettings settings,
      IntConsumer throttle) {
    this.archive = archive;
    this.archiver = archiver;
    this.damageCheck = damageCheck;
    this.settings = settings;
    this.throttle = throttle;
  }

  static Duration grace(ArchiveSettings settings) {
    return Collections.min(List.of(MAX_GRACE, settings.baseInterval().dividedBy(4)));
  }

  /** How late the next expiry is by the wall clock, for a warning; zero up to an hour. */
  static Duration delay(Catalog catalog, ArchiveSettings settings, Instant now) {
    return catalog.inventory().bases().stream()
        .skip(1)
        .findFirst()
        .map(next -> Duration.between(next.time().plus(settings.retention()), now))
        .filter(delay -> delay.compareTo(MAX_GRACE) > 0)
        .orElse(Duration.ZERO);
  }

  void runIfDue(Catalog catalog) {
    var generation = catalog.generation();
    var expired = catalog.inventory().expired();
    if (expired.deletedBelow() < expired.below()) {
      if (catalog.elapsedMillis() - expired.elapsedMillis() >= grace(settings).toMillis()) {
        IntStream.range(expired.deletedBelow(), expired.below())
            .forEach(it -> delete(it, generation));
        archiver.update(generation, inventory -> inventory.deletedBelow(expired.below()));
      }
      return;
    }
    oldestNeeded(catalog)
        .filter(base -> isStillIntact(catalog, base))
        .ifPresent(base -> expireBefore(base, generation));
  }

  /**
   * Reads the elapsed time anew for the grace time, because the check before may have taken hours.
   */
  private void expireBefore(BaseBackup base, Generation generation) {
    archiver
        .catalogIfWriting()
        .ifPresent(
            now ->
                archiver.update(
                    generation, inventory -> inventory.expiredBefore(base, now.elapsedMillis())));
  }

  /**
   * The newest base backup that has been restorable for the whole retention, if anything precedes
   * it.
   */
  private Optional<BaseBackup> oldestNeeded(Catalog catalog) {
    return catalog.chains().stream()
        .map(BackupChain::base)
        .filter(
            it -> catalog.elapsedMillis() - it.elapsedMillis() >= settings.retention().toMillis())
        .filter(it -> it.drill() != BaseBackup.DrillResult.FAILED)
        .reduce((older, newer) -> newer)
        .filter(
            it ->
                !it.equals(catalog.inventory().bases().get(0))
                    || it.generation().number() > catalog.inventory().expired().below());
  }

  private boolean isStillIntact(Catalog catalog, BaseBackup base) {
    return damageCheck.verifyBase(catalog, base, throttle);
  }

  /**
   * Deletes the objects of a generation from the last to the first, so that the rest can be found
   * after an interruption. Its marker stays, because the search for the newest generation counts
   * the markers from 1.
   */
  private void delete(int number, Generation own) {
    var store = archive.store();
    archive
        .generation(number)
        .ifPresent(
            generation -> {
              LongPredicate isBegun =
                  it -> archive.has(generation.base(it) + BackupDirectory.MANIFEST);
              for (var base = NewestSegment.lastExisting(isBegun, 0); base > 0; base--) {
                BackupDirectory.delete(store, generation.base(base), List.of());
              }
              new ArchivedMachines(archive).delete(generation);
              LongPredicate isWritten = it -> archive.has(generation.segment(it));
              for (var segment = NewestSegment.lastExisting(isWritten, 0); segment > 0; segment--) {
                store.delete(generation.segment(segment));
              }
            });
    store.list(Generation.folderOf(number)).keySet().forEach(store::delete);
    if (!archive.has(own)) { // Without the mount, the objects only seem to be deleted.
      throw new CancellationException("The archive has vanished.");
    }
  }
}
