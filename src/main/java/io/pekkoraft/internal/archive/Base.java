package io.pekkoraft.internal.archive;

import java.time.Instant;
import java.util.Optional;

/**
 * A base backup that was read back.
 *
 * @param attempt see {@link Claim#base}
 * @param startSegment the first segment that may have writes which the base lacks
 * @param bytesBefore {@link Index#bytes} before that segment
 * @param offset the base has no write above it
 * @param first from where it restores; empty until the segments have reached {@code offset}
 * @param elapsedMillis {@link Index#elapsedMillis} at {@code first}
 * @param time when it was complete, by a clock that may have been wrong
 * @param isMissing whether it is withdrawn, because a file is missing or damaged. The base counts
 *     again when that returns
 * @param isDamaged whether only a read of all its files can tell that it has returned
 */
record Base(
    Claim claim,
    long attempt,
    long startSegment,
    long bytesBefore,
    long offset,
    Optional<Point> first,
    long elapsedMillis,
    Instant time,
    Drilled drill,
    boolean isMissing,
    boolean isDamaged) {

  enum Drilled {
    NOT_YET,
    PASSED,
    FAILED
  }

  String folder() {
    return claim.base(attempt);
  }

  Base reaching(Point end, long elapsed) {
    if (first.isPresent()) {
      return this;
    }
    var reached = Optional.of(end).filter(it -> it.offset() >= offset);
    return new Base(
        claim,
        attempt,
        startSegment,
        bytesBefore,
        offset,
        reached,
        elapsed,
        time,
        drill,
        isMissing,
        isDamaged);
  }

  Base withMissing(boolean missing) {
    return withFiles(missing, /* damaged= */ false);
  }

  Base asDamaged() {
    return withFiles(/* missing= */ true, /* damaged= */ true);
  }

  private Base withFiles(boolean missing, boolean damaged) {
    return new Base(
        claim,
        attempt,
        startSegment,
        bytesBefore,
        offset,
        first,
        elapsedMillis,
        time,
        drill,
        missing,
        damaged);
  }

  Base with(Drilled result) {
    return new Base(
        claim,
        attempt,
        startSegment,
        bytesBefore,
        offset,
        first,
        elapsedMillis,
        time,
        result,
        isMissing,
        isDamaged);
  }
}
