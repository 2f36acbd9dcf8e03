package io.pekkoraft.admin.backup;

import java.time.Instant;

/**
 * An archive can restore each instant from {@code first} to {@code last}, inclusive, for certain.
 */
public record RestorableRange(Instant first, Instant last) {
  /** Whether the instant is in the range. */
  public boolean contains(Instant time) {
    return !time.isBefore(first) && !time.isAfter(last);
  }

  @Override
  public String toString() {
    return first + " to " + last;
  }
}
