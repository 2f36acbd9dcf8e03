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
 * The in-memory index of the embedded journal (the library's Pekko Persistence plugin for the local
 * disk). The index maps the persistence id and sequence number of each event to the byte position
 * of its record in the write-ahead log. The events of all actors are interleaved in that log, so
 * without the index a replay would have to scan all files. The index uses at least 12 bytes for
 * each event, and is rebuilt when the log is opened.
 *
 * <p>The log is split into files called segments. The index also maintains each segment file's
 * count of <em>needed</em> bytes, which determines when the file can be removed. The record of an
 * event is needed until the event is deleted. Events are deleted by appending a <em>deletion
 * record</em>, which marks all events of a persistence id up to a sequence number as deleted. The
 * latest deletion record of each persistence id is needed as well. To free an old segment, the log
 * copies its needed records to the newest segment, after which only the copies are needed.
 */
final class EventIndex {
  private static final long NO_POSITION = 0;

  private final WalSegments segments;
  private final Map<String, Events> byId = new HashMap<>();

  /** The index entries for one persistence id. */
  private static final class Events {
    /** The sequence number of the last event accepted for writing, which may not be on disk yet. */
    private long lastAccepted;

    /** The sequence number in the latest deletion record, or 0 if there is no such record. */
    private long deletedThrough;

    /** The byte position of the deletion record that set {@link #deletedThrough}. */
    private long deletionPosition = NO_POSITION;

    private int deletionSize;

    /**
     * The highest sequence number that is recorded on disk, even if that event has since been
     * deleted.
     */
    private long highest;

    private final EventPositions positions = new EventPositions();
  }

  EventIndex(WalSegments segments) {
    this.segments = segments;
  }

  /**
   * Checks that the events continue the sequence of their persistence id, and reserves their
   * sequence numbers before the events are written. A new persistence id may start with any
   * sequence number.
   *
   * @param events one or more events, all with the same persistence id
   * @return true if the persistence id is new
   * @throws WalException.OutOfSequence if the sequence numbers do not continue from the last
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
   * Returns the sequence number of the last event that a deletion up to {@code to} (inclusive)
   * removes, or 0 if there is nothing left to delete. The result is limited to the last event
   * accepted for writing, so that the deletion does not affect events that are written later.
   */
  synchronized long lastToDelete(String persistenceId, long to) {
    Events events = eventsOf(persistenceId);
    long last = Math.min(to, events.lastAccepted);
    return last <= events.deletedThrough ? 0 : last;
  }

  /**
   * Adds the record at the byte position {@code position} to the index. If the record is a copy of
   * a record in an older segment, the original no longer counts as needed.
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
   * Returns the locations of the needed records in the {@code chosen} segments, in log order. The
   * search visits every event of the journal, so it does not hold this object's monitor, which
   * would block the readers of the index. The index must therefore not change during the search, so
   * only the thread that calls {@link #put} may call this method.
   */
  List<RecordLocation> neededIn(List<WalSegment> chosen) {
    // Sort the start and end positions of the chosen segments into one array. A position is inside
    // one of these segments if an odd number of the bounds precede it.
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

  /**
   * Returns the highest sequence number that is recorded on disk for the persistence id, even if
   * that event has since been deleted, or 0 if no sequence number is recorded.
   */
  synchronized long highestSequenceNr(String persistenceId) {
    Events events = byId.get(persistenceId);
    return events == null ? 0 : events.highest;
  }

  /**
   * Returns the sequence number up to which the persistence id's events count as deleted, or 0 if
   * the persistence id has no deletion record.
   */
  synchronized long deletedThrough(String persistenceId) {
    Events events = byId.get(persistenceId);
    return events == null ? 0 : events.deletedThrough;
  }

  /**
   * Returns the locations of up to {@code max} events with sequence numbers from {@code from} to
   * {@code to} (inclusive), in ascending order. Events that are deleted or missing from the log are
   * omitted.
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
    byId.forEach((id, events) -> {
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
