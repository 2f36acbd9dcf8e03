package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The data that a restore or a standby (a restore that keeps applying the newest writes) reads:
 * base backups (full backups), and the segments with the writes that follow them. An {@link
 * ArchiveTail} reads this data from a backup archive. A {@link SingleBackup} is the special case of
 * one base backup without segments. Positions in the data are given as an {@link ArchiveCut}, which
 * identifies the state of all event groups (the Raft groups that store the event store's entities)
 * at one point.
 *
 * <p>Call {@link #refresh} before reading from the source. The methods block, throw a {@link
 * BackupException} on failure, and never write to the source. Implementations need not be
 * thread-safe.
 */
public sealed interface RestoreSource permits ArchiveTail, SingleBackup {
  /**
   * The result of planning a restore to a {@link RestorePoint}.
   *
   * @param state identifies the data with which the restored cluster starts
   * @param base the base backup from which the restore starts. Its manifest describes the groups
   *     and replicas of the cluster that was backed up
   * @param info a description of the restored data for the user
   */
  record Selection(ArchivedState state, Route route, BackupDirectory base, BackupInfo info) {}

  /**
   * Describes the data that a restore reads, from which the restore's progress is computed.
   *
   * @param base the folder of the base backup
   * @param bytesBefore the total size of all segments that were uploaded to the archive before the
   *     first segment that the restore needs
   * @param segmentBytes the total size of the segments that the restore reads after the base backup
   */
  record Route(String base, long baseBytes, long bytesBefore, long segmentBytes) {
    /**
     * Returns the progress of the whole restore when the given fraction of the base backup has been
     * loaded.
     */
    public BackupProgress withinBase(double fraction) {
      return at((long) (fraction * baseBytes));
    }

    /**
     * Returns the progress of the whole restore after a segment has been applied.
     *
     * @param archivedBytes the total size of all segments up to and including that segment; see
     *     {@link ArchiveTail.Step#archivedBytes}
     */
    public BackupProgress afterSegment(long archivedBytes) {
      return at(baseBytes + Math.max(0, Math.min(segmentBytes, archivedBytes - bytesBefore)));
    }

    private BackupProgress at(long bytes) {
      return new BackupProgressValue(bytes, (double) bytes / Math.max(1, baseBytes + segmentBytes));
    }
  }

  ObjectStore store();

  /**
   * Searches for the newest segment, so that the other methods see data that was added since the
   * last call.
   */
  void refresh();

  /**
   * Returns an id of the source's data, which prevents an interrupted restore from resuming with a
   * different source.
   */
  long clusterId();

  /**
   * Returns the position at the end of the newest segment. This does not guarantee that the
   * position can be restored, because there may be no base backup from which it can be reached.
   */
  ArchiveCut end();

  /**
   * Plans a restore to {@code point}. If the point cannot be restored, the exception normally
   * explains what can be restored instead.
   */
  Selection select(RestorePoint point);

  /**
   * Returns a base backup from which {@code goal} can be reached, normally the newest one, or empty
   * if there is no such backup.
   *
   * @param firstSegment the number of the oldest segment that may be used. Segments are numbered in
   *     ascending order, and a base backup that needs an older segment is excluded
   * @param isUsable receives the folder of a base backup, and returns false to exclude that backup
   */
  Optional<ArchiveTail.Base> baseFor(
      ArchiveCut goal, long firstSegment, Predicate<String> isUsable);

  /** Opens the base backup in the given folder. */
  BackupDirectory open(String folder);

  /**
   * Takes an error from reading the base backup in {@code folder}, and adds an explanation of what
   * can be restored without that backup, where the source offers an alternative.
   */
  BackupException explain(BackupException error, String folder);

  /**
   * Reads the segment that follows {@code from} on the way to {@code goal}.
   *
   * @return empty if the source does not continue from {@code from}. That happens if the following
   *     writes were never archived, or if their segments were deleted after the retention period.
   *     It also happens if the histories have diverged, which means that {@code from} includes
   *     other writes than the source has recorded up to that point
   * @throws BackupException with the reason {@code DAMAGED} if the segment is missing or corrupt
   */
  Optional<ArchiveTail.Step> next(ArchiveCut from, ArchiveCut goal);
}
