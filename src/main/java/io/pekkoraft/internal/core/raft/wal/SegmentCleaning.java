package io.pekkoraft.internal.core.raft.wal;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * The policy for reclaiming disk space in the embedded journal, which is the Pekko Persistence
 * journal in which a node's Raft peers by default store their state on the local disk. The journal
 * is a write-ahead log that is split into files called segments. All peers share these files, so a
 * few events that are never deleted could prevent the removal of many files. <em>Cleaning</em> a
 * segment copies its <em>needed</em> records (mainly the events that have not been deleted) to the
 * end of the log, so that the segment's file can be removed.
 *
 * <p>This class chooses the segments to clean, and {@link SegmentedLog} copies the records. The
 * <em>emptiest</em> segments, those with the smallest share of needed records, are cleaned first.
 * This is the greedy policy of Rosenblum and Ousterhout, "The Design and Implementation of a
 * Log-Structured File System" (1992).
 *
 * <p>The goal is that the segments occupy at most twice the size of the needed records. If the
 * segments occupy more, at least one segment is less than half full of needed records. Cleaning
 * that segment removes a file of more than twice the size of the records that it copies.
 *
 * @param segmentBytes the size of a segment, in bytes
 */
record SegmentCleaning(int segmentBytes) {
  /**
   * Returns the segments to clean now, emptiest first. Segments are chosen while the remaining ones
   * exceed the goal by more than the size of one segment. Writes wait while the records are copied,
   * so no further segment is chosen once the records to copy amount to half a segment.
   *
   * @param sealed all segments except the newest, which has just been started and is still empty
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
   * Returns the number of bytes that cleaning is certain to free, or a value of 0 or less if it may
   * free nothing. Each segment counts as at least {@code segmentBytes}, even if its file is
   * smaller. The calculation allows for three segments in excess of the goal: one that {@link
   * #choose} tolerates, one that contains the copied records, and the newest segment.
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
