package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads a committed (complete) snapshot from its file. The content is stored in blocks (see {@link
 * SnapshotFileFormat}), and the reader verifies the checksum of each block before it returns any of
 * the block's content.
 */
final class SnapshotFileReader implements SnapshotStorage.OpenSnapshot {
  private static final int NO_BLOCK = -1;

  private final Path file;
  private final FileAccess.Handle handle;
  private final SnapshotMeta meta;
  private final BlockBuffer block = new BlockBuffer();
  private long bufferedBlock = NO_BLOCK;

  private SnapshotFileReader(Path file, FileAccess.Handle handle, SnapshotMeta meta) {
    this.file = file;
    this.handle = handle;
    this.meta = meta;
  }

  /**
   * Opens the file of the snapshot {@code id}, and verifies the file's header.
   *
   * @throws SnapshotException if the file is missing, cannot be read, or has a wrong header or size
   */
  static SnapshotFileReader open(FileAccess files, Path directory, SnapshotId id) {
    var file = directory.resolve(SnapshotFileNames.committed(id));
    if (!Files.exists(file)) {
      throw SnapshotErrors.missing(directory, id);
    }
    try {
      var handle = files.read(file);
      try {
        var meta = SnapshotFileFormat.readHeader(file, handle);
        if (!meta.id().equals(id)) {
          throw SnapshotErrors.damaged(
              file, "has the header of another snapshot, " + meta.id() + " instead of " + id);
        }
        return new SnapshotFileReader(file, handle, meta);
      } catch (IOException | RuntimeException e) {
        handle.close();
        throw e;
      }
    } catch (IOException e) {
      throw SnapshotErrors.unreadable(file, e);
    }
  }

  SnapshotMeta meta() {
    return meta;
  }

  @Override
  public Bytes read(long offset, int maxBytes) {
    if (offset < 0 || maxBytes < 0) {
      throw new IllegalArgumentException(
          "offset and maxBytes must not be negative, but were " + offset + " and " + maxBytes);
    }
    var content = new byte[(int) Math.max(0, Math.min(maxBytes, meta.length() - offset))];
    for (var done = 0; done < content.length; ) {
      var contentOffset = offset + done;
      loadBlock(contentOffset / SnapshotFileFormat.BLOCK_BYTES);
      var offsetInBlock = (int) (contentOffset % SnapshotFileFormat.BLOCK_BYTES);
      var size = Math.min(content.length - done, block.size() - offsetInBlock);
      System.arraycopy(
          block.array(), SnapshotFileFormat.CRC_BYTES + offsetInBlock, content, done, size);
      done += size;
    }
    return Bytes.wrap(content);
  }

  /**
   * Reads the whole content, verifies the checksum of each block and of the content as a whole, and
   * returns the snapshot's metadata.
   */
  SnapshotMeta check() {
    var checksum = new Checksum();
    for (var number = 0L; number < SnapshotFileFormat.blockCount(meta); number++) {
      loadBlock(number);
      checksum.add(block.array(), SnapshotFileFormat.CRC_BYTES, block.size());
    }
    if (checksum.value() != meta.checksum()) {
      throw SnapshotErrors.damaged(file, "has content with a wrong checksum");
    }
    return meta;
  }

  private void loadBlock(long number) {
    if (number == bufferedBlock) {
      return;
    }
    bufferedBlock = NO_BLOCK;
    var fileOffset = SnapshotFileFormat.blockOffset(meta.configuration(), number);
    var size = SnapshotFileFormat.sizeOfBlock(meta, number);
    try {
      if (!block.readFrom(handle, fileOffset, number, size)) {
        throw SnapshotErrors.damaged(
            file,
            "is damaged: the block of "
                + size
                + " bytes at offset "
                + fileOffset
                + " has a wrong checksum");
      }
    } catch (IOException e) {
      throw SnapshotErrors.unreadable(file, e);
    }
    bufferedBlock = number;
  }

  @Override
  public void close() {
    try {
      handle.close();
    } catch (IOException ignored) {
      // Ignore the failure. No data can be lost, because the file was only read.
    }
  }
}
