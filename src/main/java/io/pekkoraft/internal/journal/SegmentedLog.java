package io.pekkoraft.internal.journal;

import io.pekkoraft.internal.files.DataDirectory;
import io.pekkoraft.journal.JournalException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/**
 * The journal's log on disk. Appends batches of records to the newest segment, and deletes old
 * segments. Only one thread at a time may append; other threads may read the index and the segments
 * meanwhile.
 *
 * <p>Segments are deleted in the order of their numbers, once none of their records is needed. The
 * record of an event is needed until the event is deleted. A deletion record is needed until the
 * next deletion for the same persistence id.
 *
 * <p>If the log has at least {@link #MIN_SEGMENTS_TO_COPY} segments and at least half of its bytes
 * are no longer needed, the needed records of the oldest segment are copied to the end of the log.
 * The originals are then no longer needed, so the oldest segment can be deleted.
 */
final class SegmentedLog implements AutoCloseable {
  /**
   * The suffix of spare files, which will become segments. The files of old segments are recycled,
   * because a sync is faster if the file does not grow.
   */
  private static final String SPARE_SUFFIX = ".spare";

  /**
   * No further file is recycled once the spare files have this total size. A snapshot frees several
   * segments at once, by default up to {@code snapshots.max-log-size} = 128 MiB.
   */
  private static final long MAX_SPARE_BYTES = 128 * 1024 * 1024;

  private static final int MIN_SEGMENTS_TO_COPY = 4;
  private static final int BUFFER_BYTES = 256 * 1024;

