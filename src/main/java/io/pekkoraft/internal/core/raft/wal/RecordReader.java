package io.pekkoraft.internal.core.raft.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.List;

/**
 * Reads records from the journal's log. Records that lie close together are read with one call, so
 * the reader reads at most 1.5 times the size of the requested records. It opens its own file
 * channels, because an interrupt of its thread would close a shared channel.
 */
final class RecordReader implements AutoCloseable {
  /** Also limits the direct buffer that the JDK keeps for each thread that reads. */
  private static final int MAX_READ_BYTES = 256 * 1024;

  private WalSegment segment;
  private FileChannel channel;

  /** The part of the segment's file that begins at the offset {@code windowStart}. */
  private ByteBuffer window;

  private int windowStart;

  /**
   * Reads the record at {@code locations.get(index)}.
   *
   * @param locations after {@code index}, the records that the caller will read next
   * @throws WalException.Damaged if the file does not have that record
   */
  LogRecord read(List<RecordLocation> locations, int index) throws IOException {
    RecordLocation location = locations.get(index);
    open(location.segment());
    if (location.offset() < windowStart || location.endOffset() > windowStart + window.limit()) {
      window = fill(ByteBuffer.allocate(bytesToRead(locations, index)), channel, location.offset());
      windowStart = location.offset();
    }
    try {
      LogRecord record = RecordFormat.read(window.position(location.offset() - windowStart));
      if (record.sequenceNr() != location.sequenceNr()
          || record.size() != location.size()
          || !record.persistenceId().equals(location.persistenceId())) {
        throw new WalException.Damaged("another record is in its place", null);
      }
      return record;
    } catch (WalException.Damaged e) {
      throw new WalException.Damaged(
          "the file ["
              + segment
              + "] is damaged at byte offset "
              + location.offset()
              + ", in the record for event "
              + location.sequenceNr()
              + " of persistence id ["
              + location.persistenceId()
              + "]: "
              + e.getMessage(),
          e);
    }
  }

  private void open(WalSegment next) throws IOException {
    if (next != segment) {
      close();
      channel = FileChannel.open(next.file());
      segment = next;
      window = ByteBuffer.allocate(0);
    }
  }

  private static int bytesToRead(List<RecordLocation> locations, int index) {
    RecordLocation first = locations.get(index);
    int end = first.endOffset();
    for (RecordLocation next : locations.subList(index + 1, locations.size())) {
      int gap = next.offset() - end;
      boolean isClose = next.segment() == first.segment() && gap >= 0 && gap <= next.size() / 2;
      if (!isClose || next.endOffset() - first.offset() > MAX_READ_BYTES) {
        break;
      }
      end = next.endOffset();
    }
    return end - first.offset();
  }

  /** Reads from {@code offset} until the buffer is full or the file ends, and flips the buffer. */
  static ByteBuffer fill(ByteBuffer buffer, FileChannel channel, long offset) throws IOException {
    int limit = buffer.limit();
    int read = 0;
    while (read >= 0 && buffer.position() < limit) {
      buffer.limit(Math.min(limit, buffer.position() + MAX_READ_BYTES));
      read = channel.read(buffer, offset + buffer.position());
    }
    return buffer.flip();
  }

  @Override
  public void close() throws IOException {
    if (segment != null) {
      segment = null;
      channel.close();
    }
  }
}
