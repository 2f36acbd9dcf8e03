package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.util.Invariant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * Maps the persistence id and sequence number of each event to its byte position in the journal's
 * log. The index is kept in memory, takes at least 12 bytes for each event, and is rebuilt when the
 * log is opened. It also updates each segment's count of the bytes that are still needed.
 */
final class EventIndex {
  private static final long NO_POSITION = 0;

  private final WalSegments segments;
  private final Map<String, Events> byId = new HashMap<>();

  /** The events of one persistence id. */
  private static final class Events {
    /** The sequence number of the last event accepted for writing, which may not be on disk yet. */
    private long lastAccepted;

    /** The sequence number of the last deleted event; 0 if there is none. */
    private long deletedThrough;

    /** The position of the deletion record for {@link #deletedThrough}. */
    private long deletionPosition = NO_POSITION;

    private int deletionSize;

    /** The highest sequence number on disk, even if its event is deleted. */
    private long highest;

    private final EventPositions positions = new EventPositions();
  }

  EventIndex(WalSegments segments) {
    this.segments = segments;
  }

  /**
   * Accepts events of one persistence id for writing. A new persistence id may start with any
   * sequence number.
   *
   * @return whether the persistence id is new
   * @throws WalException.OutOfSequence if their sequence numbers do not continue from the last
   *     accepted event
   */
  synchronized boolean accept(List<LogRecord> events) {
    String id = events.get(0).persistenceId();
    Events indexedEvents = eventsOf(id);
    boolean isNew = indexedEvents.lastAccepted == 0;
    long last = indexedEvents.lastAccepted;
    for (LogRecord event : events) {
      if (last > 0 && event.sequenceNr() != last + 1) {
        throw new WalException.OutOfSequence(id, last, event.sequenceNr());
      }
      last = event.sequenceNr();
    }
    indexedEvents.lastAccepted = last;
    return isNew;
  }

  /**
   * The sequence number of the last event that a deletion through {@code to} removes; 0 if there is
   * nothing left to delete. The result is limited to the last accepted event, so that the deletion
   * does not affect events that are written later.
   */
  synchronized long lastToDelete(String persistenceId, long to) {
    Events events = eventsOf(persistenceId);
    long last = Math.min(to, events.lastAccepted);
    return last <= events.deletedThrough ? 0 : last;
  }

  /**
   * Indexes the record at {@code position} of the log. If the record is a copy from an older
   * segment, the original is no longer needed.
   */
  synchronized void put(LogRecord record, long position) {
    Events events = eventsOf(record.persistenceId());
    long sequenceNr = record.sequenceNr();
    events.lastAccepted = Math.max(events.lastAccepted, sequenceNr);
    if (record.kind() == LogRecord.Kind.DELETION) {
      delete(record, events, position);
    } else if (sequenceNr > events.deletedThrough) {
      if (sequenceNr <= events.highest) {
        events.positions.visit(sequenceNr, sequenceNr, 1, this::markUnneeded);
      }
      events.positions.put(sequenceNr, position, record.size());
      addNeededBytes(position, record.size());
    }
    events.highest = Math.max(events.highest, sequenceNr);
  }

  private void delete(LogRecord deletion, Events events, long position) {
    long through = deletion.sequenceNr();
    if (through < events.deletedThrough) {
      return;
    }
    events.positions.visit(0, through, Long.MAX_VALUE, this::markUnneeded);
    events.positions.removeThrough(through);
    visitDeletion(events, this::markUnneeded);
    events.deletedThrough = through;
    events.deletionPosition = position;
    events.deletionSize = deletion.size();
    addNeededBytes(position, deletion.size());
  }

  private static void visitDeletion(Events events, EventPositions.Visitor visitor) {
    if (events.deletionPosition != NO_POSITION) {
      visitor.visit(events.deletedThrough, events.deletionPosition, events.deletionSize);
    }
  }

  private void markUnneeded(long sequenceNr, long position, int size) {
    addNeededBytes(position, -size);
  }

  private void addNeededBytes(long position, int bytes) {
    Invariant.checkHeld(this);
    segments.containing(position).addNeededBytes(bytes);
  }

  private Events eventsOf(String persistenceId) {
    return byId.computeIfAbsent(persistenceId, id -> new Events());
  }

  /**
   * The needed records of some segments, in the order of the log. Only the thread that calls {@link
   * #put} may call this method. The search holds no lock, because it visits every event of the
   * journal.
   */
  List<RecordLocation> neededIn(List<WalSegment> chosen) {
    // A position lies within one of the segments if an odd number of these bounds precede it.
    long[] bounds =
        chosen.stream()
            .flatMapToLong(each -> LongStream.of(each.start(), each.end()))
            .sorted()
            .toArray();
    List<RecordLocation> needed = new ArrayList<>();
    for (var entry : allEvents()) {
      EventPositions.Visitor collector =
          (sequenceNr, position, size) -> {
            int precedingBounds = -Arrays.binarySearch(bounds, position) - 1;
            if (precedingBounds % 2 == 1) {
              needed.add(locate(entry.getKey(), sequenceNr, position, size));
            }
          };
      entry.getValue().positions.visit(0, Long.MAX_VALUE, Long.MAX_VALUE, collector);
      visitDeletion(entry.getValue(), collector);
    }
    needed.sort(Comparator.comparingLong(RecordLocation::position));
    return needed;
  }

  private synchronized List<Map.Entry<String, Events>> allEvents() {
    return List.copyOf(byId.entrySet());
  }

  /** The highest sequence number on disk, even if its event is deleted; 0 if there is none. */
  synchronized long highestSequenceNr(String persistenceId) {
    Events events = byId.get(persistenceId);
    return events == null ? 0 : events.highest;
  }

  /** The sequence number of the last deleted event; 0 if there is none. */
  synchronized long deletedThrough(String persistenceId) {
    Events events = byId.get(persistenceId);
    return events == null ? 0 : events.deletedThrough;
  }

  /**
   * The first {@code max} of the events {@code from} to {@code to} (inclusive) that the log has.
   */
  synchronized List<RecordLocation> find(String persistenceId, long from, long to, long max) {
    List<RecordLocation> found = new ArrayList<>();
    Events events = byId.get(persistenceId);
    if (events != null) {
      events.positions.visit(
          from,
          to,
          max,
          (sequenceNr, position, size) ->
              found.add(locate(persistenceId, sequenceNr, position, size)));
    }
    return found;
  }

  private RecordLocation locate(String persistenceId, long sequenceNr, long position, int size) {
    WalSegment segment = segments.containing(position);
    return new RecordLocation(
        persistenceId, sequenceNr, segment, (int) (position - segment.start()), size);
  }

  synchronized Map<String, StoredEvents> stored() {
    var stored = new HashMap<String, StoredEvents>();
    byId.forEach(
        (id, events) -> {
          if (events.highest > events.deletedThrough) {
            stored.put(id, new StoredEvents(events.deletedThrough + 1, events.highest));
          }
        });
    return stored;
  }

  synchronized SortedSet<String> persistenceIds() {
    return new TreeSet<>(byId.keySet());
  }
}
