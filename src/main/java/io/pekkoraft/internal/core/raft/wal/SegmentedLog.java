package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.util.Invariant;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The journal's log on disk. Appends batches of records to the newest segment; all other segments
 * are <em>sealed</em>. Only one thread at a time may append or start a segment. Other threads may
 * read and call {@link #recordEnd} meanwhile; the monitor of this object guards the manifest.
 *
 * <p>The record of an event is <em>needed</em> until the event is deleted or the record is copied
 * ({@link SegmentCleaning}). A deletion record is needed until the next deletion for the same
 * persistence id.
 *
 * <p>Segments without needed records are removed only when a new segment starts. The deletions and
 * copies that made them unneeded are then in sealed segments. So if the end of the newest segment
 * is lost, each persistence id still has an earlier state of its history, without gaps.
 */
final class SegmentedLog implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 * 1024;

  private final Path directory;
  private final int segmentBytes;
  private final WalSegments segments;
  private final EventIndex index;
  private final SegmentFiles files;
  private final SegmentCleaning cleaning;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
  private volatile WalManifest manifest;

  /** Writes the newest segment; null unless the log is open. */
  private SegmentWriter newest;

  private SegmentedLog(LogScan scan, int segmentBytes) throws IOException {
    this.directory = scan.directory();
    this.segmentBytes = segmentBytes;
    this.segments = scan.segments();
    this.index = scan.index();
    this.manifest = scan.manifest();
    this.files = new SegmentFiles(directory, segmentBytes);
    this.cleaning = new SegmentCleaning(segmentBytes);
  }

  /**
   * Opens the log, and creates it if the directory has none. If the log has lost its end, the loss
   * is recorded in the manifest.
   *
   * @param scan the result of {@link LogScan#requireIntact}
   * @param segmentBytes the size of a segment, in bytes. A segment exceeds it only to hold a single
   *     larger batch
   */
  static SegmentedLog open(LogScan scan, int segmentBytes) throws IOException {
    var log = new SegmentedLog(scan, segmentBytes);
    try {
      if (scan.lostEnd().isPresent()) {
        log.roll(scan.manifest().withNewLoss());
      } else if (scan.segments().all().isEmpty()) {
        log.roll(scan.manifest());
      } else {
        log.resume(scan.lastBatch());
      }
      return log;
    } catch (IOException | RuntimeException e) {
      log.closeWriter();
      throw e;
    }
  }

  /**
   * Continues an existing log. If the last sync failed, the last batch may be only in the page
   * cache, and another sync would not write it to disk. That batch is therefore written again,
   * unless the manifest includes it. All earlier batches were synced successfully, because nothing
   * is written after a failed write.
   */
  private synchronized void resume(ByteBuffer lastBatch) throws IOException {
    WalSegment last = segments.newest();
    newest = new SegmentWriter(last, (int) (last.end() - last.start()), segmentBytes, buffer);
    if (last.end() > manifest.newest().end()) {
      newest.rewrite(newest.end() - lastBatch.remaining(), lastBatch);
    }
    save(manifest.withEnd(last.end()));
    files.removeUnlisted(manifest);
  }

  Path directory() {
    return directory;
  }

  EventIndex index() {
    return index;
  }

  WalManifest manifest() {
    return manifest;
  }

  /** The byte position after the last batch that is on disk. */
  long end() {
    return segments.newest().end();
  }

  /** Appends the records as one batch, and returns when they are on disk. */
  void append(List<LogRecord> records) throws IOException {
    long bytes = BatchFormat.size(BatchFormat.recordBytes(records));
    if (!fits(bytes)) {
      startSegment();
      if (!fits(bytes)) {
        roll(manifest);
      }
    }
    write(records);
  }

  /** Whether a batch fits into the newest segment. An empty segment takes a batch of any size. */
  private boolean fits(long bytes) {
    return newest.end() == WalSegment.HEADER_BYTES || newest.end() + bytes <= segmentBytes;
  }

  private void write(List<LogRecord> records) throws IOException {
    long synced = newest.segment().end() - newest.segment().start();
    Invariant.check(
        newest.end() == synced,
        "a batch at offset %d must directly follow the synced ones, which end at %d",
        newest.end(),
        synced);
    long position = newest.append(records);
    newest.segment().extendTo(newest.end());
    for (LogRecord record : records) {
      index.put(record, position);
      position += record.size();
    }
  }

  /**
   * Whether the files take more than twice the size of the needed records plus 11 segments. Calls
   * of {@link #startSegment} end this state.
   */
  synchronized boolean isOversized() {
    return cleaning.reclaimableBytes(segments.all()) > files.roomForSpares();
  }

  /**
   * Starts a segment, removes the unneeded ones, and copies the needed records of the emptiest.
   *
   * @throws WalException.Damaged if one of these records is damaged
   */
  void startSegment() throws IOException {
    roll(manifest);
    List<WalSegment> chosen = cleaning.choose(segments.sealed());
    if (!chosen.isEmpty()) {
      write(readNeeded(chosen));
    }
  }

  /** Continues in a new file. The present files are deleted, not reused, once they are unneeded. */
  synchronized void retireFiles() throws IOException {
    files.retireAll();
    roll(manifest);
  }

  List<WalSegment> sealed() {
    return List.copyOf(segments.sealed());
  }

  /**
   * Copies the needed records of a sealed segment and removes it, unless one of them is unreadable.
   */
  void evacuate(WalSegment segment) throws IOException {
    List<LogRecord> copies;
    try {
      copies = readNeeded(List.of(segment));
    } catch (IOException | WalException.Damaged e) {
      return;
    }
    if (!copies.isEmpty()) {
      roll(manifest);
      write(copies);
    }
    roll(manifest);
  }

  /**
   * Copies the needed records of a sealed segment if they fill less than half of its file, unless
   * one of them is unreadable. The start of the next segment then removes it.
   */
  void copyIfSparse(WalSegment segment) throws IOException {
    List<LogRecord> copies;
    try {
      if (segment.neededBytes() == 0 || 2 * segment.neededBytes() >= Files.size(segment.file())) {
        return;
      }
      copies = readNeeded(List.of(segment));
    } catch (IOException | WalException.Damaged e) {
      return;
    }
    if (!fits(BatchFormat.size(BatchFormat.recordBytes(copies)))) {
      roll(manifest);
    }
    write(copies);
  }

  private List<LogRecord> readNeeded(List<WalSegment> chosen) throws IOException {
    List<RecordLocation> needed = index.neededIn(chosen);
    List<LogRecord> copies = new ArrayList<>();
    try (var reader = new RecordReader()) {
      for (int i = 0; i < needed.size(); i++) {
        copies.add(reader.read(needed, i));
      }
    }
    return copies;
  }

  /** Starts an empty segment, and saves {@code next} with that segment and the needed ones. */
  private synchronized void roll(WalManifest next) throws IOException {
    long start = segments.all().isEmpty() ? 0 : end();
    WalSegment created =
        files.create(new WalSegment.Header(next.journalId(), next.newest().number() + 1, start));
    List<WalSegment> kept = new ArrayList<>(segments.all());
    for (WalSegment segment : kept) {
      // The count decides which files are removed.
      Invariant.check(
          segment.neededBytes() >= 0,
          "segment %d must not count %d needed bytes",
          segment.header().number(),
          segment.neededBytes());
    }
    kept.removeIf(segment -> segment.neededBytes() == 0);
    kept.add(created);
    save(next.withSegments(kept.stream().map(WalSegment::extent).toList()));
    segments.add(created);
    segments.retain(kept);
    closeWriter();
    newest = new SegmentWriter(created, WalSegment.HEADER_BYTES, segmentBytes, buffer);
    files.removeUnlisted(manifest);
  }

  /**
   * Records the end of the log in the manifest, so that the loss of any write up to now is
   * detected. Does nothing if the log is closed.
   *
   * @throws IOException also if the file that the log writes is no longer in the directory
   */
  synchronized void recordEnd() throws IOException {
    if (newest != null) {
      newest.requireFile();
      saveEnd();
    }
  }

  private void saveEnd() throws IOException {
    if (end() > manifest.newest().end()) {
      save(manifest.withEnd(end()));
    }
  }

  /** Records that ordinary persistent actors may recover in spite of the last loss. */
  synchronized void acceptLoss() throws IOException {
    save(manifest.withLossAccepted());
  }

  private void save(WalManifest next) throws IOException {
    Invariant.checkHeld(this);
    next.write(directory);
    manifest = next;
  }

  /** Records the end of the log, unless the directory is gone or holds another journal by now. */
  @Override
  public synchronized void close() throws IOException {
    if (newest != null) {
      closeWriter();
      if (WalManifest.read(directory)
          .filter(found -> found.journalId() == manifest.journalId())
          .isPresent()) {
        saveEnd();
      }
    }
  }

  private void closeWriter() throws IOException {
    SegmentWriter writer = newest;
    newest = null;
    if (writer != null) {
      writer.close();
    }
  }
}
