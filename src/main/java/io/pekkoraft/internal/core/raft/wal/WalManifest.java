package io.pekkoraft.internal.core.raft.wal;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The content of the file {@code journal.manifest}, which lists the segment files of the embedded
 * journal's write-ahead log and records how far each segment is known to be on disk. Without the
 * manifest, the journal could not detect that acknowledged writes are missing from the end of the
 * log, because a truncated log is still a valid log.
 *
 * @param format the format version of all files of the journal
 * @param journalId a random number that identifies the journal
 * @param segments the segments, oldest first. The newest segment may contain further writes after
 *     its recorded end, because the manifest is not updated on every write
 * @param lastLoss a random number that changes whenever the journal finds acknowledged writes
 *     missing from the end of its log, or 0 if that has never happened
 * @param acceptedLoss the value that {@code lastLoss} had when an operator last agreed to continue
 *     without the missing writes. While the two values differ, the recovery of persistent actors
 *     fails. Raft peers are exempt, because they check {@code lastLoss} themselves
 */
record WalManifest(
    int format, long journalId, List<Extent> segments, long lastLoss, long acceptedLoss) {
  static final String FILE = "journal.manifest";

  private static final int FORMAT = 2;

  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * The part of the log that the segment {@code number} is known to contain, from the byte position
   * {@code start} to {@code end} (exclusive). Byte positions are counted across all segments.
   */
  record Extent(long number, long start, long end) {}

  WalManifest {
    segments = List.copyOf(segments);
  }

  static WalManifest ofNewJournal() {
    return new WalManifest(FORMAT, randomId(), List.of(), 0, 0);
  }

  /**
   * Reads the manifest of a journal directory, or returns empty if the directory has no manifest.
   *
   * @throws ChecksummedFile.Damaged if the manifest's checksum is wrong
   * @throws WalException.NotOpened if the journal has an unsupported format version
   */
  static Optional<WalManifest> read(Path directory) throws IOException {

    var text = new ChecksummedFile(directory.resolve(FILE)).read();
    if (text.isEmpty()) {
      return Optional.empty();
    }
    var json = JSON.readTree(text.get());
    var format = json.path("format").asInt();
    if (format != FORMAT) {
      throw otherFormat(directory, format);
    }
    return Optional.of(JSON.treeToValue(json, WalManifest.class));
  }

  private static WalException otherFormat(Path directory, int format) {
    return new WalException.NotOpened(
        "the journal in ["
            + directory
            + "] has the format version "
            + format
            + ", but this version of the library supports only "
            + FORMAT
            + ". Use the version that wrote it, or an empty directory",
        null);
  }

  /** Replaces the manifest of a directory atomically, and returns when it is on disk. */
  void write(Path directory) throws IOException {
    new ChecksummedFile(directory.resolve(FILE)).write(JSON.writeValueAsString(this));
  }

  /**
   * Returns the extent of the newest segment. For a new journal without segments, returns an empty
   * extent with the number 0, which precedes the first segment.
   */
  Extent newest() {
    return segments.isEmpty() ? new Extent(0, 0, 0) : segments.get(segments.size() - 1);
  }

  WalManifest withEnd(long end) {
    var extents = new ArrayList<>(segments);
    extents.set(extents.size() - 1, new Extent(newest().number(), newest().start(), end));
    return withSegments(extents);
  }

  WalManifest withSegments(List<Extent> extents) {
    return new WalManifest(format, journalId, extents, lastLoss, acceptedLoss);
  }

  WalManifest withNewLoss() {
    return new WalManifest(format, journalId, segments, randomId(), acceptedLoss);
  }

  WalManifest withLossAccepted() {
    return new WalManifest(format, journalId, segments, lastLoss, lastLoss);
  }

  private static long randomId() {
    return new SecureRandom().nextLong(1, Long.MAX_VALUE);
  }
}
