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
 * Names, creates and removes the files of segments. Some files of removed segments are kept as
 * <em>spares</em> for new segments, because a sync is faster if the file does not grow.
 */
final class SegmentFiles {
  private static final Pattern SEGMENT_NAME = Pattern.compile("\\d{16}\\.segment");
  private static final String SPARE_SUFFIX = ".spare";

  /** A snapshot frees several segments at once; with the default settings, up to this many. */
  private static final int MAX_SPARES = 8;

  private final Path directory;
  private final int segmentBytes;
  private final NavigableSet<Path> spares = new TreeSet<>();

  /** The files that must not become spares, because their content is being erased. */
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

  /** The files of all segments, in the order of their numbers. */
  static List<Path> list(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .filter(file -> SEGMENT_NAME.matcher(file.getFileName().toString()).matches())
          .sorted()
          .toList();
    }
  }

  /** Creates a segment. Its header is on disk before the file gets its name. */
  WalSegment create(WalSegment.Header header) throws IOException {
    Path spare =
        spares.isEmpty() ? directory.resolve(header.number() + SPARE_SUFFIX) : spares.pollFirst();
    SegmentWriter.writeHeader(spare, header);
    Path file = Files.move(spare, file(directory, header.number()), StandardCopyOption.ATOMIC_MOVE);
    DataDirectory.sync(directory);
    return new WalSegment(file, header);
  }

  /** Removes the segments that {@code manifest} does not list. The manifest must be on disk. */
  void removeUnlisted(WalManifest manifest) throws IOException {
    var listed =
        manifest.segments().stream()
            .map(extent -> file(directory, extent.number()))
            .collect(Collectors.toSet());
    var newest = file(directory, manifest.newest().number());
    for (Path file : list(directory)) {
      if (file.compareTo(newest) > 0) {
        // Not reused: a power cut could undo its renaming and tear its next header, and the scan
        // takes a newer segment without a header for damage.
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

  /** Ends the reuse of all present files: a reused file keeps its old content beyond the new. */
  void retireAll() throws IOException {
    retired = Set.copyOf(list(directory));
    while (!spares.isEmpty()) {
      Files.delete(spares.pollFirst());
    }
  }

  /** The size of the further spares that would be kept, in bytes. */
  long roomForSpares() {
    return (long) Math.max(0, MAX_SPARES - spares.size()) * segmentBytes;
  }
}
