package io.pekkoraft.internal.core.raft.wal;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The on-disk format of a batch in a segment file of the embedded journal's write-ahead log. The
 * embedded journal is the library's Pekko Persistence plugin for the local disk, and a segment is
 * one of the files into which its log is split. A batch is a list of records ({@link RecordFormat})
 * that are written with one sync and covered by one checksum, so that after a crash either all of
 * the records are valid or none is. A batch begins at a multiple of 8 bytes. In the following
 * layout, {@code position:8} is a field of 8 bytes.
 *
 * <pre>
 * batch  position:8  size of the records:4  crc32c:4  record ...  0 to 7 zeros
 * </pre>
 *
 * <p>The {@code position} is the batch's byte offset in the whole log, counted across all segments.
 * It distinguishes a current batch from old data, which a file still contains if it has been reused
 * for a later segment. The checksum also covers the random number that identifies the journal, so
 * that the data of another journal is not mistaken for a batch.
 */
final class BatchFormat {
  static final int HEADER_BYTES = Long.BYTES + 2 * Integer.BYTES;

  private static final int SIZE_OFFSET = Long.BYTES;
  private static final int CHECKSUM_OFFSET = Long.BYTES + Integer.BYTES;
  static final int ALIGNMENT = Long.BYTES;

  private BatchFormat() {}

  /**
   * Returns the size in bytes of a whole batch: its header, {@code recordBytes} bytes of records,
   * and its padding.
   */
  static int size(int recordBytes) {
    return HEADER_BYTES + Math.addExact(recordBytes, ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
  }

  /** Returns the total size of the records, in bytes. */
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
    records.forEach(record -> record.addTo(crc));
    return ByteBuffer.allocate(HEADER_BYTES)
        .putLong(position)
        .putInt(recordBytes)
        .putInt((int) crc.getValue())
        .flip();
  }

  /**
   * Returns true if a valid batch begins at {@code offset} in a segment's content. A batch is valid
   * if it has the expected position, fits into the content, and has a correct checksum.
   */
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

  /**
   * Returns the total size in bytes of the records in the batch that begins at {@code offset}, as
   * stored in the batch's header.
   */
  static int recordBytes(ByteBuffer content, int offset) {
    return content.getInt(offset + SIZE_OFFSET);
  }

  /**
   * Passes each record of the batch at {@code offset} to {@code visitor}, and returns the offset
   * after the batch. The caller must have verified the batch with {@link #isBatch}.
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

  /**
   * A callback that receives each record of a batch, together with the record's byte position in
   * the log.
   */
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
