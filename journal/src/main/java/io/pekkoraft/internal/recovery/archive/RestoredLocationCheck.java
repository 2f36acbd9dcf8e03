package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.recovery.backup.NodeFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps a restored or promoted node from starting with the archive location of another cluster,
 * normally the former one. The {@link OwnershipCheck} would forbid all uploads, so the node would
 * serve requests without a backup.
 *
 * <p>A node reads the archive here only until it has confirmed a segment at the location, so an
 * outage of the archive does not delay later starts.
 */
public final class RestoredLocationCheck {
  /**
   * The file that marks a restored data directory. It contains the location of the source, or the
   * id of the command if one command has restored all directories.
   */
  public static final String RESTORED_FROM = "restored-from";

  private RestoredLocationCheck() {}

  /**
   * Runs the check. This method blocks.
   *
   * @param groupIds the ids of the event groups of which this node has a replica
   * @throws IllegalStateException if the node must not start
   */
  public static void run(String dataDirectory, String location, Set<Long> groupIds) {
    var source = sourceOf(dataDirectory);
    if (source.isEmpty() || groupIds.isEmpty()) {
      return;
    }
    try (var archive = Archive.at(location)) {
      var absolute = archive.store().absoluteLocation();
      if (isUnused(dataDirectory, archive)
          && isForeign(archive, groupIds, source.get().equals(absolute))) {
        throw new IllegalStateException(
            "This node was restored or promoted, so it belongs to a new cluster, but the archive in"
                + " ["
                + archive.store()
                + "] belongs to another cluster. The new cluster would not be backed up. Give all"
                + " its nodes an empty location, and keep the former archive until the new one has"
                + " a base backup: pekko-raft.archive.location = \"NEW-LOCATION\"");
      }
    }
  }

  /**
   * Returns true if the node has never confirmed a segment at the location, and the archive there
   * has none of its groups. A new node can't tell yet whether it will join the archive's cluster or
   * found another one. This method blocks, and returns false if the archive is unreadable.
   */
  public static boolean hasUnknownArchive(
      String dataDirectory, String location, Set<Long> groupIds) {
    try (var archive = Archive.at(location)) {
      return isUnused(dataDirectory, archive) && isForeign(archive, groupIds, false);
    }
  }

  private static boolean isUnused(String dataDirectory, Archive archive) {
    var location = archive.store().absoluteLocation();
    return LastSeenSegment.in(dataDirectory, location, List.of()).segmentId().isEmpty();
  }

  private static Optional<String> sourceOf(String dataDirectory) {
    var file = NodeFile.in(dataDirectory, RESTORED_FROM, String.class);
    try {
      return file.file().read();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "["
              + file
              + "] can't be read: "
              + e.getMessage()
              + ". If pekko-raft.archive.location is not that of another cluster, delete the file.",
          e);
    }
  }

  private static boolean isForeign(Archive archive, Set<Long> groupIds, boolean isSource) {
    try {
      return NewestSegment.search(archive)
          .catalog()
          .filter(it -> it.positions().stream().noneMatch(own -> groupIds.contains(own.group())))
          .isPresent();
    } catch (BackupException unreadable) {
      // The former archive is often unreachable after a disaster.
      return isSource;
    }
  }
}
