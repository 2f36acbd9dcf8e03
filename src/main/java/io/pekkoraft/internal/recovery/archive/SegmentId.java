package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * Identifies a segment, so that nodes can tell each other how far they have seen the archive come.
 *
 * <p>Ids are ordered by {@code overrides} first, because an override may continue from an earlier
 * segment. Example: the bucket is lost at segment 500, and an operator runs {@code ctl
 * claim-archive}. The new segment 1 must count as newer than the 500 that the nodes remember.
 *
 * @param overrides see {@link ArchiveCatalog#overrides}
 * @param segment its number in the whole archive, from 1
 * @param generation the generation that has it
 * @param ordinal its number within that generation, from 1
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
