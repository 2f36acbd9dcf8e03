package io.pekkoraft.internal.journal;

import io.pekkoraft.journal.JournalException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Reads all segments of a journal's log, checks them for damage, and builds the {@link EventIndex}.
 *
 * <p>An interrupted write may leave an invalid batch at the end of the log, followed by old data if
 * the file was recycled. Each batch is synced before the next one is written, so no valid batch
 * follows an interrupted one. A valid batch after an invalid one therefore means that the log is
 * damaged.
 */
final class LogScan {
  private static final String SEGMENT_SUFFIX = ".segment";

  /**
   * The name of an empty file that every journal directory contains. The file distinguishes a
   * journal that has lost all its segments from a new directory.
   */
  private static final String MARKER_FILE = "journal.marker";

  private final Path directory;
  private final Consumer<String> onDamage;
  private final Segments segments = new Segments();
  private final EventIndex index = new EventIndex(segments);

  /** Reused for the content of each segment. */
  private ByteBuffer buffer = ByteBuffer.allocate(0);

  private int endOffset;
  private ByteBuffer lastBatch = ByteBuffer.allocate(0);

  private LogScan(Path directory, Consumer<String> onDamage) {
    this.directory = directory;
    this.onDamage = onDamage;
  }

  /**
   * Reads a log.
   *
   * @param onDamage receives a description of each damaged range or missing file. Unless it throws,
   *     the scan continues with the next valid batch
   */
  static LogScan run(Path directory, Consumer<String> onDamage) throws IOException {
    var scan = new LogScan(directory, onDamage);
    scan.run();
    return scan;
  }

  /** The file of a segment. */
  static Path file(Path directory, long number) {
    return directory.resolve(String.format(Locale.ROOT, "%016d%s", number, SEGMENT_SUFFIX));
  }

  /** The files of all segments, in the order of their numbers. */
  static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.getFileName().toString().matches("\\d{16}\\" + SEGMENT_SUFFIX))
          .sorted()
          .toList();
    }
  }

  /** Whether the directory has a journal, or had one. */
  static boolean isJournal(Path directory) throws IOException {
    return Files.isDirectory(directory)
        && (Files.exists(directory.resolve(MARKER_FILE)) || !files(directory).isEmpty());
  }

  /** Creates the marker file if it is missing. The directory must already have a segment. */
  static void createMarker(Path directory) throws IOException {
    if (Files.notExists(directory.resolve(MARKER_FILE))) {
      Files.createFile(directory.resolve(MARKER_FILE));
    }
  }

  /** The segments from the oldest needed one to the newest; empty if the directory has no log. */
  Segments segments() {
    return segments;
  }

  EventIndex index() {
    return index;
  }

  /** The offset after the last batch in the newest segment. */
  int endOffset() {
    return endOffset;
  }

  /** The content of the last batch in the newest segment; empty if it has none. */
  ByteBuffer lastBatch() {
    return lastBatch;
  }

  private void run() throws IOException {
    var byNumber = new TreeMap<Long, Segment>();
    for (Path file : files(directory)) {
      try {
        Segment segment = new Segment(file, header(file));
        byNumber.put(segment.number(), segment);
      } catch (JournalException.Damaged damaged) {
        onDamage.accept(damaged.getMessage());
      }
    }
    if (byNumber.isEmpty()) {
      if (isJournal(directory)) {
        onDamage.accept("the directory [" + directory + "] has no valid segment");
      }
      return;
    }
    Segment newest = byNumber.lastEntry().getValue();
    // Segments before the oldest needed one are ignored: their files may not have been deleted yet.
    for (long number = newest.header().oldestNeeded(); number <= newest.number(); number++) {
      Segment segment = byNumber.get(number);
      if (segment != null && segment.header().journalId() == newest.header().journalId()) {
        segments.add(segment);
        scan(segment, byNumber.get(number + 1));
      } else if (segment != null) {
        onDamage.accept("the file [" + segment + "] belongs to another journal");
      } else if (Files.notExists(file(directory, number))) {
        onDamage.accept("the file [" + file(directory, number) + "] is missing");
      }
    }
  }

  private static Segment.Header header(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      return Segment.Header.decode(file, read(channel, ByteBuffer.allocate(Segment.HEADER_BYTES)));
    }
  }

  /** Reads from the current position until the buffer is full or the file ends. */
  private static ByteBuffer read(FileChannel channel, ByteBuffer into) throws IOException {
    int read = 0;
    while (read >= 0 && into.hasRemaining()) {
      read = channel.read(into);
    }
    return into.flip();
  }

  /** The content of a segment, in a buffer that the next call overwrites. */
  private ByteBuffer content(Segment segment) throws IOException {
    try (FileChannel channel = FileChannel.open(segment.file())) {
      int size = Math.toIntExact(channel.size());
      if (buffer.capacity() < size) {
        buffer = ByteBuffer.allocateDirect(size);
      }
      return read(channel, buffer.clear().limit(size));
    }
  }

  /**
   * Indexes the batches of a segment. {@code next} is the following segment, or null if there is
   * none.
   */
  private void scan(Segment segment, Segment next) throws IOException {
    ByteBuffer content = content(segment);
    int limit =
        next == null
            ? content.limit()
            : (int) (next.start() - segment.start()) - BatchFormat.END_BYTES;
    int offset = Segment.HEADER_BYTES;
    int lastBatchOffset = offset;
    while (offset < limit) {
      int batchOffset = nextBatch(segment, content, offset);
      if (batchOffset < 0 && next == null) {
        break;
      }
      if (batchOffset != offset) {
        int damagedTo = batchOffset < 0 ? limit : Math.min(batchOffset, limit);
        onDamage.accept(
            "the file ["
                + segment
                + "] is damaged between the byte offsets "
                + offset
                + " and "
                + damagedTo);
        offset = damagedTo;
        continue;
      }
      lastBatchOffset = offset;
      offset = BatchFormat.read(segment, content, offset, index::put);
      // A batch without records ends a segment, so another segment must follow.
      if (offset == lastBatchOffset + BatchFormat.END_BYTES && next == null) {
        onDamage.accept("the file [" + file(directory, segment.number() + 1) + "] is missing");
        break;
      }
    }
    endOffset = offset;
    if (next == null) {
      int length = Math.min(endOffset, content.limit()) - lastBatchOffset;
      lastBatch =
          ByteBuffer.allocate(endOffset - lastBatchOffset)
              .put(content.slice(lastBatchOffset, length))
              .clear();
    }
  }

  /** The offset of the next valid batch; -1 if there is none. */
  private static int nextBatch(Segment segment, ByteBuffer content, int from) {
    for (int offset = from; offset < content.limit(); offset += BatchFormat.ALIGNMENT) {
      if (BatchFormat.isBatch(segment, content, offset)) {
        return offset;
      }
    }
    return -1;
  }
}
