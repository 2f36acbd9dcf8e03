package io.pekkoraft.internal.recovery.archive;

import java.time.Instant;

/**
 * The point to which an operator or the application wants to restore from the backup archive: a
 * time, an offset, or the newest write. An offset is the position of a write in the order of all
 * writes to the event store. PostgreSQL calls such a point the recovery target. The {@link
 * RestorePlanner} finds the corresponding position in the archive.
 */
public sealed interface RestorePoint {
  record Newest() implements RestorePoint {}

  record AtTime(Instant time) implements RestorePoint {}

  record AtOffset(long offset) implements RestorePoint {}

  /**
   * Returns the point that includes all archived writes. Unlike a point in time, it does not rely
   * on timestamps, so it includes the newest writes even if a clock was wrong when they were
   * written.
   */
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
