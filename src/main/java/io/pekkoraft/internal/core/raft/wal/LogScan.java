package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reads the segment files of the embedded journal's write-ahead log, checks them against the {@link
 * WalManifest}, and builds the {@link EventIndex}. The embedded journal is the library's Pekko
 * Persistence plugin for the local disk, and a segment is one of the files into which its log is
 * split. The scan runs whenever a journal is opened, and does not change any file.
 *
 * <p>The manifest is a file that lists the segments, and records for each segment an end position
 * up to which its batches of records are known to be on disk. The scan uses this <em>recorded
 * end</em> to classify invalid bytes:
 *
 * <ul>
 *   <li>If the bytes are after the recorded end of the newest segment and no valid batch follows,
 *       they are ignored. They are normally an <em>interrupted write</em> or old data, because the
 *       log reuses the files of earlier segments.
 *   <li>If the bytes are before the recorded end of the newest segment and no valid batch follows,
 *       the log has a <em>lost end</em>, which normally means that its most recent acknowledged
 *       writes are missing. However, if no valid segment is left, the loss counts as damage.
 *   <li>If the bytes are before the recorded end of a sealed segment (any segment except the
 *       newest), or a valid batch follows them, they are <em>damage</em>, which prevents the
 *       journal from opening. A crash cannot cause damage, because each batch is synced before the
 *       next batch is written.
 * </ul>
 */
final class LogScan {
  private final Path directory;
  private final Consumer<String> onDamage;
  private final WalSegments segments = new WalSegments();
  private final EventIndex index = new EventIndex(segments);
  private WalManifest manifest = WalManifest.ofNewJournal();
  private Optional<String> lostEnd = Optional.empty();
  private ByteBuffer lastBatch = ByteBuffer.allocate(0);

  /** The buffer that is reused for the content of each segment. */
  private ByteBuffer buffer = ByteBuffer.allocate(0);

  private LogScan(Path directory, Consumer<String> onDamage) {
    this.directory = directory;
    this.onDamage = onDamage;
  }

  /**
   * Scans the log in {@code directory}.
   *
   * @param onDamage receives a description of each case of damage, which does not include a
   *     {@linkplain #lostEnd lost end}. Unless the callback throws, the scan continues with the
   *     next valid batch
   */
  static LogScan run(Path directory, Consumer<String> onDamage) throws IOException {
    var scan = new LogScan(directory, onDamage);
    scan.readManifest();
    for (var extent : scan.manifest.segments()) {
      scan.scanListed(extent);
    }
    scan.scanNewerThanManifest();
    return scan;
  }

  /**
   * Scans the log in {@code directory}, and requires the log to be free of damage. An interrupted
   * write or a {@linkplain #lostEnd lost end}, in which the most recent writes are missing, does
   * not count as damage.
   *
   * @throws WalException.Damaged if the log has damage
   */
  static LogScan requireIntact(Path directory) throws IOException {
    return run(
        directory,
        damage -> {
          throw new WalException.Damaged(damage, null);
        });
  }

  /**
   * Verifies a sealed segment (any segment except the newest). Returns a description of the first
   * damage that would prevent the log from being opened, or empty if the segment is intact.
   */
  static Optional<String> damageOf(WalSegment sealed) throws IOException {
    var content = ByteBuffer.allocate(Math.toIntExact(sealed.end() - sealed.start()));
    try (var channel = FileChannel.open(sealed.file())) {
      RecordReader.fill(content, channel, 0);
    } catch (NoSuchFileException e) {
      return Optional.of("the file [" + sealed + "] is missing");
    }
    int end = 0;
    if (WalSegment.Header.decode(content).equals(Optional.of(sealed.header()))) {
      end = WalSegment.HEADER_BYTES;
      while (BatchFormat.isBatch(sealed, content, end)) {
        end += BatchFormat.size(BatchFormat.recordBytes(content, end));
      }
    }
    return end < content.capacity()
        ? Optional.of(damaged(sealed.file(), end, content.capacity()))
        : Optional.empty();
  }

  /**
   * Returns true if the directory contains a journal or part of a journal, that is, a manifest or
   * at least one segment file.
   */
  static boolean isJournal(Path directory) {
    try {
      return Files.isDirectory(directory)
          && (Files.exists(directory.resolve(WalManifest.FILE))
              || !SegmentFiles.list(directory).isEmpty());
    } catch (IOException e) {
      throw new WalException.NotOpened(
          "the directory ["
              + directory
              + "] cannot be read: "
              + e
              + ". Check its permissions and the disk",
          e);
    }
  }

  static void requireSupportedFormat(Path directory) {
    try {
      FormatMarker.check(directory);
    } catch (IllegalStateException | UncheckedIOException e) {
      throw new WalException.NotOpened(e.getMessage(), e.getCause());
    }
  }

  Path directory() {
    return directory;
  }

  /**
   * Returns the manifest that was read, or the manifest for a new journal if the directory has no
   * valid manifest.
   */
  WalManifest manifest() {
    return manifest;
  }

  /** Returns the segments of the log. The collection is empty if the directory contains no log. */
  WalSegments segments() {
    return segments;
  }

  EventIndex index() {
    return index;
  }

  /**
   * Returns a description of the loss if the valid data of the newest segment ends before the end
   * that the manifest records, which normally means that acknowledged writes are missing. Returns
   * empty if there is no such loss, or if the scan has reported it as damage instead.
   */
  Optional<String> lostEnd() {
    return lostEnd;
  }

