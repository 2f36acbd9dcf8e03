package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The on-disk format of a snapshot file. A file consists of a header with the snapshot's metadata,
 * followed by the content in blocks. Each block has its own checksum, so that any part of the
 * content can be verified without reading the whole file.
 *
 * <p>All numbers are big-endian, and all bytes are covered by a checksum. In the following grammar,
 * {@code term:8} is a field of 8 bytes, and {@code block*} is any number of blocks.
 *
 * <pre>
 *   file    := header block*
 *   header  := "PKRAFTSN":8 version:1 term:8 index:8 length:8 checksum:4
 *              size:4 configuration:size crc32c:4                the crc covers all bytes before it
 *   block   := crc32c:4 content(64 KiB; the last one may be shorter)
 *                                            the crc covers the block's number and its content
 * </pre>
 *
 * <ul>
 *   <li>{@code version} is the version of this file format.
 *   <li>{@code term} and {@code index} identify the last log entry that the snapshot includes.
 *   <li>{@code length} is the number of content bytes in all blocks together, so the header
 *       determines the size of the file. {@code checksum} is the CRC-32C of that whole content.
 *   <li>{@code configuration} holds the id and the members of the Raft group in serialized form,
 *       and is {@code size} bytes long.
 * </ul>
 *
 * <p>A peer that receives a snapshot knows the header in advance. A peer that takes a snapshot of
 * its own state writes the header last, because it does not know the length and the checksum
 * earlier.
 */
final class SnapshotFileFormat {
  static final int BLOCK_BYTES = 64 * 1024;
  static final int CRC_BYTES = Integer.BYTES;
  private static final byte[] MAGIC = "PKRAFTSN".getBytes(StandardCharsets.US_ASCII);
  static final byte VERSION = 1;

  /** The size in bytes of the header fields that precede the variable-length configuration. */
  private static final int FIXED_HEADER_BYTES =
      MAGIC.length + Byte.BYTES + 3 * Long.BYTES + 2 * Integer.BYTES;

  private static final int MAX_CONFIGURATION_BYTES = 16 * 1024 * 1024;

  private SnapshotFileFormat() {}

  static int headerSize(Bytes configuration) {
    return FIXED_HEADER_BYTES + configuration.size() + CRC_BYTES;
  }

  /** Returns the file offset of the block with the given number. Blocks are numbered from 0. */
  static long blockOffset(Bytes configuration, long block) {
    return headerSize(configuration) + block * (CRC_BYTES + BLOCK_BYTES);
  }

  static long blockCount(SnapshotMeta meta) {
    return (meta.length() + BLOCK_BYTES - 1) / BLOCK_BYTES;
  }

  /**
   * Returns the number of content bytes in the block with the given number. Blocks are numbered
   * from 0.
   */
  static int sizeOfBlock(SnapshotMeta meta, long block) {
    return (int) Math.min(BLOCK_BYTES, meta.length() - block * BLOCK_BYTES);
  }

  static long fileSize(SnapshotMeta meta) {
    return headerSize(meta.configuration()) + meta.length() + blockCount(meta) * CRC_BYTES;
  }

  static ByteBuffer header(SnapshotMeta meta) {
    var configuration = meta.configuration();
    if (configuration.size() > MAX_CONFIGURATION_BYTES) {
      throw new IllegalArgumentException(
          "The membership configuration in the snapshot's header has "
              + configuration.size()
              + " bytes, but at most "
              + MAX_CONFIGURATION_BYTES
              + " can be stored");
    }
    var header = ByteBuffer.allocate(headerSize(configuration));
    header
        .put(MAGIC)
        .put(VERSION)
        .putLong(meta.position().term().value())
        .putLong(meta.position().index().value())
        .putLong(meta.length())
        .putInt(meta.checksum())
        .putInt(configuration.size())
        .put(configuration.buffer());
    return header.putInt(crc(header)).flip();
  }

  /** Returns the checksum of all bytes before the current position of {@code buffer}. */
  private static int crc(ByteBuffer buffer) {
    return Checksum.of(new Bytes(buffer.array(), 0, buffer.position()));
  }

  /**
   * Reads and verifies the header of a complete snapshot file.
   *
   * @throws SnapshotException if the header is invalid, or the size of the file does not match the
   *     header
   */
  static SnapshotMeta readHeader(Path file, FileAccess.Handle handle) throws IOException {
    var fixedHeader = read(file, handle, FIXED_HEADER_BYTES);
    var magic = new byte[MAGIC.length];
    fixedHeader.get(magic);
    if (!Arrays.equals(magic, MAGIC)) {
      throw SnapshotErrors.damaged(file, "does not begin with the header of a snapshot");
    }
    var version = fixedHeader.get();
    if (version != VERSION) {
      throw SnapshotErrors.unsupportedVersion(file, version);
    }
    var configurationSize = fixedHeader.getInt(FIXED_HEADER_BYTES - Integer.BYTES);
    if (configurationSize < 0 || configurationSize > MAX_CONFIGURATION_BYTES) {
      throw SnapshotErrors.damaged(
          file, "has an invalid configuration size of " + configurationSize + " bytes");
    }
    var header = read(file, handle, FIXED_HEADER_BYTES + configurationSize + CRC_BYTES);
    header.position(FIXED_HEADER_BYTES + configurationSize);
    if (crc(header) != header.getInt(FIXED_HEADER_BYTES + configurationSize)) {
      throw SnapshotErrors.damaged(file, "has a header with a wrong checksum");
    }
    header.position(MAGIC.length + 1);
    var meta =
        new SnapshotMeta(
            new LogPosition(Term.of(header.getLong()), LogIndex.of(header.getLong())),
            new Bytes(header.array(), FIXED_HEADER_BYTES, configurationSize),
            header.getLong(),
            header.getInt());
    if (handle.size() != fileSize(meta)) {
      throw SnapshotErrors.damaged(
          file, "has " + handle.size() + " bytes, but should have " + fileSize(meta));
    }
    return meta;
  }

  private static ByteBuffer read(Path file, FileAccess.Handle handle, int size) throws IOException {
    var buffer = ByteBuffer.allocate(size);
    handle.read(buffer, 0);
    if (buffer.hasRemaining()) {
      throw SnapshotErrors.damaged(
          file, "is truncated within its header, after " + buffer.position() + " bytes");
    }
    return buffer.flip();
  }
}
