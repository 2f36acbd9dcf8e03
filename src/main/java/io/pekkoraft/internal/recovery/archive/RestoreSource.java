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
 * The data that a restore or a standby reads: base backups, and the segments after them. An {@link
 * ArchiveTail} reads an archive, and a {@link SingleBackup} is the special case of one base backup
 * without segments.
 *
 * <p>Call {@link #refresh} first. The methods block, throw a {@link BackupException}, and never
 * write to the source. Not thread-safe.
 */
public sealed interface RestoreSource permits ArchiveTail, SingleBackup {
  /**
   * The result of planning a restore to a point.
   *
   * @param state the data with which the new cluster begins
   * @param base the base backup of the route, which shows the shape of the former cluster
   * @param info describes the restored data to the user
   */
  record Selection(ArchivedState state, Route route, BackupDirectory base, BackupInfo info) {}

  /**
   * The objects that a restore to a point reads.
   *
   * @param base the folder of the base backup
   * @param bytesBefore the size of all segments that the archive has received before the route
   * @param segmentBytes the size of the segments after the base backup
   */
  record Route(String base, long baseBytes, long bytesBefore, long segmentBytes) {
    /** The progress of the whole restore, when a fraction of the base backup is loaded. */
    public BackupProgress withinBase(double fraction) {
      return at((long) (fraction * baseBytes));
    }

    /**
     * The progress of the whole restore, when a segment is applied.
     *
     * @param archivedBytes see {@link ArchiveTail.Step#archivedBytes}
     */
    public BackupProgress afterSegment(long archivedBytes) {
      return at(baseBytes + Math.max(0, Math.min(segmentBytes, archivedBytes - bytesBefore)));
    }

    private BackupProgress at(long bytes) {
      return new BackupProgressValue(bytes, (double) bytes / Math.max(1, baseBytes + segmentBytes));
    }
  }

  ObjectStore store();

  /** Finds the newest segment. */
  void refresh();

  /** Identifies the data, so that a restore never resumes from another source. */
  long clusterId();

  /** The end of the newest segment. No base backup may lead there. */
  ArchiveCut end();

  /** Plans a restore. The error says what can be restored instead. */
  Selection select(RestorePoint point);

  /**
   * The newest base backup that leads to a goal.
   *
   * @param firstSegment the base must need no segment before this one
   * @param isUsable gets the folder of a base
   */
  Optional<ArchiveTail.Base> baseFor(
      ArchiveCut goal, long firstSegment, Predicate<String> isUsable);

  /** Opens the base backup in a folder. */
  BackupDirectory open(String folder);

  /** Adds to the error of a base backup what can be restored without that backup. */
  BackupException explain(BackupException error, String folder);

  /**
   * Reads the next segment on the way to a goal.
   *
   * @return empty if the source does not continue {@code from}, because it has a gap there, has
   *     expired, or has another history
   * @throws BackupException with the reason {@code DAMAGED} if that segment is missing or damaged
   */
  Optional<ArchiveTail.Step> next(ArchiveCut from, ArchiveCut goal);
}
