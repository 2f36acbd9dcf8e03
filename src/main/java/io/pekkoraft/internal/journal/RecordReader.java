package io.pekkoraft.internal.journal;

import io.pekkoraft.journal.JournalException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Optional;

/**
 * Reads records at given byte positions of the journal's log. The reader fills a read-ahead
 * <em>window</em>, because most requested records are adjacent. It opens its own file channels,
 * because an interrupt of its thread would close a shared channel.
 */
final class RecordReader implements AutoCloseable {
  private static final int FIRST_WINDOW_BYTES = 32 * 1024;
  private static final int MAX_WINDOW_BYTES = 1024 * 1024;

  private final Segments segments;
  private Segment segment;
  private FileChannel channel;

  /** The part of the file that begins at the offset {@code windowStart}. */
  private ByteBuffer window = ByteBuffer.allocate(0);

  private long windowStart;

  RecordReader(Segments segments) {
    this.segments = segments;
  }

  /**
   * Reads an event.
   *
   * @return empty if the event was rejected
   * @throws JournalException.Damaged if the log does not have the event at {@code position}
   */
  Optional<StoredEvent> readEvent(String persistenceId, long sequenceNr, long position)
      throws IOException {
    try {
      LogRecord record = read(position);
      if (record.sequenceNr() != sequenceNr || !record.persistenceId().equals(persistenceId)) {
        throw new JournalException.Damaged(
            "position "
                + position
                + " of the log has a record for event "
                + record.sequenceNr()
                + " of persistence id ["
                + record.persistenceId()
                + "]",
            null);
      }
      return record.kind() == LogRecord.Kind.EVENT
          ? Optional.of(RecordFormat.decodeEvent(record))
          : Optional.empty();
    } catch (JournalException.Damaged damaged) {
      throw new JournalException.Damaged(
          "event "
              + sequenceNr
              + " of persistence id ["
              + persistenceId
              + "] is damaged: "
              + damaged.getMessage(),
          damaged);
    }
  }

  /**
   * Reads a record of any kind.
   *
   * @throws JournalException.Damaged if the log has no valid record at {@code position}
   */
  LogRecord readRecord(long position) throws IOException {
    LogRecord record;
    try {
      record = read(position);
    } catch (JournalException.Damaged damaged) {
      throw new JournalException.Damaged(
          "the file ["
              + segment
              + "] is damaged at byte offset "
              + (position - segment.start())
              + ": "
              + damaged.getMessage(),
          damaged);
    }
    var bytes = ByteBuffer.allocate(record.size()).put(record.bytes()).flip();
    return new LogRecord(record.kind(), record.persistenceId(), record.sequenceNr(), bytes);
  }

  /** The record at {@code position}. The next read may overwrite its bytes. */
  private LogRecord read(long position) throws IOException {
    open(segments.containing(position));
    long offset = position - segment.start();
    ByteBuffer prefix = window(offset, RecordFormat.PREFIX_BYTES);
    int size = prefix.getInt(prefix.position());
    return RecordFormat.read(window(offset, RecordFormat.PREFIX_BYTES + size));
  }

  private void open(Segment next) throws IOException {
    if (next != segment) {
      close();
      channel = FileChannel.open(next.file());
      segment = next;
      window.limit(0);
    }
  }

  /** The content of the file from {@code offset} on, with at least {@code size} bytes. */
  private ByteBuffer window(long offset, int size) throws IOException {
    if (offset < windowStart || offset + size > windowStart + window.limit()) {
      fill(offset, size);
    }
    return window.duplicate().position((int) (offset - windowStart));
  }

  private void fill(long offset, int size) throws IOException {
    if (size > channel.size() - offset) {
      throw new JournalException.Damaged(
          "the file ["
              + segment
              + "] is truncated or damaged: it has "
              + channel.size()
              + " bytes, but one of its records would end at byte offset "
              + (offset + size)
              + " or later",
          null);
    }
    int grown = Math.min(2 * window.capacity(), MAX_WINDOW_BYTES);
    int capacity = Math.max(size, Math.max(grown, FIRST_WINDOW_BYTES));
    window = capacity > window.capacity() ? ByteBuffer.allocateDirect(capacity) : window.clear();
    windowStart = offset;
    int read = 0;
    while (read >= 0 && window.hasRemaining()) {
      read = channel.read(window, offset + window.position());
    }
    window.flip();
  }

  @Override
  public void close() throws IOException {
    if (channel != null) {
      channel.close();
    }
  }
}
