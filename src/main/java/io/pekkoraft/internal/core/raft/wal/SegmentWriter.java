package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;

/** Appends batches to one segment, each with one sync. */
final class SegmentWriter implements AutoCloseable {
  /**
   * The file is preallocated in steps of this size, because a sync is faster if the file size has
   * not changed.
   */
  private static final int PREALLOCATION_BYTES = 1024 * 1024;

  /** The usual size of a file system's blocks. */
  static final int BLOCK_BYTES = 4096;

  private static final ByteBuffer ZEROS = ByteBuffer.allocate(BLOCK_BYTES + BatchFormat.ALIGNMENT);

  private final WalSegment segment;
  private final int segmentBytes;
  private final ByteBuffer buffer;
  private final FileChannel channel;

  /** The identity of the open file; null if the file system has none. */
  private final Object fileKey;

  /** The offset at which the next batch begins. */
  private int end;

  /** The file offset at which the content of the buffer will be written. */
  private long bufferStart;

  private long fileBytes;

  /**
   * @param end the offset at which the next batch begins
   * @param segmentBytes the size up to which the file is preallocated, in bytes
   * @param buffer a direct buffer that this writer may overwrite
   */
  SegmentWriter(WalSegment segment, int end, int segmentBytes, ByteBuffer buffer)
      throws IOException {
    this.segment = segment;
    this.end = end;
    this.segmentBytes = segmentBytes;
    this.buffer = buffer;
    this.fileKey = fileKey(segment.file());
    this.channel = FileChannel.open(segment.file(), StandardOpenOption.WRITE);
    this.fileBytes = channel.size();
  }

  /** Writes the header of a segment to a file, and creates the file if necessary. */
  static void writeHeader(Path file, WalSegment.Header header) throws IOException {
    try (FileChannel channel =
        DataDirectory.openPrivate(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      ByteBuffer bytes = header.encode();
      while (bytes.hasRemaining()) {
        channel.write(bytes, bytes.position());
      }
      channel.force(true);
    }
  }

  /**
   * Checks that the open file still has the segment's name. Writes to a deleted file succeed, but
   * are lost when the file is closed.
   */
  void requireFile() throws IOException {
    if (Files.notExists(segment.file()) || !Objects.equals(fileKey, fileKey(segment.file()))) {
      throw new IOException("the file [" + segment + "] was deleted, moved or replaced");
    }
  }

  private static Object fileKey(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  WalSegment segment() {
    return segment;
  }

  int end() {
    return end;
  }

  /**
   * Appends a batch, and returns when it is on disk.
   *
   * @return the position of the first record in the log
   */
  long append(List<LogRecord> records) throws IOException {
    int recordBytes = BatchFormat.recordBytes(records);
    long position = segment.start() + end;
    bufferStart = end;
    buffer.clear();
    put(BatchFormat.header(segment.header(), position, recordBytes, records));
    for (LogRecord record : records) {
      put(record.bytes());
    }
    end += BatchFormat.size(recordBytes);
    put(ZEROS.slice(0, (int) (paddedEnd() - bufferStart - buffer.position())));
    flush();
    preallocate();
    channel.force(false);
    return position + BatchFormat.HEADER_BYTES;
  }

  /**
   * The offset up to which zeros follow the last batch: the end of its last block, unless the file
   * ends earlier. Before the operating system overwrites only a part of a block, it reads the block
   * from the disk. That read would delay most writes to a recycled file that is no longer cached.
   */
  private long paddedEnd() {
    long endOfBlock = (end + BLOCK_BYTES - 1L) / BLOCK_BYTES * BLOCK_BYTES;
    return Math.max(end, Math.min(endOfBlock, fileBytes));
  }

  /**
   * Overwrites a part of the file with the same bytes, and syncs the file. After a failed sync,
   * those bytes may be only in the page cache.
   */
  void rewrite(int offset, ByteBuffer content) throws IOException {
    bufferStart = offset;
    buffer.clear();
    put(content);
    flush();
    channel.force(true);
  }

  private void put(ByteBuffer source) throws IOException {
    int at = source.position();
    while (at < source.limit()) {
      if (!buffer.hasRemaining()) {
        flush();
      }
      int length = Math.min(buffer.remaining(), source.limit() - at);
      buffer.put(source.slice(at, length));
      at += length;
    }
  }

  private void flush() throws IOException {
    buffer.flip();
    while (buffer.hasRemaining()) {
      bufferStart += channel.write(buffer, bufferStart);
    }
    buffer.clear();
  }

  /**
   * If the last batch has extended the file, appends zeros, so that the next batches do not change
   * the file size.
   */
  private void preallocate() throws IOException {
    if (end <= fileBytes) {
      return;
    }
    fileBytes = Math.max(end, Math.min(end + PREALLOCATION_BYTES, segmentBytes));
    ByteBuffer zeros = ByteBuffer.allocate((int) fileBytes - end);
    while (zeros.hasRemaining()) {
      channel.write(zeros, end + zeros.position());
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
