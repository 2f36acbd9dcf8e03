package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.stream.LongStream;

/**
 * Reads the events of a persistence id in order, and fails where one is missing. Rejected writes
 * and imports leave numbers unused, so each event names its predecessor. The head names the last
 * event, and says which ones are deleted.
 */
final class EventScan {
  /** So few events are looked up one by one, because a scan can't use the store's Bloom filters. */
  private static final int MAX_LOOKUPS = 2;

  private final String id;
  private final Keys keys;
  private final EntityHead head;
  private final ReadHandle handle;

  /** The events up to this number were visited, or are not asked for. */
  private long reached;

  private boolean isStopped;

  interface Visitor {
    /**
     * @param bytes the size of the stored value
     * @return false to end the scan
     */
    boolean visit(EventRules.Stored event, int bytes);
  }

  EventScan(String id, EntityHead head, ReadHandle handle) {
    this.id = id;
    this.keys = new Keys(id);
    this.head = head;
    this.handle = handle;
  }

  /** Visits the events that are not deleted. Both bounds are inclusive. */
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
      // Only the next event can tell whether the last numbers of the range were used.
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
