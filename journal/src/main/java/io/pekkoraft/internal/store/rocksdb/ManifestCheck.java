package io.pekkoraft.internal.store.rocksdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * Verifies the records in a RocksDB MANIFEST, the file that lists the table files of a database.
 *
 * <p>RocksDB reads the MANIFEST only when it opens the database. If the length field of a record is
 * corrupt, RocksDB can mistake the record for an interrupted write. It then opens an older state,
 * and deletes the newer table files. {@link RocksFiles} uses this class to detect such corruption
 * before RocksDB opens the database, and while the database is open.
 *
 * <p>A record has the following format, with field sizes in bytes:
 *
 * <pre>
 * record := checksum:4 length:2 type:1 content
 * </pre>
 *
 * The checksum is the CRC32C of the type and the content, which RocksDB masks by rotating it and
 * adding a constant. Numbers are little-endian. The file is divided into blocks of 32 KiB, and no
 * record crosses the end of a block.
 */
final class ManifestCheck {
  private static final int BLOCK_BYTES = 32 * 1024;
  private static final int HEADER_BYTES = 7;
  private static final int CRC_MASK = 0xa282ead8;

  private final ByteBuffer content;

  /** The file offset at which the sequence of valid records ends. */
  private int end;

  ManifestCheck(byte[] manifest) {
    content = ByteBuffer.wrap(manifest).order(ByteOrder.LITTLE_ENDIAN);
    while (fits() && matches(checksumOver(length()))) {
      end += HEADER_BYTES + length();
      var restOfBlock = BLOCK_BYTES - end % BLOCK_BYTES;
      end += restOfBlock < HEADER_BYTES ? restOfBlock : 0;
    }
  }

  int validBytes() {
    return end;
  }

  /**
   * Returns true if the valid records are followed by a record that is complete but has a wrong
   * length field. The method detects this case by searching for a length at which the record's
   * checksum matches. An interrupted write cannot leave such a record, so the file is corrupt.
   */
  boolean hasWrongLength() {
    if (available() < 0) {
      return false;
    }
    var crc = checksumOver(0);
    for (var i = 0; i < Math.min(available(), BLOCK_BYTES) && !matches(crc); i++) {
      crc.update(content.get(end + HEADER_BYTES + i));
    }
    return matches(crc);
  }

  private int available() {
    return content.limit() - end - HEADER_BYTES;
  }

  private boolean fits() {
    return available() >= 0 && length() <= available();
  }

  private int length() {
    return Short.toUnsignedInt(content.getShort(end + Integer.BYTES));
  }

  private CRC32C checksumOver(int length) {
    var crc = new CRC32C();
    crc.update(content.array(), end + HEADER_BYTES - 1, 1 + length);
    return crc;
  }

  private boolean matches(CRC32C crc) {
    return Integer.rotateRight((int) crc.getValue(), 15) + CRC_MASK == content.getInt(end);
  }
}
