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
 * Reads all segments of a journal's log, compares them with the {@link WalManifest}, and builds the
 * {@link EventIndex}. Changes no file. Invalid bytes mean one of three things:
 *
 * <ul>
 *   <li>An <em>interrupted write</em>, or old data of a recycled file: they lie after the recorded
 *       end of the newest segment, and no valid batch follows. They are ignored.
 *   <li>A <em>lost end</em>: they lie before that recorded end, and no valid batch follows.
 *   <li><em>Damage</em>: they lie in a sealed segment, or a valid batch follows. Each batch is
 *       synced before the next one is written, so a crash can't cause this.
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

  /** Reused for the content of each segment. */
  private ByteBuffer buffer = ByteBuffer.allocate(0);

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
    scan.readManifest();
    for (var extent : scan.manifest.segments()) {
      scan.scanListed(extent);
    }
    scan.scanNewerThanManifest();
    return scan;
  }

  /**
   * Reads a log that is intact, except that it may have {@linkplain #lostEnd lost its end}.
   *
   * @throws WalException.Damaged otherwise
   */
  static LogScan requireIntact(Path directory) throws IOException {
    return run(
        directory,
        damage -> {
          throw new WalException.Damaged(damage, null);
        });
  }

  /** The first damage in a sealed segment that would keep the log from being opened. */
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

  /** Whether the directory has a journal, or a part of one. */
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

  /** The manifest; that of a new journal if the directory has no valid one. */
  WalManifest manifest() {
    return manifest;
  }

  /** The segments; none if the directory has no log. */
  WalSegments segments() {
    return segments;
  }

  EventIndex index() {
    return index;
  }

  /** A description of the loss, if the log ends before the end that the manifest records. */
  Optional<String> lostEnd() {
    return lostEnd;
  }

  /** The content of the last batch in the newest segment; empty if it has none. */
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
        // Not just the end is lost: no peer could tell that it has belonged to a group.
        onDamage.accept(loss + ", so the journal has no valid segment");
      } else if (isNewest) {
        lostEnd = Optional.of(loss);
      } else {
        onDamage.accept(loss);
      }
    }
  }

  /**
   * A segment is listed before its first batch is written. So a crash can leave a newer segment
   * than the manifest lists, but only an empty one.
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

  /** Indexes the valid batches of a segment, and returns the offset after the last one. */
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
      int length = Math.min(end, content.limit()) - last; // The file may end within the padding.
      lastBatch = ByteBuffer.allocate(end - last).put(content.slice(last, length)).clear();
    }
    return end;
  }

  /** The offset of the next valid batch; -1 if there is none. */
  private static int nextBatch(WalSegment segment, ByteBuffer content, int from) {
    for (int offset = from; offset < content.limit(); offset += BatchFormat.ALIGNMENT) {
      if (BatchFormat.isBatch(segment, content, offset)) {
        return offset;
      }
    }
    return -1;
  }

  /** The beginning of a file, in a buffer that the next call overwrites; empty if it is missing. */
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
