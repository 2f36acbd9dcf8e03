package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.util.Invariant;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The files of the embedded journal's write-ahead log. The embedded journal is the library's Pekko
 * Persistence plugin for the local disk. The log is a sequence of <em>segments</em>, each stored in
 * one file. Batches of records are appended to the newest segment, and all other segments are
 * <em>sealed</em>. A {@link WalManifest} file lists the segments and records how far each has been
 * written.
 *
 * <p>The record of an event is <em>needed</em> until the event is deleted. Events are deleted by
 * appending a <em>deletion record</em>, which marks all events of a persistence id up to a sequence
 * number as deleted. A deletion record is needed until another one for the same persistence id
 * supersedes it. If a record is copied to a newer segment to reclaim space ({@link
 * SegmentCleaning}), only the copy is needed.
 *
 * <p>A segment without needed records is removed only when a new segment is started. At that point,
 * the deletion records and copies that made its records unneeded are themselves in sealed segments.
 * They therefore survive if the disk loses the end of the newest segment. After such a loss, a
 * persistence id may lack its latest writes, but no event is missing between its remaining events.
 *
 * <p>Only one thread at a time may append or start a segment. Other threads may read and call
 * {@link #recordEnd} concurrently. The monitor of this object guards changes to the manifest.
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

  /** The writer for the newest segment, or null if the log is not open. */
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
   * Opens the log, or creates it if the directory does not contain a log. If the scan found that
   * acknowledged writes are missing from the end of the log, this method records the loss in the
   * manifest.
   *
   * @param scan the result of {@link LogScan#requireIntact}
   * @param segmentBytes the size of a segment, in bytes. A segment exceeds this size only if its
   *     first batch does not fit into it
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
   * Resumes appending to the newest segment of an existing log. If the last sync failed, the last
   * batch may be only in the page cache. Another sync would not write it to disk, because Linux
   * marks the pages as clean even when their sync fails. That batch is therefore written again,
   * unless the end recorded in the manifest already includes it. All earlier batches were synced
   * successfully, because nothing is written after a failed write.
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

  /**
   * Returns the byte position after the last batch that is on disk, counted across all segments.
   */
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

  /**
   * Returns true if a batch of the given size fits into the newest segment. An empty segment
   * accepts a batch of any size.
   */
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
   * Returns true if the log's files occupy more than {@code 2 * neededBytes + 11 * segmentBytes},
   * where {@code neededBytes} is the size of all needed records, and each file counts as at least
   * {@code segmentBytes}. Repeated calls of {@link #startSegment} reclaim the excess space.
   *
   * <p>The factor 2 is the size that {@link SegmentCleaning} aims for. Above that size, some
   * segment is less than half full of needed records, so copying those records frees more bytes
   * than it writes.
   *
   * <p>Of the 11 segments, 8 are the spare files (files of removed segments) that {@link
   * SegmentFiles} may keep for reuse. The other 3 are the newest segment, a segment with copied
   * records, and one segment of excess that {@link SegmentCleaning} tolerates.
   */
  synchronized boolean isOversized() {
    return cleaning.reclaimableBytes(segments.all()) > files.roomForSpares();
  }

  /**
   * Starts a new segment, and removes the segments that contain no needed records. If the log uses
   * too much space, also copies the needed records of the emptiest segments into the new segment,
   * so that those segments are removed when the next segment starts.
   *
   * @throws WalException.Damaged if a record that has to be copied is corrupt
   */
  void startSegment() throws IOException {
    roll(manifest);
    List<WalSegment> chosen = cleaning.choose(segments.sealed());
    if (!chosen.isEmpty()) {
      write(readNeeded(chosen));
    }
  }

  /**
   * Starts a segment in a newly created file. While this log stays open, the files that already
   * existed are deleted instead of reused once they contain no needed records. This is necessary to
   * erase deleted events, because a reused file keeps part of its old content.
   */
  synchronized void retireFiles() throws IOException {
    files.retireAll();
    roll(manifest);
  }

  List<WalSegment> sealed() {
    return List.copyOf(segments.sealed());
  }

  /**
   * Copies the needed records of a sealed segment to the end of the log, and removes the segment.
   * Does nothing if one of these records is unreadable.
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
   * Copies the needed records of a sealed segment to the end of the log if they fill less than half
   * of the segment's file. The segment is then removed when the next segment starts. Does nothing
   * if one of these records is unreadable.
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

  /**
   * Starts an empty segment, and removes the segments that contain no needed records. Before any
   * file is removed, the manifest {@code next} is saved with the updated list of segments.
   */
  private synchronized void roll(WalManifest next) throws IOException {
    long start = segments.all().isEmpty() ? 0 : end();
    WalSegment created =
        files.create(new WalSegment.Header(next.journalId(), next.newest().number() + 1, start));
    List<WalSegment> kept = new ArrayList<>(segments.all());
    for (WalSegment segment : kept) {
      // Check the count of needed bytes, because it determines which files are removed.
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
   * Records the current end of the log in the manifest, so that the loss of any write up to this
   * point can be detected when the log is next opened. Does nothing if the log is closed.
   *
   * @throws IOException if the manifest cannot be written, or if this method finds that the file of
   *     the newest segment has been deleted, moved or replaced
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

  /**
   * Records in the manifest that an operator has accepted the most recent loss of acknowledged
   * writes. Until then, the persistent actors that use this journal cannot recover, except for Raft
   * peers. Afterward, they recover from the remaining events.
   */
  synchronized void acceptLoss() throws IOException {
    save(manifest.withLossAccepted());
  }

  private void save(WalManifest next) throws IOException {
    Invariant.checkHeld(this);
    next.write(directory);
    manifest = next;
  }

  /**
   * Closes the newest segment and records the end of the log in the manifest. The end is not
   * recorded if the directory has been removed or now contains a different journal.
   */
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
