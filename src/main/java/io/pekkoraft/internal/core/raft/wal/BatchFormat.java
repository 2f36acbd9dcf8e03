package io.pekkoraft.internal.core.raft.wal;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The format of a batch in a segment of the journal. A batch is a list of records that is written
 * completely or not at all. It begins at a multiple of 8 bytes. Below, {@code position:8} is a
 * field of 8 bytes.
 *
 * <pre>
 * batch  position:8  size of the records:4  crc32c:4  record ...  0 to 7 zeros
 * </pre>
 *
 * The checksum also covers the random number that identifies the journal, so that the data of
 * another journal is not mistaken for a batch.
 */
final class BatchFormat {
  static final int HEADER_BYTES = Long.BYTES + 2 * Integer.BYTES;

  private static final int SIZE_OFFSET = Long.BYTES;
  private static final int CHECKSUM_OFFSET = Long.BYTES + Integer.BYTES;
  static final int ALIGNMENT = Long.BYTES;

  private BatchFormat() {}

  /** The size of a batch whose records take {@code recordBytes} bytes in total. */
  static int size(int recordBytes) {
    return HEADER_BYTES + Math.addExact(recordBytes, ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
  }

  /** The total size of the records, in bytes. */
  static int recordBytes(List<LogRecord> records) {
    int bytes = 0;
    for (LogRecord record : records) {
      bytes = Math.addExact(bytes, record.size());
    }
    return bytes;
  }

  /**
   * Encodes the header of a batch.
   *
   * @param segmentHeader the header of the segment that the batch is written to
   * @param position the byte position of the batch in the journal's log
   * @param recordBytes the total size of {@code records}, in bytes
   */
  static ByteBuffer header(
      WalSegment.Header segmentHeader, long position, int recordBytes, List<LogRecord> records) {
    var crc = checksum(segmentHeader, position, recordBytes);
    records.forEach(record -> crc.update(record.bytes().slice()));
    return ByteBuffer.allocate(HEADER_BYTES)
        .putLong(position)
        .putInt(recordBytes)
        .putInt((int) crc.getValue())
        .flip();
  }

  /** Whether a valid batch begins at {@code offset} of a segment's content. */
  static boolean isBatch(WalSegment segment, ByteBuffer content, int offset) {
    if (offset > content.limit() - HEADER_BYTES
        || content.getLong(offset) != segment.start() + offset) {
      return false;
    }
    int recordBytes = recordBytes(content, offset);
    if (recordBytes < 0 || recordBytes > content.limit() - offset - HEADER_BYTES) {
      return false;
    }
    var crc = checksum(segment.header(), segment.start() + offset, recordBytes);
    crc.update(content.slice(offset + HEADER_BYTES, recordBytes));
    return (int) crc.getValue() == content.getInt(offset + CHECKSUM_OFFSET);
  }

  /** The size of the records of the batch at {@code offset}. */
  static int recordBytes(ByteBuffer content, int offset) {
    return content.getInt(offset + SIZE_OFFSET);
  }

  /**
   * Visits the records of the valid batch at {@code offset}, and returns the offset after the
   * batch.
   */
  static int read(WalSegment segment, ByteBuffer content, int offset, Visitor visitor) {
    int recordBytes = recordBytes(content, offset);
    ByteBuffer records = content.slice(offset + HEADER_BYTES, recordBytes);
    while (records.hasRemaining()) {
      long position = segment.start() + offset + HEADER_BYTES + records.position();
      visitor.visit(RecordFormat.readUnverified(records), position);
    }
    return offset + size(recordBytes);
  }

  /** Receives a record and its position in the log. */
  @FunctionalInterface
  interface Visitor {
    void visit(LogRecord record, long position);
  }

  private static CRC32C checksum(WalSegment.Header segmentHeader, long position, int recordBytes) {
    var crc = new CRC32C();
    crc.update(
        ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES)
            .putLong(segmentHeader.journalId())
            .putLong(position)
            .putInt(recordBytes)
            .flip());
    return crc;
  }
}
