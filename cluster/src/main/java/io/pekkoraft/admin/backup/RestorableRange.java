package io.pekkoraft.admin.backup;

import java.time.Instant;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * A period that is available for point-in-time recovery. The archive (the continuous backup) can
 * restore each instant from {@code first} to {@code last}, inclusive. An archive can have several
 * ranges if, in the time between them, the archive lost writes, a clock was wrong, or no node was
 * running.
 */
@ApiMayChange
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
