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

/**
 * Appends batches of records to the newest segment file of a write-ahead log, and syncs the file
 * after each batch. By default, a node's peers store their terms, votes and Raft logs in that log.
 * {@link SegmentedLog} creates a writer for each segment that it writes to. {@link BatchFormat}
 * defines the format of a batch.
 */
final class SegmentWriter implements AutoCloseable {
  /**
   * The file is preallocated in steps of this size, because a sync is faster if the file size has
   * not changed.
   */
  private static final int PREALLOCATION_BYTES = 1024 * 1024;

  /** The usual block size of a file system, in bytes. */
  static final int BLOCK_BYTES = 4096;

  private static final ByteBuffer ZEROS = ByteBuffer.allocate(BLOCK_BYTES);

  private final WalSegment segment;
  private final int segmentBytes;
  private final ByteBuffer buffer;
  private final FileChannel channel;

  /**
   * The file system's identifier for the open file (such as its inode), or null if the file system
   * does not provide one.
   */
  private final Object fileKey;

  /** The file offset at which the next batch begins. */
  private int end;

  /** The file offset at which the content of the buffer will be written. */
  private long bufferStart;

  private long fileBytes;

  /**
   * Opens the existing file of a segment for appending.
   *
   * @param end the file offset at which the next batch begins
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

  /** Writes the header of a segment to a file and syncs the file. Creates the file if necessary. */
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
   * Checks that the segment's path still refers to the file that this writer has open. Without this
   * check, a deleted file could go unnoticed: writes to a deleted file succeed, but are lost when
   * the file is closed.
   *
   * @throws IOException if the check finds that the file has been deleted, moved or replaced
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
   * Appends the records as one batch, and returns when the batch is on disk.
   *
   * @return the byte position of the first record in the whole log, counted across all segments
   */
  long append(List<LogRecord> records) throws IOException {
    int recordBytes = BatchFormat.recordBytes(records);
    long position = segment.start() + end;
    bufferStart = end;
    buffer.clear();
    put(BatchFormat.header(segment.header(), position, recordBytes, records));
    for (LogRecord record : records) {
      for (ByteBuffer part : record.parts()) {
        put(part);
      }
    }
    end += BatchFormat.size(recordBytes);
    long paddedEnd = end > fileBytes ? preallocatedEnd() : endOfBlock();
    fileBytes = Math.max(fileBytes, paddedEnd);
    for (long at = bufferStart + buffer.position(); at < paddedEnd; at += ZEROS.capacity()) {
      put(ZEROS.slice(0, (int) Math.min(ZEROS.capacity(), paddedEnd - at)));
    }
    flush();
    channel.force(false);
    return position + BatchFormat.HEADER_BYTES;
  }

  /**
   * Returns the file offset up to which the batch that is being appended is padded with zeros: the
   * end of the file system block in which the batch ends, unless the file ends earlier. The padding
   * avoids partial writes of a block. Before the operating system overwrites only part of a block
   * that is not cached, it reads that block from disk. This read would delay most writes to a file
   * that is reused from an earlier segment (see {@link SegmentFiles}) and is no longer cached.
   */
  private long endOfBlock() {
    long endOfBlock = (end + BLOCK_BYTES - 1L) / BLOCK_BYTES * BLOCK_BYTES;
    return Math.min(endOfBlock, fileBytes);
  }

  /**
   * Returns the file offset up to which a batch that extends the file is padded with zeros, so that
   * the next batches do not change the file size.
   */
  private long preallocatedEnd() {
    return Math.max(end, Math.min((long) end + PREALLOCATION_BYTES, segmentBytes));
  }

  /**
   * Writes {@code content}, which the file already contains at {@code offset}, a second time, and
   * syncs the file. This is necessary after a failed sync, because the bytes may then be only in
   * the page cache, and another sync alone would not write them to disk.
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

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
