package io.pekkoraft.internal.recovery.archive;

import java.time.Instant;

/**
 * The point to which an operator wants to restore: a time, an offset, or the newest write.
 * PostgreSQL calls it the recovery target. The {@link RestorePlanner} finds its position in the
 * archive.
 */
public sealed interface RestorePoint {
  record Newest() implements RestorePoint {}

  record AtTime(Instant time) implements RestorePoint {}

  record AtOffset(long offset) implements RestorePoint {}

  /** All that is archived, even if the newest times are uncertain. */
  static RestorePoint newest() {
    return new Newest();
  }

  static RestorePoint at(Instant time) {
    return new AtTime(time);
  }

  static RestorePoint atOffset(long offset) {
    return new AtOffset(offset);
  }
}
