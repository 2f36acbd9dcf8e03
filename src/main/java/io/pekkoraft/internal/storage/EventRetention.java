package io.pekkoraft.internal.storage;

import io.pekkoraft.LogIndex;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Computes how many of a journal's newest events are still needed. The first needed event is the
 * oldest of these:
 *
 * <ul>
 *   <li>the first event that contains an entry of the log
 *   <li>the last {@link StoreEvent.Compacted}
 *   <li>the first event whose entries were all truncated since the last {@code Compacted}
 * </ul>
 */
final class EventRetention {
  private final Deque<Run> runs = new ArrayDeque<>();

  /** The number of events so far, which is also the number of the newest one. */
  private long count;

  /** The number of the last {@link StoreEvent.Compacted}; initially that of the first event. */
  private long lastCompaction = 1;

  /**
   * The oldest event whose entries were all truncated since the last compaction. It is still
   * needed, because a replay checks later events against the end of the log that this event
   * produced.
   */
  private long oldestTruncated = Long.MAX_VALUE;

  /** The entries of one event that are still in the log. */
  private record Run(long event, LogIndex first, LogIndex last) {}

  /** Counts an event. Has to be called before its effect on the log is recorded. */
  void countEvent() {
    count++;
  }

  void appended(LogIndex first, LogIndex last) {
    runs.addLast(new Run(count, first, last));
  }

  void truncatedFrom(LogIndex index) {
    while (!runs.isEmpty() && runs.peekLast().first().isAtLeast(index)) {
      oldestTruncated = Math.min(oldestTruncated, runs.removeLast().event());
    }
    if (!runs.isEmpty() && runs.peekLast().last().isAtLeast(index)) {
      var cut = runs.removeLast();
      runs.addLast(new Run(cut.event(), cut.first(), index.previous()));
    }
  }

  void compactedThrough(LogIndex index) {
    lastCompaction = count;
    oldestTruncated = Long.MAX_VALUE;
    while (!runs.isEmpty() && index.isAtLeast(runs.peekFirst().last())) {
      runs.removeFirst();
    }
  }

  long neededEvents() {
    var oldest = Math.min(lastCompaction, oldestTruncated);
    if (!runs.isEmpty()) {
      oldest = Math.min(oldest, runs.peekFirst().event());
    }
    return count - oldest + 1;
  }
}
