package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A reusable buffer for one block of a snapshot file. A block consists of a checksum followed by up
 * to 64 KiB of the snapshot's content. See {@link SnapshotFileFormat} for the layout of the file.
 */
final class BlockBuffer {
  private final byte[] bytes =
      new byte[SnapshotFileFormat.CRC_BYTES + SnapshotFileFormat.BLOCK_BYTES];
  private final byte[] numberBytes = new byte[Long.BYTES];
  private int size;

  /**
   * Returns the underlying array, in which the content starts at the index {@link
   * SnapshotFileFormat#CRC_BYTES}.
   */
  byte[] array() {
    return bytes;
  }

  /** Returns the size of the block's content in bytes, excluding the checksum. */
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
   * Reads a block from a file into this buffer, and verifies the block's checksum.
   *
   * @param blockNumber the number of the block in the file, which the checksum covers
   * @param blockSize the expected size of the block's content, in bytes
   * @return true if the block is complete and its checksum is correct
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
