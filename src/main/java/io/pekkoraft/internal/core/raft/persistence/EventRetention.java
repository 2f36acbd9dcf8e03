package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Computes how many of the newest events in a peer's journal are needed to recover the peer. {@link
 * RecoveredState} reports each event to this class, so that the persistence actor can determine
 * which older events can be deleted.
 *
 * <p>The first needed event is the oldest of the following:
 *
 * <ul>
 *   <li>the first event that contains an entry that is still in the log
 *   <li>the last {@link PeerEvent.Compacted} event, which records the current snapshot, or the
 *       journal's first event if there is no snapshot
 *   <li>the first event that has lost all its entries to truncations that happened after the last
 *       {@code Compacted} event. A replay repeats these truncations, and needs the entries that
 *       they remove
 * </ul>
 */
final class EventRetention {
  private final Deque<EventEntries> eventsWithEntries = new ArrayDeque<>();

  /** The sequence number of the newest event. */
  private long count;

  /**
   * The sequence number of the last {@link PeerEvent.Compacted} event, or 1 if there is no such
   * event.
   */
  private long lastCompaction = 1;

  /**
   * The sequence number of the oldest event whose entries were all truncated since the last
   * compaction, or {@code Long.MAX_VALUE} if there is no such event. A replay still needs this
   * event, because it repeats every append and truncation in order. Without the entries of this
   * event, the log could be too short for the events that follow it.
   */
  private long oldestTruncated = Long.MAX_VALUE;

  /**
   * The sequence number of an event, and the range of its log entries that have not been truncated.
   */
  private record EventEntries(long event, LogIndex first, LogIndex last) {}

  /**
   * Advances the sequence number to the next event. Must be called for each event, before the
   * method that records the event's effect on the log.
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
