package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.IntConsumer;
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
 * fails again. The methods block, and return whether the object is intact.
 */
final class DamageCheck {
  private static final Logger LOG = LoggerFactory.getLogger(DamageCheck.class);

  private final Archive archive;
  private final Archiver archiver;

  DamageCheck(Archive archive, Archiver archiver) {
    this.archive = archive;
    this.archiver = archiver;
  }

  void checkFilesExist(Catalog catalog, BaseBackup base) {
    check(catalog, () -> archive.base(base), () -> inventory -> inventory.withMissing(base, true));
  }

  /** Compares all files of a base backup with their checksums. */
  boolean verifyBase(Catalog catalog, BaseBackup base, IntConsumer throttle) {
    return checkBase(
        catalog, base, () -> archive.verifyBase(base, size -> throttle.accept((int) size)));
  }

  /** Checks a base backup with the caller's own read. */
  boolean checkBase(Catalog catalog, BaseBackup base, Runnable read) {
    return check(
        catalog,
        read,
        () ->
            archive.hasAllFilesOf(base)
                ? inventory -> inventory.withDamaged(base)
                : inventory -> inventory.withMissing(base, true));
  }

  boolean checkSegment(Catalog catalog, long segment) {
    return checkSegment(catalog, segment, () -> archive.segment(catalog.objectOf(segment)));
  }

  /**
   * Checks a segment with the caller's own read, which may also find that it does not continue the
   * previous one.
   */
  boolean checkSegment(Catalog catalog, long segment, Runnable read) {
    return check(
        catalog,
        read,
        () -> {
          var isMissing = !archive.hasIntactSegment(catalog.objectOf(segment));
          var gap = new Inventory.Gap(endBefore(catalog, segment), isMissing);
          return inventory -> inventory.with(gap);
        });
  }

  /**
   * The end of the previous segment. If that is lost too, its number suffices, because no restore
   * gets this far.
   */
  private ArchivePosition endBefore(Catalog catalog, long segment) {
    return Optional.of(segment - 1)
        .filter(before -> before >= catalog.firstSegment())
        .flatMap(before -> archive.catalogIfIntact(catalog.objectOf(before)))
        .map(Catalog::end)
        .orElse(new ArchivePosition(segment - 1, 0, 0));
  }

  private boolean check(
      Catalog catalog, Runnable read, Supplier<UnaryOperator<Inventory>> recordDamage) {
    var generation = catalog.generation();
    if (Archive.damageOf(read).isEmpty()) {
      return true;
    } else if (!archive.has(generation)) {
      throw new CancellationException("The archive has vanished.");
    }
    var damage = Archive.damageOf(read).map(BackupException::getMessage);
    if (damage.isPresent()) {
      LOG.error("{}", damage.get());
      var loss = new Inventory.Loss(damage.get(), catalog.elapsedMillis());
      var change = recordDamage.get();
      archiver.update(generation, inventory -> change.apply(inventory).with(loss));
    }
    return damage.isEmpty();
  }
}
