package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * Identifies a segment (one uploaded object with a range of writes) in the backup archive. The
 * nodes exchange these ids to tell each other the newest segment that they have seen.
 *
 * <p>Ids are ordered by {@code overrides} first and by segment number second, because after an
 * override of the {@link OwnershipCheck} (the check that the archive belongs to this cluster), the
 * archive may continue from an earlier segment. For example, the bucket is lost at segment 500, and
 * an operator runs {@code ctl claim-archive} to override the check. The new segment 1 must then
 * count as newer than the segment 500 that the nodes remember.
 *
 * @param overrides the number of times that the ownership check has been overridden; see {@link
 *     ArchiveCatalog#overrides}
 * @param segment the number of the segment within the whole archive, starting at 1
 * @param generation the archive generation that contains the segment. An archive generation is a
 *     period in which a single node writes to the archive
 * @param ordinal the number of the segment within its archive generation, starting at 1
 */
record SegmentId(
    @JsonProperty("consents") long overrides,
    long segment,
    @JsonProperty("claim") ArchiveGeneration generation,
    long ordinal)
    implements Comparable<SegmentId> {
  String object() {
    return generation.segment(ordinal);
  }

  @Override
  public int compareTo(SegmentId other) {
    return overrides != other.overrides
        ? Long.compare(overrides, other.overrides)
        : Long.compare(segment, other.segment);
  }
}
