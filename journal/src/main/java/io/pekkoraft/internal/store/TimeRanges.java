package io.pekkoraft.internal.store;

import java.util.List;

/**
 * The offsets that one event group (a Raft group that stores a share of the entities) assigned at
 * or after a given time. An offset is the position of a write in the order of all writes to the
 * event store. This record is the result of an {@link EventRequest.FindTime}, which a query sends
 * if it starts from a time instead of an offset. The offsets may form several ranges, because
 * clocks can be set back.
 *
 * @param ranges the ranges of offsets, which are disjoint and in ascending order
 * @param end the last offset of the group. A write with a higher offset had not completed when the
 *     request was sent
 * @param importedTo the offset up to which the offsets were assigned by another journal or store.
 *     The ranges say nothing about the times of those offsets
 * @param undeleted the ranges of offsets that an {@link EventRequest.Undelete} assigned to the data
 *     that it restored, in any order. Restored events keep their old timestamps, so their offsets
 *     do not reflect their times. The list therefore contains all such ranges, regardless of the
 *     given time
 */
public record TimeRanges(List<Range> ranges, long end, long importedTo, List<Range> undeleted) {
  /** The range of offsets from {@code after} (exclusive) to {@code to} (inclusive). */
  public record Range(long after, long to) {}

  public boolean contains(long offset) {
    return offset > end
        || ranges.stream().anyMatch(range -> range.after() < offset && offset <= range.to());
  }
}
