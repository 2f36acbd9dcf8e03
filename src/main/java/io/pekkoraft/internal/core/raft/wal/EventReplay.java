package io.pekkoraft.internal.core.raft.wal;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Reads a range of the events of one persistence id. The cost depends on the number of events that
 * are read, not on the number that the id has.
 *
 * <p>A replay does not keep the log from removing segments. If a record is no longer where the
 * index had it, the replay looks it up again.
 */
final class EventReplay implements AutoCloseable {
  private static final int EVENTS_PER_LOOKUP = 256;

  private final EventIndex index;
  private final String persistenceId;
  private final long last;
  private final RecordReader reader = new RecordReader();
  private long next;
  private long left;

  /** The result of the last lookup, of which the first {@code used} have been read. */
  private List<RecordLocation> locations = List.of();

  private int used;

  /**
   * Starts a replay of at most {@code max} of the events {@code from} to {@code to} (inclusive),
   * without those that are deleted by now.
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
   * Reads the next event. After missing or damaged events, the next call continues behind them.
   *
   * @return empty if the event was rejected
   * @throws WalException if the event is missing or damaged, or was deleted during the replay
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