  /**
   * Returns the bytes of the last batch in the newest segment, or an empty buffer if that segment
   * has no batches.
   */
  ByteBuffer lastBatch() {
    return lastBatch;
  }

  private void readManifest() throws IOException {
    try {
      manifest = WalManifest.read(directory).orElse(manifest);
    } catch (ChecksummedFile.Damaged e) {
      onDamage.accept(e.getMessage());
    }
  }

  private void scanListed(WalManifest.Extent extent) throws IOException {
    boolean isNewest = extent.equals(manifest.newest());
    Path file = SegmentFiles.file(directory, extent.number());
    var segment =
        new WalSegment(
            file, new WalSegment.Header(manifest.journalId(), extent.number(), extent.start()));
    long recordedBytes = extent.end() - extent.start();
    ByteBuffer content = content(file, isNewest ? Integer.MAX_VALUE : recordedBytes);
    var header = WalSegment.Header.decode(content);
    int end = scanBatches(segment, content, isNewest);
    if (header.isPresent() && !header.get().equals(segment.header())) {
      onDamage.accept("the file [" + file + "] belongs to another journal or segment");
    } else if (header.isEmpty() && end > WalSegment.HEADER_BYTES) {
      onDamage.accept(damaged(file, 0, WalSegment.HEADER_BYTES));
    } else if (header.isEmpty() || end < recordedBytes) {
      String loss =
          Files.exists(file)
              ? damaged(file, header.isEmpty() ? 0 : end, recordedBytes)
              : "the file [" + file + "] is missing";
      if (header.isEmpty() && manifest.segments().size() == 1) {
        // Report damage instead of a lost end, because the whole journal is lost. A lost end would
        // let the journal open. A Raft peer would then find no events and start as a new peer,
        // without noticing that it had been a member of a group.
        onDamage.accept(loss + ", so the journal has no valid segment");
      } else if (isNewest) {
        lostEnd = Optional.of(loss);
      } else {
        onDamage.accept(loss);
      }
    }
  }

  /**
   * Checks the segment files that are newer than the newest segment in the manifest. The log starts
   * a segment by creating its file, adding it to the manifest, and only then writing its first
   * batch. A crash can therefore leave one unlisted newer segment, but only an empty one. Any other
   * unlisted newer file is reported as damage.
   */
  private void scanNewerThanManifest() throws IOException {
    Path newestListed = SegmentFiles.file(directory, manifest.newest().number());
    Path next = SegmentFiles.file(directory, manifest.newest().number() + 1);
    for (Path file : SegmentFiles.list(directory)) {
      if (file.compareTo(newestListed) <= 0) {
        continue;
      }
      ByteBuffer content = content(file, Integer.MAX_VALUE);
      var segment = WalSegment.Header.decode(content).map(header -> new WalSegment(file, header));
      if (segment.isEmpty()
          || !file.equals(next)
          || nextBatch(segment.get(), content, WalSegment.HEADER_BYTES) >= 0) {
        onDamage.accept(
            "the file ["
                + directory.resolve(WalManifest.FILE)
                + "] is missing, or does not list ["
                + file
                + "]");
        segment.ifPresent(unlisted -> scanBatches(unlisted, content, false));
      }
    }
  }

  /**
   * Adds the records of a segment's valid batches to the index, and returns the file offset after
   * the last valid batch.
   */
  private int scanBatches(WalSegment segment, ByteBuffer content, boolean keepLastBatch) {
    segments.add(segment);
    int end = WalSegment.HEADER_BYTES;
    int last = end;
    for (int at = nextBatch(segment, content, end);
        at >= 0;
        at = nextBatch(segment, content, end)) {
      if (at != end) {
        onDamage.accept(damaged(segment.file(), end, at));
      }
      last = at;
      end = BatchFormat.read(segment, content, at, index::put);
    }
    segment.extendTo(end);
    if (keepLastBatch && last < end) {
      // The file may end within the batch's padding.
      int length = Math.min(end, content.limit()) - last;
      lastBatch = ByteBuffer.allocate(end - last).put(content.slice(last, length)).clear();
    }
    return end;
  }

  /**
   * Returns the offset of the first valid batch at or after {@code from}, or -1 if there is no such
   * batch.
   */
  private static int nextBatch(WalSegment segment, ByteBuffer content, int from) {
    for (int offset = from; offset < content.limit(); offset += BatchFormat.ALIGNMENT) {
      if (BatchFormat.isBatch(segment, content, offset)) {
        return offset;
      }
    }
    return -1;
  }

  /**
   * Reads up to {@code maxBytes} bytes from the beginning of a file into a buffer that the next
   * call overwrites. Returns an empty buffer if the file is missing.
   */
  private ByteBuffer content(Path file, long maxBytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      int size = Math.toIntExact(channel.size());
      if (buffer.capacity() < size) {
        buffer = ByteBuffer.allocate(size);
      }
      return RecordReader.fill(buffer.clear().limit((int) Math.min(size, maxBytes)), channel, 0);
    } catch (NoSuchFileException e) {
      return ByteBuffer.allocate(0);
    }
  }

  private static String damaged(Path file, long from, long to) {
    return "the file [" + file + "] is damaged between the byte offsets " + from + " and " + to;
  }
}
