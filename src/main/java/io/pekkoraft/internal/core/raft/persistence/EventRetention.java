package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Computes how many of a journal's newest events a peer needs for its recovery. Older events can be
 * deleted. The first needed event is the oldest of these:
 *
 * <ul>
 *   <li>the first event that contains an entry of the log
 *   <li>the last {@link PeerEvent.Compacted}
 *   <li>the first event whose entries were all truncated since the last {@code Compacted}
 * </ul>
 */
final class EventRetention {
  private final Deque<EventEntries> eventsWithEntries = new ArrayDeque<>();

  /** The sequence number of the newest event. */
  private long count;

  /** The event number of the last {@link PeerEvent.Compacted}; 1 if there is none. */
  private long lastCompaction = 1;

  /**
   * The number of the oldest event whose entries were all truncated since the last compaction;
   * {@code Long.MAX_VALUE} if there is none. A replay still needs this event: without its entries,
   * later appends and truncations would not match the last index of the log.
   */
  private long oldestTruncated = Long.MAX_VALUE;

  /** The number of an event, and the range of its entries that have not been truncated. */
  private record EventEntries(long event, LogIndex first, LogIndex last) {}

  /**
   * Counts an event. Must be called for each event, before the method that records its effect on
   * the log.
   */
  void countEvent() {
    count++;
  }

  void skipThrough(long sequenceNr) {
    count = sequenceNr;
  }

  void appended(LogIndex first, LogIndex last) {
    eventsWithEntries.addLast(new EventEntries(count, first, last));
  }

  void truncatedFrom(LogIndex index) {
    while (!eventsWithEntries.isEmpty() && eventsWithEntries.peekLast().first().isAtLeast(index)) {
      oldestTruncated = Math.min(oldestTruncated, eventsWithEntries.removeLast().event());
    }
    if (!eventsWithEntries.isEmpty() && eventsWithEntries.peekLast().last().isAtLeast(index)) {
      var shortened = eventsWithEntries.removeLast();
      eventsWithEntries.addLast(
          new EventEntries(shortened.event(), shortened.first(), index.previous()));
    }
  }

  void compactedThrough(LogIndex index) {
    lastCompaction = count;
    oldestTruncated = Long.MAX_VALUE;
    while (!eventsWithEntries.isEmpty() && index.isAtLeast(eventsWithEntries.peekFirst().last())) {
      eventsWithEntries.removeFirst();
    }
  }

  long neededEvents() {
    var oldest = Math.min(lastCompaction, oldestTruncated);
    if (!eventsWithEntries.isEmpty()) {
      oldest = Math.min(oldest, eventsWithEntries.peekFirst().event());
    }
    return count - oldest + 1;
  }
}
