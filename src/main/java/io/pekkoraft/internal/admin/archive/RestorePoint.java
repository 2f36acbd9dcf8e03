package io.pekkoraft.backup;

import java.time.Instant;
import java.util.Objects;

/** How far the restore of an archive goes. It never divides an atomic write. */
public sealed interface RestorePoint {

  /** All that is archived, even if the newest times are uncertain. */
  static RestorePoint newest() {
    return new Newest();
  }

  /**
   * All writes that were acknowledged before an instant, and none that began after it, within the
   * skew of 1 s. An event is included at its own timestamp. An uncertain instant is refused.
   */
  static RestorePoint at(Instant time) {
    return new AtTime(Objects.requireNonNull(time, "time must not be null"));
  }

  /**
   * The event with an offset, and all writes before it. It depends on no clock.
   *
   * @param offset the value of the {@code Sequence} that a query has delivered
   */
  static RestorePoint atOffset(long offset) {
    return new AtOffset(offset);
  }

  /** See {@link #newest}. */
  record Newest() implements RestorePoint {}

  /** See {@link #at}. */
  record AtTime(Instant time) implements RestorePoint {}

  /** See {@link #atOffset}. */
  record AtOffset(long offset) implements RestorePoint {}
}
