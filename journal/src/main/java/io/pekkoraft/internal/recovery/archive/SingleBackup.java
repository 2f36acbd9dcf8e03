package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.SavedEventGroups;
import io.pekkoraft.internal.recovery.backup.SavedMachines;
import io.pekkoraft.internal.recovery.backup.SavedSnapshots;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Presents a single backup as a backup archive, so that the same code can restore both backups and
 * archives. An archive consists of base backups (full backups) and segments (the writes that follow
 * them). This source has one base backup and no segments, so the only point that can be restored is
 * the instant of the backup. This class is immutable.
 */
public final class SingleBackup implements RestoreSource {
  private final BackupDirectory backup;
  private final BackupInfo info;
  private final ArchiveCut cut;

  public SingleBackup(BackupDirectory backup) {
    this.backup = backup;
    this.info = backup.info();
    this.cut =
        new ArchiveCut(
            new ArchivePosition(0, 0, info.time().toEpochMilli()),
            new ArchiveGeneration(0, info.id()),
            backup.format(),
            SavedEventGroups.positions(backup.positions()));
  }

  @Override
  public ObjectStore store() {
    return backup.store();
  }

  @Override
  public void refresh() {
    // There is nothing to refresh, because a backup never changes.
  }

  /**
   * Returns an id that is derived from the id of the backup, not from the cluster. Two backups of
   * the same cluster must have different ids here, because a restore that started from one backup
   * cannot resume with the other.
   */
  @Override
  public long clusterId() {
    return UUID.nameUUIDFromBytes(info.id().getBytes(UTF_8)).getMostSignificantBits();
  }

  @Override
  public ArchiveCut end() {
    return cut;
  }

  @Override
  public Selection select(RestorePoint point) {
    if (!(point instanceof RestorePoint.Newest)) {
      throw new IllegalArgumentException("A single backup has only one point to restore.");
    }
    var state = new ArchivedState(cut, SavedSnapshots.of(SavedMachines.of(backup), backup));
    return new Selection(state, new Route(backup.folder(), info.bytes(), 0, 0), backup, info);
  }

  @Override
  public Optional<ArchiveTail.Base> baseFor(
      ArchiveCut goal, long firstSegment, Predicate<String> isUsable) {
    return Optional.of(new ArchiveTail.Base(backup.folder(), cut))
        .filter(base -> goal.equals(cut) && isUsable.test(base.folder()));
  }

  @Override
  public BackupDirectory open(String folder) {
    return backup;
  }

  @Override
  public BackupException explain(BackupException error, String folder) {
    return error;
  }

  @Override
  public Optional<ArchiveTail.Step> next(ArchiveCut from, ArchiveCut goal) {
    return Optional.empty();
  }
}
