package io.pekkoraft.internal.archive;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What a node tells the others about the archive.
 *
 * @param mark the newest segment that it has seen at its location
 * @param writer that of its last claim, if this process has made one
 * @param isWriting whether it is the archiver, and has written the segment of {@code mark}
 * @param problem of its last round, if it has tried to write
 */
record ArchiveReport(
    String location,
    Optional<Mark> mark,
    Bookmark.Place place,
    Optional<String> writer,
    boolean isWriting,
    Optional<Problem> problem) {

  /**
   * @param isRefusal whether the location is not the archive that this cluster has written
   */
  record Problem(String reason, boolean isRefusal) {}

  static Optional<Mark> newestMark(List<ArchiveReport> reports) {
    return reports.stream().flatMap(it -> it.mark().stream()).max(Comparator.naturalOrder());
  }
}
