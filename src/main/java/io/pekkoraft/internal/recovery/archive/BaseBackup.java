package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Instant;
import java.util.Optional;

/**
 * The catalog's entry for a base backup: a full backup from which a restore starts. The entry is
 * added when the files have been uploaded and read back.
 *
 * <p>Example: the backup begins after segment 41, and has writes up to offset 7000. Its upload ends
 * after segment 160, so segment 161 first lists it. Then {@code startSegment} is 42, and {@code
 * first} is the end of segment 161.
 *
 * @param generation the generation in whose folder it lies
 * @param attempt its number in that folder
 * @param startSegment the first segment that may have writes which the backup lacks
 * @param bytesBefore {@link ArchiveCatalog#bytes} before that segment
 * @param offset the backup has no write above this offset
 * @param first the earliest position whose time it restores; empty until a segment that lists it
 *     has reached {@code offset}
 * @param elapsedMillis {@link ArchiveCatalog#elapsedMillis} at {@code first}, from which its age
 *     counts
 * @param time when it was complete, by a clock that may have been wrong
 * @param drill the result of its last restore drill
 * @param isMissing whether restores can't use it, because a file is missing or damaged. That ends
 *     if an operator puts the file back
 * @param isDamaged whether a file has wrong content, so that only a full read can show that it was
 *     repaired. It implies {@code isMissing}
 */
record BaseBackup(
    @JsonProperty("claim") ArchiveGeneration generation,
    long attempt,
    long startSegment,
    long bytesBefore,
    long offset,
    Optional<ArchivePosition> first,
    long elapsedMillis,
    Instant time,
    DrillResult drill,
    boolean isMissing,
    boolean isDamaged) {

  enum DrillResult {
    NOT_YET,
    PASSED,
    FAILED
  }

  String folder() {
    return generation.base(attempt);
  }

  /** Sets {@link #first} if a new segment, which ends here, is the first to reach the offset. */
  BaseBackup afterSegment(ArchivePosition end, long elapsed) {
    if (first.isPresent()) {
      return this;
    }
    var reached = Optional.of(end).filter(it -> it.offset() >= offset);
    return new BaseBackup(
        generation,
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

  BaseBackup withMissing(boolean missing) {
    return withFiles(missing, /* damaged= */ false);
  }

  BaseBackup asDamaged() {
    return withFiles(/* missing= */ true, /* damaged= */ true);
  }

  private BaseBackup withFiles(boolean missing, boolean damaged) {
    return new BaseBackup(
        generation,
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

  BaseBackup with(DrillResult result) {
    return new BaseBackup(
        generation,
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
