package io.pekkoraft.internal.core.raft.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.List;

/**
 * Reads records at known locations from the segments (the files) of a {@link SegmentedLog}, in
 * order to replay their events or to copy them to a newer segment.
 *
 * <p>Records that are close together in a file are fetched with a single read, which also covers
 * the unwanted bytes between them. A record is added to a read only if the unwanted bytes before it
 * amount to at most half of that record's size, so the reader reads at most 1.5 times the size of
 * the requested records. Each reader opens its own file channels, because an interrupt of its
 * thread would close a shared channel.
 */
final class RecordReader implements AutoCloseable {
  /**
   * The maximum size of a single read, in bytes. This value also limits the size of the direct
   * buffer that the JDK keeps for each reading thread.
   */
  private static final int MAX_READ_BYTES = 256 * 1024;

  private WalSegment segment;
  private FileChannel channel;

  /**
   * The most recently read part of the segment's file, which begins at the file offset {@code
   * windowStart}.
   */
  private ByteBuffer window;

  private int windowStart;

  /**
   * Reads and verifies the record at {@code locations.get(index)}.
   *
   * @param locations the records to read. The elements after {@code index} are the records that the
   *     caller will request next, which this method may read ahead
   * @throws WalException.Damaged if the record is corrupt, or the file contains a different record
   *     at that location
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

  /**
   * Reads from the file offset {@code offset} until the buffer is full or the end of the file is
   * reached, and then flips the buffer.
   */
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
