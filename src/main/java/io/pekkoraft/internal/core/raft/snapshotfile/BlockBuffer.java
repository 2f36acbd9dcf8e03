package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A reusable buffer for one block of a snapshot file: a checksum, followed by the content. See
 * {@link SnapshotFileFormat}.
 */
final class BlockBuffer {
  private final byte[] bytes =
      new byte[SnapshotFileFormat.CRC_BYTES + SnapshotFileFormat.BLOCK_BYTES];
  private final byte[] numberBytes = new byte[Long.BYTES];
  private int size;

  /** The underlying array. The content starts at {@link SnapshotFileFormat#CRC_BYTES}. */
  byte[] array() {
    return bytes;
  }

  /** The size of the content in bytes, without the checksum. */
  int size() {
    return size;
  }

  void clear() {
    size = 0;
  }

  /** Copies as many bytes as fit into the block, and returns the number of bytes copied. */
  int fill(byte[] array, int offset, int available) {
    var copied = Math.min(available, SnapshotFileFormat.BLOCK_BYTES - size);
    System.arraycopy(array, offset, bytes, SnapshotFileFormat.CRC_BYTES + size, copied);
    size += copied;
    return copied;
  }

  boolean isFull() {
    return size == SnapshotFileFormat.BLOCK_BYTES;
  }

  void writeTo(FileAccess.Handle handle, long fileOffset, long blockNumber) throws IOException {
    ByteBuffer.wrap(bytes).putInt(crc(blockNumber));
    handle.write(ByteBuffer.wrap(bytes, 0, SnapshotFileFormat.CRC_BYTES + size), fileOffset);
  }

  /**
   * Reads the block with the given number and size.
   *
   * @return whether the block is complete and its checksum is correct
   */
  boolean readFrom(FileAccess.Handle handle, long fileOffset, long blockNumber, int blockSize)
      throws IOException {
    size = blockSize;
    var buffer = ByteBuffer.wrap(bytes, 0, SnapshotFileFormat.CRC_BYTES + blockSize);
    handle.read(buffer, fileOffset);
    return !buffer.hasRemaining() && buffer.getInt(0) == crc(blockNumber);
  }

  private int crc(long blockNumber) {
    ByteBuffer.wrap(numberBytes).putLong(blockNumber);
    return new Checksum()
        .add(numberBytes, 0, numberBytes.length)
        .add(bytes, SnapshotFileFormat.CRC_BYTES, size)
        .value();
  }
}
