package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.LongPredicate;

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
final class ArchiveExpiry implements BackgroundTasks.Task {
  private static final Duration MAX_GRACE = Duration.ofHours(1);

  private final Archive archive;
  private final Archiver archiver;
  private final DamageCheck damageCheck;
  private final ArchiveSettings settings;
  private final Throttle throttle;

  ArchiveExpiry(
      Archive archive,
      Archiver archiver,
      DamageCheck damageCheck,
      ArchiveSettings settings,
      Throttle throttle) {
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
  static Duration delay(ArchiveCatalog catalog, ArchiveSettings settings, Instant now) {
    return catalog.inventory().bases().stream()
        .skip(1)
        .findFirst()
        .map(next -> Duration.between(next.time().plus(settings.retention()), now))
        .filter(delay -> delay.compareTo(MAX_GRACE) > 0)
        .orElse(Duration.ZERO);
  }

  @Override
  public Optional<BackgroundJob> begin(ArchiveCatalog catalog) {
    var expired = catalog.inventory().expired();
    if (expired.deletedBelow() == expired.below()) {
      return oldestNeeded(catalog).map(base -> new Withdrawal(catalog, base));
    }
    var hasGraceEnded =
        catalog.elapsedMillis() - expired.elapsedMillis() >= grace(settings).toMillis();
    return hasGraceEnded ? Optional.of(new Deletion(catalog)) : Optional.empty();
  }

  /**
   * The newest base backup that has been restorable for the whole retention, if anything precedes
   * it.
   */
  private Optional<BaseBackup> oldestNeeded(ArchiveCatalog catalog) {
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

  /** Reads a base backup. If it is still intact, all that precedes it leaves the catalog. */
  private final class Withdrawal implements BackgroundJob {
    private final ArchiveGeneration own;
    private final BaseBackup base;
    private final DamageCheck.Reading reading;

    Withdrawal(ArchiveCatalog catalog, BaseBackup base) {
      this.own = catalog.generation();
      this.base = base;
      this.reading = damageCheck.read(catalog, base, throttle);
    }

    @Override
    public Next step() {
      var next = reading.step();
      if (reading.isIntact()) {
        // The grace time begins now, because the reading may have taken hours.
        var nowMillis = archiver.requireWriting(own).elapsedMillis();
        archiver.update(own, inventory -> inventory.expiredBefore(base, nowMillis));
      }
      return next;
    }

    @Override
    public void close() {
      reading.close();
    }
  }

  /**
   * Deletes the generations whose grace time has ended, a segment or a backup in each step. Within
   * each, it goes from the last to the first, so that the rest can be found after an interruption.
   * The markers stay, because the search for the newest generation counts them from 1.
   */
  private final class Deletion implements BackgroundJob {
    private final ArchiveGeneration own;
    private final int below;

    /** The next generation to look at. */
    private int number;

    /** What remains to be done for the one before it. */
    private final Deque<Runnable> actions = new ArrayDeque<>();

    Deletion(ArchiveCatalog catalog) {
      this.own = catalog.generation();
      this.below = catalog.inventory().expired().below();
      this.number = catalog.inventory().expired().deletedBelow();
      Invariant.check(
          below <= own.number(),
          "the deletion of the generations below %d must spare generation %d, which is being"
              + " written",
          below,
          own.number());
    }

    @Override
    public Next step() {
      archiver.requireWriting(own);
      if (!actions.isEmpty()) {
        actions.poll().run();
      } else if (!archive.has(own)) { // Without the mount, the objects only seem to be deleted.
        throw new CancellationException("The archive has vanished.");
      } else if (number < below) {
        var folder = ArchiveGeneration.folderOf(number);
        archive.generation(number++).ifPresent(this::planNumberedObjects);
        actions.add(() -> archive.store().list(folder).keySet().forEach(this::planObject));
      } else {
        archiver.update(own, inventory -> inventory.deletedBelow(below));
        return Next.END;
      }
      return Next.NOW;
    }

    private void planNumberedObjects(ArchiveGeneration generation) {
      LongPredicate isBegun = it -> archive.has(generation.base(it) + BackupDirectory.MANIFEST);
      for (var base = NewestSegment.lastExisting(isBegun, 0); base > 0; base--) {
        var folder = generation.base(base);
        actions.add(() -> BackupDirectory.delete(archive.store(), folder, List.of()));
      }
      var machines = new ArchivedMachines(archive);
      machines.foldersOf(generation).forEach(folder -> actions.add(() -> machines.delete(folder)));
      LongPredicate isWritten = it -> archive.has(generation.segment(it));
      for (var segment = NewestSegment.lastExisting(isWritten, 0); segment > 0; segment--) {
        planObject(generation.segment(segment));
      }
    }

    private void planObject(String name) {
      actions.add(() -> archive.store().delete(name));
    }
  }
}
