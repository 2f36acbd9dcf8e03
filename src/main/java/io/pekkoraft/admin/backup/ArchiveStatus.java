package io.pekkoraft.admin.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.annotation.DoNotInherit;

/** The state of the continuous archive, by what one node has read back from it. */
@DoNotInherit
public interface ArchiveStatus {
  /** The directory, or the address in S3. */
  String location();

  /**
   * The newest certain instant. A restore to it has all writes that were acknowledged before,
   * within the skew of 1 s. Empty until the first base backup is complete, until this node has
   * reached the archive, and while the location is not the archive that it has seen.
   */
  Optional<Instant> newest();

  /** The time since {@link #newest}, or else since this node has started. */
  Duration age();

  /** Why the archive does not advance; empty if it does. */
  Optional<String> problem();

  /** The result of the last drill; empty until the first has ended. */
  Optional<RestoreDrill> lastDrill();

  /** Sentences about a recent loss (for up to a day), uncertain times, or a late expiry. */
  List<String> warnings();
}
