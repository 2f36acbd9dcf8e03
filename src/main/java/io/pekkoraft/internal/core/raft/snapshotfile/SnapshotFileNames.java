package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Creates and parses the names of snapshot files. A name begins with the snapshot's log index and
 * term, so that a directory listing is sorted by index. The suffix shows whether the file has been
 * <em>committed</em>, which here means marked as complete:
 *
 * <ul>
 *   <li>{@code INDEX-TERM-CHECKSUM.snapshot} is a committed file.
 *   <li>{@code INDEX-TERM-CHECKSUM.receiving} is an uncommitted file for a snapshot from a leader.
 *   <li>{@code INDEX-TERM.part} is an uncommitted file for a snapshot of the peer's own state.
 *   <li>{@code INDEX-TERM-CHECKSUM.diverged} is a copy of the last snapshot of a quarantined state
 *       that a leader's snapshot has replaced.
 * </ul>
 */
final class SnapshotFileNames {
  /** The file with the fingerprint that a replay of the log has to reproduce. */
  static final String FINGERPRINT = "fingerprint";

  private static final String KEPT_ASIDE_SUFFIX = ".diverged";
  private static final String COMMITTED_SUFFIX = ".snapshot";
  private static final String RECEIVING_SUFFIX = ".receiving";
  private static final String WRITING_SUFFIX = ".part";
  private static final Pattern NAME_WITH_ID =
      Pattern.compile("(\\d{19})-(\\d{19})-([0-9a-f]{8})(\\.snapshot|\\.receiving)");

  private SnapshotFileNames() {}

  static String committed(SnapshotId id) {
    return idPrefix(id) + COMMITTED_SUFFIX;
  }

  static String receiving(SnapshotId id) {
    return idPrefix(id) + RECEIVING_SUFFIX;
  }

  static String keptAside(SnapshotId id) {
    return idPrefix(id) + KEPT_ASIDE_SUFFIX;
  }

  static boolean isKeptAside(Path file) {
    return name(file).endsWith(KEPT_ASIDE_SUFFIX);
  }

  static String writing(LogPosition position) {
    return positionPrefix(position) + WRITING_SUFFIX;
  }

  private static String idPrefix(SnapshotId id) {
    return String.format(Locale.ROOT, "%s-%08x", positionPrefix(id.position()), id.checksum());
  }

  private static String positionPrefix(LogPosition position) {
    return String.format(
        Locale.ROOT, "%019d-%019d", position.index().value(), position.term().value());
  }

  static boolean isCommitted(Path file) {
    return id(file).isPresent() && name(file).endsWith(COMMITTED_SUFFIX);
  }

  static boolean isReceiving(Path file) {
    return id(file).isPresent() && name(file).endsWith(RECEIVING_SUFFIX);
  }

  /**
   * Returns true if the file's name is that of an incomplete snapshot of the peer's own state.
   * Writing such a snapshot cannot be resumed.
   */
  static boolean isWriting(Path file) {
    return name(file).endsWith(WRITING_SUFFIX);
  }

  /**
   * Returns the snapshot id that the file's name contains, or empty if the name does not contain an
   * id.
   */
  static Optional<SnapshotId> id(Path file) {
    var matcher = NAME_WITH_ID.matcher(name(file));
    if (!matcher.matches()) {
      return Optional.empty();
    }
    try {
      var position =
          new LogPosition(
              Term.of(Long.parseLong(matcher.group(2))),
              LogIndex.of(Long.parseLong(matcher.group(1))));
      return Optional.of(new SnapshotId(position, Integer.parseUnsignedInt(matcher.group(3), 16)));
    } catch (NumberFormatException tooLarge) {
      return Optional.empty();
    }
  }

  private static String name(Path file) {
    return file.getFileName().toString();
  }
}
