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
 * Reads an object for a background task, and records in the catalog if it is lost. The times that
 * depend on the object then leave the restorable range, the status warns, and the {@link
 * BaseBackupTask} takes a new backup. Nothing is deleted.
 *
 * <p>One failed read is no proof, because all objects seem to be missing while a mount is away. So
 * damage counts only if the read fails, the marker of the generation is still there, and the read
 * fails again. The methods read the location, and return whether the object is intact.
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

  /** Checks a base backup with the caller's own read. */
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

  /** Compares all files of a base backup with their checksums, a chunk in each step. */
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

    /** Empty at the beginning of each read. */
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

    /** False until the last step. */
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
   * Checks a segment with the caller's own read, which may also find that it does not continue the
   * previous one.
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
   * The end of the previous segment. If that is lost too, its number suffices, because no restore
   * gets this far.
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
