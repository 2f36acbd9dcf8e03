package io.pekkoraft.internal.core.raft.wal;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Reads a range of one persistence id's events from the write-ahead log of the node's local journal
 * plugin, for example when an actor recovers. The replay locates the records through the {@link
 * EventIndex}, so its cost depends on the number of events that are read, not on the total number
 * of events of the persistence id.
 *
 * <p>A running replay does not prevent the log from reclaiming disk space, which it does by copying
 * the remaining records of an old segment file to the end of the log and removing that file. If a
 * read fails because the record has moved, the replay looks up the new location.
 */
final class EventReplay implements AutoCloseable {
  private static final int EVENTS_PER_LOOKUP = 256;

  private final EventIndex index;
  private final String persistenceId;
  private final long last;
  private final RecordReader reader = new RecordReader();
  private long next;
  private long left;

  /**
   * The record locations returned by the last index lookup. The first {@code used} of these records
   * have been read.
   */
  private List<RecordLocation> locations = List.of();

  private int used;

  /**
   * Starts a replay of at most {@code max} events with sequence numbers from {@code from} to {@code
   * to} (inclusive). Events that have already been deleted are skipped.
   */
  EventReplay(EventIndex index, String persistenceId, long from, long to, long max) {
    this.index = index;
    this.persistenceId = persistenceId;
    this.next = Math.max(from, index.deletedThrough(persistenceId) + 1);
    this.last = Math.min(to, index.highestSequenceNr(persistenceId));
    this.left = max;
  }

  boolean hasNext() {
    return next <= last && left > 0;
  }

  /**
   * Reads the next event. If this method throws because of missing or corrupt events, the next call
   * continues after those events.
   *
   * @return the event, or empty if the journal rejected the event with this sequence number, and
   *     stored only a placeholder ({@link LogRecord.Kind#REJECTED})
   * @throws WalException if the event is missing or corrupt, or can no longer be read because it
   *     was deleted during the replay
   */
  Optional<WalEvent> next() throws IOException {
    LogRecord record = read(next++);
    if (record.kind() != LogRecord.Kind.EVENT) {
      return Optional.empty();
    }
    left--;
    return Optional.of(RecordFormat.decodeEvent(record));
  }

  private LogRecord read(long sequenceNr) throws IOException {
    if (used == locations.size()) {
      locations = index.find(persistenceId, sequenceNr, last, Math.min(left, EVENTS_PER_LOOKUP));
      used = 0;
    }
    long found = locations.isEmpty() ? last + 1 : locations.get(used).sequenceNr();
    if (found != sequenceNr) {
      next = found;
      throw sequenceNr <= index.deletedThrough(persistenceId)
          ? new WalException.Deleted(persistenceId, sequenceNr)
          : new WalException.Missing(persistenceId, sequenceNr, found - 1);
    }
    RecordLocation location = locations.get(used);
    try {
      return reader.read(locations, used++);
    } catch (IOException | WalException.Damaged e) {
      if (index.find(persistenceId, sequenceNr, sequenceNr, 1).contains(location)) {
        throw e;
      }
      used = locations.size();
      return read(sequenceNr);
    }
  }

  @Override
  public void close() throws IOException {
    reader.close();
  }
}
