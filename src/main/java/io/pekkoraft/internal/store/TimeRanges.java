package io.pekkoraft.internal.store;

import java.util.List;

/**
 * The offsets of a group that were assigned at or after a time.
 *
 * @param ranges disjoint and ascending
 * @param end the group's last offset. Later ones are assigned after the request has begun
 * @param importedTo the offsets up to it were assigned elsewhere, so the ranges do not date them
 * @param undeleted all offsets at which older events were put back, in any order
 */
public record TimeRanges(List<Range> ranges, long end, long importedTo, List<Range> undeleted) {
  /** The offsets above {@code after}, up to {@code to}. */
  public record Range(long after, long to) {}

  public boolean contains(long offset) {
    return offset > end
        || ranges.stream().anyMatch(range -> range.after() < offset && offset <= range.to());
  }
}
