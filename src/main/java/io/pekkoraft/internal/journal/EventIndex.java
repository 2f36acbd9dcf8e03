package io.pekkoraft.internal.journal;

import io.pekkoraft.journal.JournalException;
import java.util.Arrays;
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
  private static final long MISSING = EventPositions.MISSING;

  private final Segments segments;
  private final Map<String, Events> byId = new HashMap<>();

  /** The events of one persistence id. */
  private static final class Events {
    /** The sequence number of the last event accepted for writing, which may not be on disk yet. */
    private long lastAccepted;

    /** The sequence number of the last deleted event; 0 if there is none. */
    private long deletedThrough;

    /** The position of the deletion record for {@link #deletedThrough}. */
    private long deletionPosition = MISSING;

    /** The sequence number of the event at index 0 of {@link #positions} and {@link #sizes}. */
    private long first = 1;

    /** Where the records of the events begin in the log, and their sizes in bytes. */
    private long[] positions = {};

    private int[] sizes = {};
    private int count;

    private long last() {
      return Math.max(deletedThrough, first + count - 1);
    }

    /** The positions of the events and of the deletion record; some may be {@link #MISSING}. */
    private LongStream neededPositions() {
      return LongStream.concat(Arrays.stream(positions, 0, count), LongStream.of(deletionPosition));
    }

    private void put(long sequenceNr, long position, int size) {
      if (count == 0) {
        first = sequenceNr;
      } else if (sequenceNr < first) {
        // Happens while the log is opened: an event that was copied from an old segment can follow
        // newer events in the log.
        prependEmptySlots(Math.toIntExact(first - sequenceNr));
      }
      int slot = Math.toIntExact(sequenceNr - first);
      if (slot >= positions.length) {
        int length = Math.max(slot + 1, 2 * positions.length);
        positions = Arrays.copyOf(positions, length);
        sizes = Arrays.copyOf(sizes, length);
      }
      positions[slot] = position;
      sizes[slot] = size;
      count = Math.max(count, slot + 1);
    }

    private void prependEmptySlots(int slots) {
      long[] laterPositions = positions;
      int[] laterSizes = sizes;
      positions = new long[slots + count];
      sizes = new int[slots + count];
      System.arraycopy(laterPositions, 0, positions, slots, count);
      System.arraycopy(laterSizes, 0, sizes, slots, count);
      count += slots;
      first -= slots;
    }

    private void removeFirst(int slots) {
      positions = Arrays.copyOfRange(positions, slots, count);
      sizes = Arrays.copyOfRange(sizes, slots, count);
      count -= slots;
      first += slots;
    }
  }

  EventIndex(Segments segments) {
    this.segments = segments;
  }

  /**
   * Accepts events of one persistence id for writing. A new persistence id may start with any
   * sequence number.
   *
   * @return whether the persistence id is new
   * @throws JournalException.OutOfSequence if their sequence numbers do not continue from the last
   *     accepted event
   */
  synchronized boolean accept(List<LogRecord> events) {
    String id = events.get(0).persistenceId();
    Events indexedEvents = eventsOf(id);
    boolean isNew = indexedEvents.lastAccepted == 0;
    long last = indexedEvents.lastAccepted;
    for (LogRecord event : events) {
      if (last > 0 && event.sequenceNr() != last + 1) {
        throw new JournalException.OutOfSequence(id, last, event.sequenceNr());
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
      markUnneeded(events, sequenceNr);
      events.put(sequenceNr, position, record.size());
      segments.containing(position).addNeededBytes(record.size());
    }
  }

  private void delete(LogRecord deletion, Events events, long position) {
    long through = deletion.sequenceNr();
    if (through < events.deletedThrough) {
      return;
    }
    int deleted = (int) Math.max(0, Math.min(events.count, through - events.first + 1));
    for (int i = 0; i < deleted; i++) {
      markUnneeded(events, events.first + i);
    }
    events.removeFirst(deleted);
    events.deletedThrough = through;
    if (events.deletionPosition != MISSING) {
      // All deletions of one persistence id have the same size.
      segments.containing(events.deletionPosition).addNeededBytes(-deletion.size());
    }
    events.deletionPosition = position;
    segments.containing(position).addNeededBytes(deletion.size());
  }

  private void markUnneeded(Events events, long sequenceNr) {
    long slot = sequenceNr - events.first;
    if (slot >= 0 && slot < events.count && events.positions[(int) slot] != MISSING) {
      segments.containing(events.positions[(int) slot]).addNeededBytes(-events.sizes[(int) slot]);
    }
  }

  private Events eventsOf(String persistenceId) {
    return byId.computeIfAbsent(persistenceId, id -> new Events());
  }

  /**
   * The positions of a segment's records that are still needed, in ascending order. Only the thread
   * that calls {@link #put} may call this method. The search holds no lock, because it visits every
   * event of the journal.
   */
  long[] neededPositions(Segment segment) {
    long end = segments.after(segment).map(Segment::start).orElse(Long.MAX_VALUE);
    return allEvents().stream()
        .flatMapToLong(Events::neededPositions)
        .filter(position -> position != MISSING && position >= segment.start() && position < end)
        .sorted()
        .toArray();
  }

  /** Whether {@code record} is the one that the journal needs at {@code position}. */
  synchronized boolean isNeeded(LogRecord record, long position) {
    Events events = byId.getOrDefault(record.persistenceId(), new Events());
    long slot = record.sequenceNr() - events.first;
    return record.kind() == LogRecord.Kind.DELETION
        ? events.deletionPosition == position
        : slot >= 0 && slot < events.count && events.positions[(int) slot] == position;
  }

  private synchronized List<Events> allEvents() {
    return List.copyOf(byId.values());
  }

  /** The highest sequence number on disk, even if its event is deleted; 0 if there is none. */
  synchronized long highestSequenceNr(String persistenceId) {
    Events events = byId.get(persistenceId);
    return events == null ? 0 : events.last();
  }

  /**
   * The positions of the events {@code from} to {@code to} (inclusive) that are on disk and not
   * deleted.
   */
  synchronized EventPositions find(String persistenceId, long from, long to) {
    Events events = byId.getOrDefault(persistenceId, new Events());
    long first = Math.max(from, events.deletedThrough + 1);
    long last = Math.min(to, events.last());
    int start = (int) Math.min(events.count, Math.max(0, first - events.first));
    int end = (int) Math.max(start, Math.min(events.count, last - events.first + 1));
    return new EventPositions(
        first, last, events.first + start, Arrays.copyOfRange(events.positions, start, end));
  }

  synchronized SortedSet<String> persistenceIds() {
    return new TreeSet<>(byId.keySet());
  }
}
