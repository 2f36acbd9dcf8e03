package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies base backups (full backups) and segments (the subsequent writes) in the archive (the
 * continuous backup) on behalf of the {@link BackgroundTasks}. If an object is missing or corrupt,
 * this class records that in the {@link ArchiveCatalog}. A point in time whose restore needs that
 * object is then no longer reported as restorable. In addition, {@link ArchiveHealth} reports a
 * warning, and the {@link BaseBackupTask} takes a new base backup. Nothing is deleted.
 *
 * <p>A single failed read is not proof of damage, because all objects appear to be missing while
 * the archive's file system is not mounted. After a failed read, this class therefore looks for an
 * object that must exist: the <em>marker</em> that this node created when it began to write the
 * current {@link ArchiveGeneration}. Damage is recorded only if the marker is found and a second
 * read also fails.
 *
 * <p>The check methods block while they read the archive. A boolean result is true if the object
 * passes the check.
 */
final class DamageCheck {
  private static final Logger LOG = LoggerFactory.getLogger(DamageCheck.class);

  private final Archive archive;
  private final Archiver archiver;

  DamageCheck(Archive archive, Archiver archiver) {
    this.archive = archive;
    this.archiver = archiver;
  }

  void checkFilesExist(ArchiveCatalog catalog, BaseBackup base) {
    check(catalog, () -> archive.base(base), () -> inventory -> inventory.withMissing(base, true));
  }

  /**
   * Checks a base backup by running the caller's {@code read}, and records any damage that the read
   * finds. Returns true if the backup passes the check.
   */
  boolean checkBase(ArchiveCatalog catalog, BaseBackup base, Runnable read) {
    return check(catalog, read, () -> lossOf(base));
  }

  private UnaryOperator<ArchiveInventory> lossOf(BaseBackup base) {
    return archive.hasAllFilesOf(base)
        ? inventory -> inventory.withDamaged(base)
        : inventory -> inventory.withMissing(base, true);
  }

  Reading read(ArchiveCatalog catalog, BaseBackup base, Throttle throttle) {
    return new Reading(catalog, base, throttle);
  }

  /**
   * A job that verifies the checksums of all files of a base backup, one chunk per step. If it
   * finds damage, the job reads the backup a second time before it records the damage.
   */
  final class Reading implements BackgroundJob {
    private enum State {
      FIRST_READ,
      SECOND_READ,
      INTACT,
      LOST
    }

    private final ArchiveCatalog catalog;
    private final BaseBackup base;
    private final Throttle throttle;
    private State state = State.FIRST_READ;

    /**
     * The verification that is in progress. Empty before the first and before the second read of
     * the backup.
     */
    private Optional<BackupDirectory.Verification> files = Optional.empty();

    private Reading(ArchiveCatalog catalog, BaseBackup base, Throttle throttle) {
      this.catalog = catalog;
      this.base = base;
      this.throttle = throttle;
    }

    @Override
    public Next step() {
      archiver.requireWriting(catalog.generation());
      try {
        return readChunk();
      } catch (BackupException e) {
        if (e.reason() != BackupException.Reason.DAMAGED) {
          throw e;
        }
        return onDamage(e);
      }
    }

    private Next readChunk() {
      if (files.isEmpty()) {
        var restore = RollForward.of(archive, catalog, base, catalog.end());
        files = Optional.of(restore.base().verification());
      }
      var size = files.get().next();
      if (size >= 0) {
        return Next.after(throttle.pauseAfter(size));
      }
      state = State.INTACT;
      return Next.END;
    }

    private Next onDamage(BackupException damage) {
      close();
      if (state == State.FIRST_READ) {
        requireMarker(catalog);
        state = State.SECOND_READ;
        return Next.NOW;
      }
      state = State.LOST;
      if (!base.isDamaged()) {
        record(catalog, damage, lossOf(base));
      }
      return Next.END;
    }

    /** Returns true if the job has finished and found all files intact. */
    boolean isIntact() {
      return state == State.INTACT;
    }

    @Override
    public void close() {
      files.ifPresent(BackupDirectory.Verification::close);
      files = Optional.empty();
    }
  }

  boolean checkSegment(ArchiveCatalog catalog, long segment) {
    return checkSegment(catalog, segment, () -> archive.segment(catalog.objectOf(segment)));
  }

  /**
   * Checks a segment by running the caller's {@code read}, which may also detect that the segment
   * does not continue the previous segment. If the check fails, this method records in the catalog
   * that the archive has a gap (a place that no restore can cross). Returns true if the segment
   * passes the check.
   */
  boolean checkSegment(ArchiveCatalog catalog, long segment, Runnable read) {
    return check(
        catalog,
        read,
        () -> {
          var isMissing = !archive.hasIntactSegment(catalog.objectOf(segment));
          var gap = new ArchiveInventory.Gap(endBefore(catalog, segment), isMissing);
          return inventory -> inventory.with(gap);
        });
  }

  /**
   * Returns the position in the archive at which the segment before {@code segment} ends. If the
   * catalog of that earlier segment is also missing or corrupt, only the segment's number is known,
   * and the other fields of the position are 0.
   */
  private ArchivePosition endBefore(ArchiveCatalog catalog, long segment) {
    return Optional.of(segment - 1)
        .filter(before -> before >= catalog.firstSegment())
        .flatMap(before -> archive.catalogIfIntact(catalog.objectOf(before)))
        .map(ArchiveCatalog::end)
        .orElse(new ArchivePosition(segment - 1, 0, 0));
  }

  private boolean check(
      ArchiveCatalog catalog,
      Runnable read,
      Supplier<UnaryOperator<ArchiveInventory>> recordDamage) {
    if (Archive.damageOf(read).isEmpty()) {
      return true;
    }
    requireMarker(catalog);
    var damage = Archive.damageOf(read);
    damage.ifPresent(it -> record(catalog, it, recordDamage.get()));
    return damage.isEmpty();
  }

  private void requireMarker(ArchiveCatalog catalog) {
    if (!archive.has(catalog.generation())) {
      throw new CancellationException("The archive has vanished.");
    }
  }

  private void record(
      ArchiveCatalog catalog, BackupException damage, UnaryOperator<ArchiveInventory> change) {
    LOG.error("{}", damage.getMessage());
    var loss = new ArchiveInventory.Loss(damage.getMessage(), catalog.elapsedMillis());
    archiver.update(catalog.generation(), inventory -> change.apply(inventory).with(loss));
  }
}
