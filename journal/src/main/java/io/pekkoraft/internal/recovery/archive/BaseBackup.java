package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The entry in the {@link ArchiveCatalog} for a base backup in the archive (the cluster's
 * continuous backup). A base backup is a full backup from which a restore starts before it applies
 * the later writes from the archive's segments. A segment is a numbered object that holds a few
 * seconds of writes, and starts with the catalog (the archive's table of contents) as of that
 * segment. The entry is added after the backup's files have been uploaded and read back.
 *
 * <p>For example, a backup starts after segment 41 and contains writes up to offset 7000. Its
 * upload finishes after segment 160, so segment 161 is the first segment whose catalog lists the
 * backup. If that segment ends at offset 7000 or later, its end becomes {@code first}. {@code
 * startSegment} is 42.
 *
 * <p>A restore to a given time cannot use this backup for a time before {@code first}, even though
 * an earlier segment may already have reached offset 7000. The reason is that {@code first} is set
 * only while a new segment is written, and this entry did not exist when the earlier segments were
 * written. A restore to a given offset does not have this limit, and can use the backup for offsets
 * from 7000 on.
 *
 * @param generation the {@link ArchiveGeneration} (a period in which one node writes the archive)
 *     in whose folder the backup is stored
 * @param attempt the number of the backup within that folder
 * @param startSegment the number of the first segment that may contain writes which are not in the
 *     backup
 * @param bytesBefore the total compressed size of all segments before {@code startSegment}; see
 *     {@link ArchiveCatalog#bytes}
 * @param offset an upper bound for the offsets of the writes in the backup. An offset is a position
 *     in the order of all writes to the event store
 * @param first the earliest point in the archive that a restore to a given time can reach from this
 *     backup. It is the end of the first segment that lists the backup in its catalog and ends at
 *     or after {@code offset}. Empty until there is such a segment
 * @param elapsedMillis the reading of the archive's clock at {@code first}, from which the backup's
 *     age is measured. That clock advances only while a node is running; see {@link
 *     ArchiveCatalog#elapsedMillis}
 * @param time the time at which the backup was completed, according to a clock that may have been
 *     wrong
 * @param drill the result of the last restore drill (test restore) that used this backup
 * @param isMissing true if restores cannot use the backup because a file is missing or corrupt. The
 *     flag is cleared if an operator puts an intact file back
 * @param isDamaged true if a file is corrupt, in which case only a full read can show that the
 *     backup has been repaired. This flag implies {@code isMissing}
 * @param silentNodes the nodes that did not report their plain groups for this backup. Version
 *     0.4.0 ignores the field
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
    boolean isDamaged,
    @JsonSetter(nulls = Nulls.AS_EMPTY) @JsonInclude(JsonInclude.Include.NON_EMPTY)
        List<String> silentNodes) {

  enum DrillResult {
    NOT_YET,
    PASSED,
    FAILED
  }

  String folder() {
    return generation.base(attempt);
  }

  /**
   * Returns this entry as it should appear in the catalog of a new segment that ends at {@code
   * end}. If {@link #first} is still empty and that segment reaches {@link #offset}, its end
   * becomes {@code first}.
   */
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
        isDamaged,
        silentNodes);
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
        damaged,
        silentNodes);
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
        isDamaged,
        silentNodes);
  }
}
