package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Names, creates and removes the segment files, into which the write-ahead log of the {@link
 * EmbeddedJournal} is split. When a segment is removed from the log, its file may be kept as a
 * <em>spare</em> and reused for a later segment, because a sync is faster if the write does not
 * grow the file.
 */
final class SegmentFiles {
  private static final Pattern SEGMENT_NAME = Pattern.compile("\\d{16}\\.segment");
  private static final String SPARE_SUFFIX = ".spare";

  /**
   * The maximum number of spare files. Several spares are kept, because several segments can become
   * free at once when a Raft peer takes a snapshot and deletes its old events.
   */
  private static final int MAX_SPARES = 8;

  private final Path directory;
  private final int segmentBytes;
  private final NavigableSet<Path> spares = new TreeSet<>();

  /**
   * The files that must be deleted instead of becoming spares when their segments are removed, so
   * that their old content does not remain on disk. See {@link #retireAll}.
   */
  private Set<Path> retired = Set.of();

  SegmentFiles(Path directory, int segmentBytes) throws IOException {
    this.directory = directory;
    this.segmentBytes = segmentBytes;
    try (var files = Files.list(directory)) {
      files.filter(file -> file.toString().endsWith(SPARE_SUFFIX)).forEach(spares::add);
    }
    spares.forEach(DataDirectory::makePrivate);
    list(directory).forEach(DataDirectory::makePrivate);
  }

  static Path file(Path directory, long number) {
    return directory.resolve(String.format(Locale.ROOT, "%016d.segment", number));
  }

  /** Returns the segment files in the directory, in the order of their segment numbers. */
  static List<Path> list(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .filter(file -> SEGMENT_NAME.matcher(file.getFileName().toString()).matches())
          .sorted()
          .toList();
    }
  }

  /**
   * Creates the file for a new segment, reusing a spare file if one is available. The header is
   * synced to disk before the file is renamed to the segment's name.
   */
  WalSegment create(WalSegment.Header header) throws IOException {
    Path spare =
        spares.isEmpty() ? directory.resolve(header.number() + SPARE_SUFFIX) : spares.pollFirst();
    SegmentWriter.writeHeader(spare, header);
    Path file = Files.move(spare, file(directory, header.number()), StandardCopyOption.ATOMIC_MOVE);
    DataDirectory.sync(directory);
    return new WalSegment(file, header);
  }

  /**
   * Removes the files of the segments that {@code manifest} does not list. The manifest is the file
   * that records which segments belong to the log. The caller must already have written the
   * manifest to disk.
   */
  void removeUnlisted(WalManifest manifest) throws IOException {
    var listed =
        manifest.segments().stream()
            .map(extent -> file(directory, extent.number()))
            .collect(Collectors.toSet());
    var newest = file(directory, manifest.newest().number());
    for (Path file : list(directory)) {
      if (file.compareTo(newest) > 0) {
        // Delete a file that is newer than all segments in the manifest, instead of renaming it to
        // a spare. Reusing the spare would overwrite its header. A power failure at that moment
        // could leave the header partially written, and also undo the rename, which may not be
        // synced yet. LogScan would then find a newer segment without a valid header, and would
        // refuse to open the log.
        Files.delete(file);
      } else if (!listed.contains(file)) {
        remove(file);
      }
    }
  }

  private void remove(Path file) throws IOException {
    if (spares.size() < MAX_SPARES && Files.size(file) == segmentBytes && !retired.contains(file)) {
      Path spare = file.resolveSibling(file.getFileName() + SPARE_SUFFIX);
      spares.add(Files.move(file, spare, StandardCopyOption.ATOMIC_MOVE));
    } else {
      Files.delete(file);
    }
  }

  /**
   * Deletes all spare files, and prevents the existing segment files from becoming spares. This is
   * necessary to erase deleted events, because a reused file keeps its old content beyond the end
   * of the new data.
   */
  void retireAll() throws IOException {
    retired = Set.copyOf(list(directory));
    while (!spares.isEmpty()) {
      Files.delete(spares.pollFirst());
    }
  }

  /**
   * Returns the total size in bytes of the additional spare files that could be kept before {@link
   * #MAX_SPARES} is reached.
   */
  long roomForSpares() {
    return (long) Math.max(0, MAX_SPARES - spares.size()) * segmentBytes;
  }
}
