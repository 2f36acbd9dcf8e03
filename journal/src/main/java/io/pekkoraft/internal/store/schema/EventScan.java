package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.stream.LongStream;

/**
 * Reads the events of one persistence id in order, and throws a {@link MissingData} error if an
 * event is missing. Without this check, an entity would silently recover a wrong state from a
 * replica that has lost an event.
 *
 * <p>A gap in the sequence numbers does not prove a loss, because rejected writes and imports from
 * another journal can leave numbers unused. Each stored event therefore records the sequence number
 * of its predecessor, and the {@link EntityHead} records the last event and which events are
 * deleted. For example, if event 7 names event 5 as its predecessor, then number 6 was never used,
 * but event 5 must exist unless it is deleted.
 */
final class EventScan {
  /**
   * The maximum number of events that are read with individual lookups instead of a scan. Lookups
   * are normally cheaper for so few events, because a scan cannot use RocksDB's Bloom filters.
   */
  private static final int MAX_LOOKUPS = 2;

  private final String id;
  private final Keys keys;
  private final EntityHead head;
  private final ReadHandle handle;

  /**
   * The sequence number up to which all events have been visited, are deleted or were not
   * requested.
   */
  private long reached;

  private boolean isStopped;

  interface Visitor {
    /**
     * Receives the next event.
     *
     * @param bytes the size of the event's stored value
     * @return false to stop the scan
     */
    boolean visit(EventRules.Stored event, int bytes);
  }

  EventScan(String id, EntityHead head, ReadHandle handle) {
    this.id = id;
    this.keys = new Keys(id);
    this.head = head;
    this.handle = handle;
  }

  /**
   * Visits the events in a range of sequence numbers, except deleted events. Both bounds are
   * inclusive.
   */
  void run(long fromSequenceNr, long toSequenceNr, Visitor visitor) {
    var from = Math.max(fromSequenceNr, head.deletedTo() + 1);
    var to = Math.min(toSequenceNr, head.highest());
    if (from > to) {
      return;
    }
    reached = from - 1;
    if (to - from < MAX_LOOKUPS) {
      LongStream.rangeClosed(from, to)
          .takeWhile(number -> !isStopped)
          .forEach(number -> handle.get(keys.event(number)).ifPresent(it -> visit(it, visitor)));
    } else {
      scan(from, to, visitor);
    }
    if (!isStopped && reached < to && to < head.highest()) {
      // The last numbers of the range have no events. Read the first event after the range, because
      // the predecessor that it records shows whether those numbers were unused or their events are
      // missing.
      scan(to + 1, head.highest(), (next, bytes) -> false);
    }
    if (!isStopped && reached < to) {
      throw MissingData.event(id, head.highest());
    }
  }

  private void scan(long from, long to, Visitor visitor) {
    handle.scan(
        keys.event(from), Keys.after(keys.event(to)), (key, value) -> visit(value, visitor));
  }

  private boolean visit(byte[] value, Visitor visitor) {
    var stored = EventRules.Stored.decode(value);
    if (stored.predecessor() > reached) {
      throw MissingData.event(id, stored.predecessor());
    }
    reached = stored.event().sequenceNr();
    isStopped = !visitor.visit(stored, value.length);
    return !isStopped;
  }
}
