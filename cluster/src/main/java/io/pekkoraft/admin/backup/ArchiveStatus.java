package io.pekkoraft.admin.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * The status of the archive, which is the continuous backup that provides point-in-time recovery.
 * The status shows the latest time to which the cluster could be restored if all nodes were lost
 * now. It is based on what this node has read back from the archive, so the times that different
 * nodes report may differ by a few seconds. Obtain the status from {@code Backups.archive()}.
 * Instances are immutable.
 */
@ApiMayChange
@DoNotInherit
public interface ArchiveStatus {
  /** The location of the archive, which is a directory or an S3 address. */
  String location();

  /**
   * The newest time that can be restored. A restore to this time includes all writes to the event
   * store that were acknowledged before it, within a clock skew of 1 second. The application's own
   * state machines may be restored to an older state.
   *
   * <p>The result is empty until the first base backup (a full backup in the archive) is complete
   * and this node has read the archive. It is also empty if damage or a wrong clock has left no
   * restorable time, and while the cluster {@linkplain #refused refuses} to write to the archive's
   * location, for example because the location was emptied. In the last case, {@link #problem}
   * gives the reason.
   */
  Optional<Instant> newest();

  /**
   * The time that has passed since {@link #newest}, or since this node started if {@link #newest}
   * is empty. Writes from this period may not be archived yet, so compare the age with your
   * recovery point objective (RPO). The age normally stays below about twice {@code
   * pekko-raft.archive.interval}, even while the application writes nothing.
   */
  Duration age();

  /**
   * A message for an operator that explains why the archive's uploads or checks fail, or empty if
   * they succeed. Such a failure does not affect the application's writes.
   */
  Optional<String> problem();

  /**
   * True if the cluster refuses to write to the archive's location, for example because the
   * location belongs to another cluster. Unlike an outage, this condition usually requires action
   * by an operator. {@link #problem} explains what to do.
   */
  boolean refused();

  /**
   * The result of the last restore drill, which is the test restore that {@code pekko-raft backup
   * verify --restore} performs. The result is empty until this node has read the result of a drill
   * from the archive.
   */
  Optional<RestoreDrill> lastDrill();

  /**
   * Messages for an operator about faults that do not stop the archive. The list is normally empty.
   * A warning reports one of these conditions:
   *
   * <ul>
   *   <li>An object in the archive was damaged, or some points in time can no longer be restored.
   *       This is normally reported for up to a day.
   *   <li>The newest times cannot be restored, because a clock has jumped or the nodes' clocks
   *       disagree.
   *   <li>The verification of the archive, or the deletion of its old data, is overdue.
   * </ul>
   */
  List<String> warnings();
}
