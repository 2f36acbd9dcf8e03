package io.pekkoraft.internal.store.rocksdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * Checks the records of RocksDB's MANIFEST, which RocksDB reads only when it opens. It takes a
 * wrong length for an interrupted write, opens an older state, and deletes the newer tables.
 *
 * <pre>
 * record  masked crc32c of type and content:4  length:2  type:1  content
 * </pre>
 *
 * Numbers are little-endian. No record crosses the end of a block.
 */
final class ManifestCheck {
  private static final int BLOCK_BYTES = 32 * 1024;
  private static final int HEADER_BYTES = 7;
  private static final int CRC_MASK = 0xa282ead8;

  private final ByteBuffer content;

  /** The offset after the valid records. */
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
   * Whether the valid records are followed by a complete one, which no interrupted write leaves.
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
