package io.pekkoraft.internal.core.raft.wal;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Chooses the segments whose needed records are copied to the end of the log, so that their files
 * can be removed. The emptiest segments go first: the greedy policy of Rosenblum and Ousterhout,
 * "The Design and Implementation of a Log-Structured File System" (1992).
 *
 * <p>The goal is that the segments take at most twice the size of the needed records. While they
 * take more, some segment is less than half full, so each copied byte frees more than two.
 */
record SegmentCleaning(int segmentBytes) {
  /**
   * The segments to clean now. Writes wait for the copy, so the choice ends once half a segment is
   * to be copied.
   *
   * @param sealed all segments except the newest, which is still empty
   */
  List<WalSegment> choose(Collection<WalSegment> sealed) {
    List<WalSegment> emptiestFirst = new ArrayList<>(sealed);
    emptiestFirst.sort(
        Comparator.comparingDouble(segment -> (double) segment.neededBytes() / fileBytes(segment)));
    long excess = excessBytes(sealed);
    long copied = 0;
    int count = 0;
    while (excess > segmentBytes && copied < segmentBytes / 2) {
      WalSegment segment = emptiestFirst.get(count++);
      excess -= fileBytes(segment);
      copied += segment.neededBytes();
    }
    return emptiestFirst.subList(0, count);
  }

  /**
   * The space that cleaning is certain to free, in bytes; not positive if there is none. Three
   * segments may remain beyond the goal: one that {@link #choose} tolerates, one with the copies,
   * and the newest.
   */
  long reclaimableBytes(Collection<WalSegment> all) {
    return excessBytes(all) - 3L * segmentBytes;
  }

  private long excessBytes(Collection<WalSegment> segments) {
    return segments.stream()
        .mapToLong(segment -> fileBytes(segment) - 2 * segment.neededBytes())
        .sum();
  }

  private long fileBytes(WalSegment segment) {
    return Math.max(segmentBytes, segment.end() - segment.start());
  }
}
