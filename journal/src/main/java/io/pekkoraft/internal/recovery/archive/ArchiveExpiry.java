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
 * The background task that enforces {@code archive.retention} for the archive (the continuous
 * backup). It deletes data that is not needed for a restore to any time within the retention
 * period.
 *
 * <p>The archive is divided into consecutively numbered {@linkplain ArchiveGeneration generations}.
 * A generation is a folder with the objects (files) that one node has uploaded during one period,
 * which normally lasts at most a day. This task deletes only whole generations.
 *
 * <p>Deleting each object by its age would be wrong, because a restore needs the last base backup
 * (full backup) before the target time and all segments (the subsequent writes) from that backup
 * on. Older data therefore expires only when a later base backup is as old as the retention period,
 * has not failed a restore drill (a test restore), and is still intact. For example, with a
 * retention of 7 days and base backups on days 0 and 7, the first backup and the segments of the
 * first week expire on day 14.
 *
 * <p>Expired generations are first removed from the {@link ArchiveCatalog}. Their objects are
 * deleted after a grace period of up to an hour, which gives a running restore time to finish. Ages
 * are measured in {@link ElapsedTime}, which counts only the time during which the cluster runs. A
 * wall clock that jumps ahead therefore does not cause any deletion. This class is not thread-safe.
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

  /**
   * Returns how long the next expiry is overdue according to the wall clock, for a warning in the
   * archive's status. Returns zero if the expiry is not overdue by more than an hour.
   */
  static Duration delay(ArchiveCatalog catalog, Duration retention, Instant now) {
    return catalog.inventory().bases().stream()
        .skip(1)
        .findFirst()
        .map(next -> Duration.between(next.time().plus(retention), now))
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
   * Returns the base backup before which all data can expire. This is the newest backup that has
   * been restorable for the whole retention period and has not failed its restore drill. Returns
   * empty if there is no such backup, or if nothing older is left to expire.
   */
  private Optional<BaseBackup> oldestNeeded(ArchiveCatalog catalog) {
    var retention = archiver.periods().retention();
    return catalog.chains().stream()
        .map(BackupChain::base)
        .filter(it -> catalog.elapsedMillis() - it.elapsedMillis() >= retention.toMillis())
        .filter(it -> it.drill() != BaseBackup.DrillResult.FAILED)
        .reduce((older, newer) -> newer)
        .filter(it ->
            !it.equals(catalog.inventory().bases().get(0))
                || it.generation().number() > catalog.inventory().expired().below());
  }

  /**
   * The first phase of an expiry. This job verifies the oldest base backup that must be kept and,
   * if that backup is intact, removes the older backups and archive generations from the catalog.
   */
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
        // Start the grace period at the current time, because the verification may have taken
        // hours.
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
   * The second phase of an expiry. This job deletes, in small steps, the archive generations whose
   * grace period has elapsed.
   *
   * <p>The segments and the backups of a generation are each numbered from 1, and this job finds
   * them by probing which numbers exist. It deletes them from the highest number to the lowest, so
   * that an interruption leaves no gap that would hide the remaining objects.
   *
   * <p>A node starts an {@link ArchiveGeneration} by creating a marker object with the generation's
   * number. The markers are kept, because the search for the newest generation relies on markers
   * that are numbered consecutively from 1.
   */
  private final class Deletion implements BackgroundJob {
    private final ArchiveGeneration own;
    private final int below;

    /** The number of the next archive generation to delete. */
    private int number;

    /**
     * The remaining deletions for the archive generation that is currently being deleted, which is
     * generation {@code number - 1}.
     */
    private final Deque<Runnable> actions = new ArrayDeque<>();

    Deletion(ArchiveCatalog catalog) {
      this.own = catalog.generation();
      this.below = catalog.inventory().expired().below();
      this.number = catalog.inventory().expired().deletedBelow();
      Invariant.check(
          below <= own.number(),
          "the deletion of the archive generations below %d must not include archive generation %d,"
              + " which is being written",
          below,
          own.number());
    }

    @Override
    public Next step() {
      archiver.requireWriting(own);
      if (!actions.isEmpty()) {
        actions.poll().run();
        // Abort if the marker of the generation that this node is writing is missing. The archive's
        // file system may then be unmounted, in which case deletions would appear to succeed but
        // delete nothing.
      } else if (!archive.has(own)) {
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