  private final Path directory;
  private final int segmentBytes;
  private final Segments segments;
  private final EventIndex index;
  private final Deque<Path> spares = new ArrayDeque<>();
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);

  /** Writes the newest segment; null until the log is open. */
  private SegmentWriter newest;

  private SegmentedLog(Path directory, int segmentBytes, LogScan scan) {
    this.directory = directory;
    this.segmentBytes = segmentBytes;
    this.segments = scan.segments();
    this.index = scan.index();
  }

  /**
   * Opens the log, and creates it if the directory has none.
   *
   * @param segmentBytes the size of a segment, in bytes. A segment exceeds it only to hold a single
   *     larger batch
   * @throws JournalException.Damaged if acknowledged writes are missing. No file was changed
   */
  static SegmentedLog open(Path directory, int segmentBytes) throws IOException {
    LogScan scan =
        LogScan.run(
            directory,
            damage -> {
              throw new JournalException.Damaged(damage, null);
            });
    var log = new SegmentedLog(directory, segmentBytes, scan);
    try {
      log.findSpares();
      if (scan.segments().all().isEmpty()) {
        log.newest = log.create(new Segment.Header(new SecureRandom().nextLong(), 1, 0, 1));
      } else {
        log.resume(scan);
      }
      LogScan.createMarker(directory);
      DataDirectory.sync(directory);
      return log;
    } catch (IOException | RuntimeException e) {
      log.close();
      throw e;
    }
  }

  private void findSpares() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      spares.addAll(files.filter(file -> file.toString().endsWith(SPARE_SUFFIX)).toList());
    }
  }

  /**
   * Continues an existing log. If the last sync failed, the last batch may be only in the page
   * cache, and another sync would not write it to disk. The last batch is therefore written again.
   * All earlier batches were synced successfully, because nothing is written after a failed write.
   */
  private void resume(LogScan scan) throws IOException {
    DataDirectory.sync(directory);
    Segment last = segments.newest();
    newest = new SegmentWriter(last, scan.endOffset(), segmentBytes, buffer);
    newest.rewrite(0, last.header().encode());
    newest.rewrite(scan.endOffset() - scan.lastBatch().remaining(), scan.lastBatch());
    if (scan.endOffset() == Segment.HEADER_BYTES) {
      endSegmentBefore(last);
    }
    deleteUnneeded();
  }

  /**
   * Writes the empty batch that ends the segment before {@code next}. The process may have crashed
   * after creating {@code next} and before writing that batch.
   */
  private void endSegmentBefore(Segment next) throws IOException {
    var before = segments.before(next);
    if (before.isPresent()) {
      int end = (int) (next.start() - before.get().start()) - BatchFormat.END_BYTES;
      try (var writer = new SegmentWriter(before.get(), end, segmentBytes, buffer)) {
        writer.append(List.of());
      }
    }
  }

  Path directory() {
    return directory;
  }

  EventIndex index() {
    return index;
  }

  Segments segments() {
    return segments;
  }

  /** Appends the records as one batch, and returns when they are on disk. */
  void append(List<LogRecord> records) throws IOException {
    long bytes = BatchFormat.size(BatchFormat.recordBytes(records));
    if (!fits(bytes)) {
      startSegment();
      maybeCopyNeededRecordsOfOldest();
      if (!fits(bytes)) {
        startSegment();
      }
    }
    write(records);
  }

  /** Whether a batch fits into the newest segment. An empty segment takes a batch of any size. */
  private boolean fits(long bytes) {
    return newest.end() == Segment.HEADER_BYTES
        || newest.end() + bytes + BatchFormat.END_BYTES <= segmentBytes;
  }

  private void write(List<LogRecord> records) throws IOException {
    long position = newest.append(records);
    for (LogRecord record : records) {
      index.put(record, position);
      position += record.size();
    }
  }

  private void startSegment() throws IOException {
    Segment last = newest.segment();
    long oldestNeeded =
        segments.all().stream()
            .filter(segment -> segment.neededBytes() > 0 || segment == last)
            .findFirst()
            .orElseThrow()
            .number();
    long start = last.start() + newest.end() + BatchFormat.END_BYTES;
    SegmentWriter nextWriter =
        create(
            new Segment.Header(last.header().journalId(), last.number() + 1, start, oldestNeeded));
    try (var previousWriter = newest) {
      newest = nextWriter;
      previousWriter.append(List.of());
    }
    deleteUnneeded();
  }

  /**
   * Creates a segment. The header is written before the file gets its final name, so that every
   * segment has a valid header.
   */
  private SegmentWriter create(Segment.Header header) throws IOException {
    Path file = LogScan.file(directory, header.number());
    Path spare =
        spares.isEmpty() ? file.resolveSibling(header.number() + SPARE_SUFFIX) : spares.remove();
    // If the spare file is a recycled segment, its rename must be durable before its header
    // changes. Otherwise a crash could leave the new header in a file with the old segment's name.
    DataDirectory.sync(directory);
    SegmentWriter.writeHeader(spare, header);
    Files.move(spare, file, StandardCopyOption.ATOMIC_MOVE);
    DataDirectory.sync(directory);
    Segment segment = new Segment(file, header);
    segments.add(segment);
    return new SegmentWriter(segment, Segment.HEADER_BYTES, segmentBytes, buffer);
  }

  /**
   * Deletes the segments before the oldest needed one, as recorded in the newest segment's header.
   */
  private void deleteUnneeded() throws IOException {
    if (!segments.exclusiveLock().tryLock()) {
      return; // Files are being read. A later call deletes the segments.
    }
    try {
      long oldestNeeded = newest.segment().header().oldestNeeded();
      for (Segment segment : List.copyOf(segments.all())) {
        if (segment.number() < oldestNeeded) {
          segments.remove(segment);
        }
      }
      for (Path file : LogScan.files(directory)) {
        if (file.compareTo(LogScan.file(directory, oldestNeeded)) < 0) {
          deleteOrRecycle(file);
        }
      }
    } finally {
      segments.exclusiveLock().unlock();
    }
  }

  private void deleteOrRecycle(Path file) throws IOException {
    if ((long) spares.size() * segmentBytes < MAX_SPARE_BYTES && Files.size(file) == segmentBytes) {
      Path spare = file.resolveSibling(file.getFileName() + SPARE_SUFFIX);
      spares.add(Files.move(file, spare, StandardCopyOption.ATOMIC_MOVE));
    } else {
      Files.delete(file);
    }
  }

  private void maybeCopyNeededRecordsOfOldest() throws IOException {
    Segment oldest = segments.all().iterator().next();
    long neededBytes = segments.all().stream().mapToLong(Segment::neededBytes).sum();
    long totalBytes = newest.segment().start() - oldest.start();
    if (segments.all().size() < MIN_SEGMENTS_TO_COPY || 2 * neededBytes > totalBytes) {
      return;
    }
    List<LogRecord> needed = new ArrayList<>();
    try (var reader = new RecordReader(segments)) {
      for (long position : index.neededPositions(oldest)) {
        LogRecord record = reader.readRecord(position);
        if (!index.isNeeded(record, position)) { // A lost write has left a recycled file's record.
          throw new JournalException.Damaged(
              "the file [" + oldest + "] is damaged: it has other records than were written to it",
              null);
        }
        needed.add(record);
      }
    }
    if (!needed.isEmpty()) {
      write(needed);
    }
  }

  @Override
  public void close() throws IOException {
    if (newest != null) {
      newest.close();
    }
  }
}
