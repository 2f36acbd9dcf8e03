package io.pekkoraft.internal.journal;

import io.pekkoraft.journal.JournalException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A file of the log. A <em>position</em> is a byte offset in the whole log, counted across all
 * segments. No two bytes ever have the same position, even if a file is reused for a later segment.
 *
 * <pre>
 * file    header  batch  batch ...
 * header  format:8  journal:8  number:8  start:8  oldest:8  crc32c:4  0:4
 * </pre>
 */
final class Segment {
  static final int HEADER_BYTES = 48;

  /** The letters PKRAFT and the version 1. */
  private static final long FORMAT = 0x504b524146540001L;

  private static final int CHECKSUM_AT = 5 * Long.BYTES;

  private final Path file;
  private final Header header;

  /** The size of the records that the journal still needs. Guarded by the event index. */
  private long neededBytes;

  /**
   * The header at the beginning of a segment's file.
   *
   * @param journal a random number, the same in all files of a journal
   * @param number the number of the segment; the first segment of a journal has the number 1
   * @param start the position of the file's first byte
   * @param oldest the number of the oldest segment that was needed when this one began
   */
  record Header(long journal, long number, long start, long oldest) {
    ByteBuffer encode() {
      ByteBuffer out =
          ByteBuffer.allocate(HEADER_BYTES)
              .putLong(FORMAT)
              .putLong(journal)
              .putLong(number)
              .putLong(start)
              .putLong(oldest);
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
      if (in.getInt(CHECKSUM_AT) != checksum(bytes)) {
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
      crc.update(header, 0, CHECKSUM_AT);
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

  void addNeeded(long bytes) {
    neededBytes += bytes;
  }

  @Override
  public String toString() {
    return file.toString();
  }
}
