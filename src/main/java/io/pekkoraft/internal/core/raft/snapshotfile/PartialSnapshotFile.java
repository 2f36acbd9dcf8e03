package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A snapshot file that is still being written under a temporary name, either from the peer's own
 * state ({@link SnapshotFileWriter}) or from a leader's chunks ({@link SnapshotFileReceiver}). This
 * class splits the content into checksummed blocks, syncs the file at regular intervals, and gives
 * the file its final name in {@link #commitAs}.
 *
 * <p>If a write or a sync of the content fails, the file is deleted, because the operating system
 * may have dropped the data and may nevertheless report the next sync as successful.
 */
final class PartialSnapshotFile {
  private final FileAccess files;
  private final Path file;
  private final Bytes configuration;
  private final long syncBytes;
  private final FileAccess.Handle handle;
  private final BlockBuffer block = new BlockBuffer();
  private final Checksum checksum = new Checksum();
  private long writtenBlocks;
  private long unsyncedBytes;
  private boolean open = true;

  private PartialSnapshotFile(
      FileAccess files, Path file, Bytes configuration, long syncBytes, FileAccess.Handle handle) {
    this.files = files;
    this.file = file;
    this.configuration = configuration;
    this.syncBytes = syncBytes;
    this.handle = handle;
  }

  static PartialSnapshotFile create(
      FileAccess files, Path file, Bytes configuration, long syncBytes) {
    try {
      return new PartialSnapshotFile(files, file, configuration, syncBytes, files.create(file));
    } catch (IOException e) {
      throw SnapshotErrors.unwritable(file, e);
    }
  }

  /**
   * Reopens a partially received snapshot so that its transfer can continue. Verifies the existing
   * blocks, and truncates the file at the first invalid block.
   */
  static PartialSnapshotFile resume(
      FileAccess files, Path file, SnapshotMeta meta, long syncBytes) {
    FileAccess.Handle handle;
    try {
      handle = files.reopen(file);
    } catch (IOException e) {
      throw SnapshotErrors.unwritable(file, e);
    }
    var partial = new PartialSnapshotFile(files, file, meta.configuration(), syncBytes, handle);
    partial.runOrDiscard(() -> partial.recoverValidBlocks(meta));
    return partial;
  }

  private void recoverValidBlocks(SnapshotMeta meta) throws IOException {
    while (writtenBlocks < SnapshotFileFormat.blockCount(meta)
        && readBlock(SnapshotFileFormat.sizeOfBlock(meta, writtenBlocks))) {
      checksum.add(block.array(), SnapshotFileFormat.CRC_BYTES, block.size());
      if (!block.isFull()) {
        // Only the last block of a snapshot can be shorter than a full block. Keep it in memory
        // until commitAs writes it.
        break;
      }
      // Write the block again, although it was read successfully. If a sync of this file failed
      // during the earlier transfer, the operating system may return cached data that is not on
      // disk, and a new sync stores only the data that was written after that failure.
      writeBlock();
      writtenBlocks++;
      block.clear();
    }
    handle.truncate(SnapshotFileFormat.blockOffset(configuration, writtenBlocks));
  }

  private boolean readBlock(int size) throws IOException {
    var valid =
        block.readFrom(
            handle,
            SnapshotFileFormat.blockOffset(configuration, writtenBlocks),
            writtenBlocks,
            size);
    if (!valid) {
      block.clear();
    }
    return valid;
  }

  /**
   * Returns the number of bytes of snapshot content appended so far, including the bytes that are
   * still buffered in memory.
   */
  long length() {
    return writtenBlocks * SnapshotFileFormat.BLOCK_BYTES + block.size();
  }

  int checksum() {
    return checksum.value();
  }

  /**
   * Appends bytes to the snapshot's content. This method avoids allocating memory for each call,
   * because callers may pass only a few bytes at a time.
   */
  void append(byte[] array, int offset, int size) {
    requireOpen();
    try {
      for (var done = 0; done < size; ) {
        done += block.fill(array, offset + done, size - done);
        if (block.isFull()) {
          writeBlock();
          writtenBlocks++;
          block.clear();
        }
      }
      checksum.add(array, offset, size);
    } catch (IOException e) {
      throw discardAfter(e);
    }
  }

  private void writeBlock() throws IOException {
    block.writeTo(
        handle, SnapshotFileFormat.blockOffset(configuration, writtenBlocks), writtenBlocks);
    unsyncedBytes += block.size();
    if (unsyncedBytes >= syncBytes) {
      // Sync at regular intervals, because one large sync at the end would delay the syncs of the
      // journal that stores the Raft logs on the same disk.
      handle.sync();
      unsyncedBytes = 0;
    }
  }

  void writeHeader(SnapshotMeta meta) {
    runOrDiscard(() -> handle.write(SnapshotFileFormat.header(meta), 0));
  }

  /**
   * Writes the last block and the header, syncs the file, and renames it to {@code target}. When
   * this method returns, the content and the new name are durable.
   */
  void commitAs(Path target, SnapshotMeta meta) {
    runOrDiscard(() -> {
      if (block.size() > 0) {
        writeBlock();
      }
      handle.write(SnapshotFileFormat.header(meta), 0);
      handle.sync();
      handle.close();
      files.rename(file, target);
      files.syncDirectory(target.getParent());
    });
    open = false;
  }

  /** Closes the file without deleting it, so that a transfer can be resumed later. */
  void close() {
    if (open) {
      open = false;
      try {
        handle.close();
      } catch (IOException ignored) {
        // Ignore the failure, because lost content does no harm: either the file is deleted, or its
        // blocks are verified when the transfer is resumed.
      }
    }
  }

  /** Closes and deletes the file. Does nothing if the file has already been committed or closed. */
  void discard() {
    if (open) {
      close();
      try {
        files.delete(file);
      } catch (IOException ignored) {
        // Ignore the failure, because the peer's snapshot storage deletes or reuses a leftover file
        // when it is next opened or next receives a snapshot.
      }
    }
  }

  private interface Operation {
    void run() throws IOException;
  }

  private void runOrDiscard(Operation operation) {
    requireOpen();
    try {
      operation.run();
    } catch (IOException e) {
      throw discardAfter(e);
    }
  }

  private void requireOpen() {
    if (!open) {
      throw new IllegalStateException(
          "The snapshot file [" + file + "] was already committed, closed or deleted.");
    }
  }

  private SnapshotException discardAfter(IOException reason) {
    discard();
    return SnapshotErrors.unwritable(file, reason);
  }
}
