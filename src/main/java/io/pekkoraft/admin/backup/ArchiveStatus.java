package io.pekkoraft.admin.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * The state of the continuous archive, which provides point-in-time recovery: up to which time the
 * cluster could be restored if all nodes were lost now. It rests on what this node has read back
 * from the archive, so nodes may differ by a few seconds. Get it from {@code Backups.archive()}.
 * Immutable.
 */
@ApiMayChange
@DoNotInherit
public interface ArchiveStatus {
  /** The directory, or the address in S3. */
  String location();

  /**
   * The newest time that can be restored. A restore to it has all writes that were acknowledged
   * before, within a clock skew of 1 s.
   *
   * <p>It is empty until the first base backup is complete and this node has read the archive. It
   * is also empty while the cluster refuses the location, for example because it was emptied;
   * {@link #problem} then says why.
   */
  Optional<Instant> newest();

  /**
   * The time since {@link #newest}, or since the start of this node if that is empty. The writes of
   * this time may not be archived yet, so compare it with your recovery point objective (RPO). It
   * normally stays below about twice {@code pekko-raft.archive.interval}, also while nothing is
   * written.
   */
  Duration age();

  /**
   * Why the archive's uploads or checks fail, as a message for an operator; empty if they work. The
   * application's writes are not affected.
   */
  Optional<String> problem();

  /**
   * Whether the cluster refuses to write to the location, for example because it belongs to another
   * cluster. Unlike an outage, this usually needs an operator. {@link #problem} says what to do.
   */
  boolean refused();

  /** The result of the last {@code pekko-raft backup verify --restore}; empty before the first. */
  Optional<RestoreDrill> lastDrill();

  /**
   * Messages for an operator about faults that do not stop the archive; normally empty. They say
   * that an object was damaged or some times were lost (for up to a day), that the newest times
   * can't be restored because a clock has jumped, or that the verification or the deletion of old
   * data is late.
   */
  List<String> warnings();
}
