package io.pekkoraft.internal.core.raft.wal;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * One segment of the write-ahead log of the embedded journal (the library's Pekko Persistence
 * plugin for the local disk). The log is split into segment files so that the space of deleted
 * events can be reclaimed by removing whole files. An instance holds the segment's header and
 * tracks how much of the file is written and still needed.
 *
 * <p>A <em>byte position</em> is an offset in the whole log, counted across all segments. A file
 * that is reused for a later segment is assigned new positions.
 *
 * <p>A file consists of a header followed by batches of records (see {@link BatchFormat}). In the
 * following layout, {@code format:8} is a field of 8 bytes, and {@code 0:4} is 4 bytes of zeros.
 *
 * <pre>
 * file    header  batch  batch ...
 * header  format:8  journalId:8  number:8  start:8  crc32c:4  0:4
 * </pre>
 */
final class WalSegment {
  static final int HEADER_BYTES = 40;

  /** The magic bytes "PKRAFT", followed by the format version 2 in two bytes. */
  private static final long FORMAT = 0x504b524146540002L;

  private static final int CHECKSUM_OFFSET = 4 * Long.BYTES;

  private final Path file;
  private final Header header;

  /**
   * The total size in bytes of this segment's records that are still needed. These are mainly the
   * events that have not been deleted, and the latest deletion record of each persistence id. A
   * record that has been copied to a newer segment no longer counts here (see {@link
   * SegmentedLog}). The value is changed only while the monitor of the {@link EventIndex} is held.
   */
  private volatile long neededBytes;

  /** The byte position after this segment's last batch that is on disk. */
  private volatile long end;

  /**
   * The header at the beginning of a segment's file.
   *
   * @param journalId a random number that identifies the journal, and is the same in all of its
   *     files
   * @param number the number of the segment. The first segment of a journal has the number 1
   * @param start the byte position of the file's first byte in the whole log
   */
  record Header(long journalId, long number, long start) {
    ByteBuffer encode() {
      ByteBuffer out =
          ByteBuffer.allocate(HEADER_BYTES)
              .putLong(FORMAT)
              .putLong(journalId)
              .putLong(number)
              .putLong(start);
      return out.putInt(checksum(out.array())).putInt(0).flip();
    }

    /**
     * Decodes the header at the beginning of a file's content, or returns empty if the content does
     * not begin with a valid header.
     */
    static Optional<Header> decode(ByteBuffer content) {
      if (content.limit() < HEADER_BYTES) {
        return Optional.empty();
      }
      ByteBuffer in = content.slice(0, HEADER_BYTES).position(Long.BYTES);
      var header = new Header(in.getLong(), in.getLong(), in.getLong());
      return header.encode().equals(in.rewind()) ? Optional.of(header) : Optional.empty();
    }

    private static int checksum(byte[] header) {
      var crc = new CRC32C();
      crc.update(header, 0, CHECKSUM_OFFSET);
      return (int) crc.getValue();
    }
  }

  WalSegment(Path file, Header header) {
    this.file = file;
    this.header = header;
    this.end = header.start() + HEADER_BYTES;
  }

  Path file() {
    return file;
  }

  Header header() {
    return header;
  }

  long start() {
    return header.start();
  }

  long end() {
    return end;
  }

  /**
   * Moves the end of this segment to the given file offset. All batches before that offset must be
   * on disk, except while the log is being opened: {@link SegmentedLog} then writes the last batch
   * again if that batch may not have been synced.
   */
  void extendTo(int offset) {
    end = start() + offset;
  }

  WalManifest.Extent extent() {
    return new WalManifest.Extent(header.number(), start(), end);
  }

  long neededBytes() {
    return neededBytes;
  }

  void addNeededBytes(long bytes) {
    neededBytes += bytes;
  }

  @Override
  public String toString() {
    return file.toString();
  }
}
