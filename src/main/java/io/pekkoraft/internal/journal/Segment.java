package io.pekkoraft.internal.journal;

import io.pekkoraft.journal.JournalException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A file of the journal's log. A <em>byte position</em> is an offset in the whole log, counted
 * across all segments. No two bytes ever have the same position, even if a file is reused for a
 * later segment. Below, {@code format:8} is a field of 8 bytes, and {@code 0:4} is 4 bytes of
 * zeros.
 *
 * <pre>
 * file    header  batch  batch ...
 * header  format:8  journalId:8  number:8  start:8  oldestNeeded:8  crc32c:4  0:4
 * </pre>
 */
final class Segment {
  static final int HEADER_BYTES = 48;

  /** The magic bytes "PKRAFT", followed by the format version 1 in two bytes. */
  private static final long FORMAT = 0x504b524146540001L;

  private static final int CHECKSUM_OFFSET = 5 * Long.BYTES;

  private final Path file;
  private final Header header;

  /**
   * The total size of this segment's records that are still needed, as {@link SegmentedLog} defines
   * it. Guarded by the monitor of the {@link EventIndex}.
   */
  private long neededBytes;

  /**
   * The header at the beginning of a segment's file.
   *
   * @param journalId a random number, the same in all files of a journal
   * @param number the number of the segment; the first segment of a journal has the number 1
   * @param start the position of the file's first byte
   * @param oldestNeeded the number of the oldest segment that still had needed records when this
   *     segment was created
   */
  record Header(long journalId, long number, long start, long oldestNeeded) {
    ByteBuffer encode() {
      ByteBuffer out =
          ByteBuffer.allocate(HEADER_BYTES)
              .putLong(FORMAT)
              .putLong(journalId)
              .putLong(number)
              .putLong(start)
              .putLong(oldestNeeded);
      return out.putInt(checksum(out.array())).putInt(0).flip();
    }

    /**
     * Decodes the header of a file.
     *
     * @throws JournalException.Damaged if there is no valid header
     * @throws JournalException.NotOpened if its format is unknown to this version
     */
    static Header decode(Path file, ByteBuffer content) {
      if (content.remaining() < HEADER_BYTES) {
        throw new JournalException.Damaged(
            "the file ["
                + file
                + "] is damaged: it has "
                + content.remaining()
                + " bytes, but the header alone has "
                + HEADER_BYTES,
            null);
      }
      byte[] bytes = new byte[HEADER_BYTES];
      content.get(content.position(), bytes);
      ByteBuffer in = ByteBuffer.wrap(bytes);
      long format = in.getLong();
      if (in.getInt(CHECKSUM_OFFSET) != checksum(bytes)) {
        throw new JournalException.Damaged(
            "the file [" + file + "] is damaged: its header has a wrong checksum", null);
      }
      if (format != FORMAT) {
        throw new JournalException.NotOpened(
            "the file ["
                + file
                + "] has the format version "
                + (format & 0xFFFF)
                + ", but this version of the library supports only "
                + (FORMAT & 0xFFFF)
                + ". Use the version that wrote it",
            null);
      }
      return new Header(in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }

    private static int checksum(byte[] header) {
      var crc = new CRC32C();
      crc.update(header, 0, CHECKSUM_OFFSET);
      return (int) crc.getValue();
    }
  }

  Segment(Path file, Header header) {
    this.file = file;
    this.header = header;
  }

  Path file() {
    return file;
  }

  Header header() {
    return header;
  }

  long number() {
    return header.number();
  }

  long start() {
    return header.start();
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
