package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.FileAccess.OperatingSystemFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Read-only access to the snapshot directory of a Raft peer. Unlike {@link FileSnapshotStorage},
 * this class neither locks nor changes the directory. The command-line tools use it to inspect the
 * snapshots of a stopped node, and a running node uses it to read snapshot files.
 */
public final class SnapshotDirectory {
  private SnapshotDirectory() {}

  /**
   * A file in a snapshot directory.
   *
   * @param isCommitted true if the file's name is that of a complete snapshot
   * @param id the id of the snapshot, or empty if the file name does not contain an id
   * @param bytes the size of the file, in bytes
   */
  public record Item(Path file, boolean isCommitted, Optional<SnapshotId> id, long bytes) {}

  /**
   * Returns the files in a snapshot directory, sorted by name. The list is empty if the directory
   * does not exist.
   */
  public static List<Item> list(Path directory) throws IOException {
    var items = new ArrayList<Item>();
    if (Files.isDirectory(directory)) {
      try (var files = Files.list(directory)) {
        for (var file : files.sorted().toList()) {
          items.add(
              new Item(
                  file,
                  SnapshotFileNames.isCommitted(file),
                  SnapshotFileNames.id(file),
                  Files.size(file)));
        }
      }
    }
    return items;
  }

  /** Opens a committed (complete) snapshot for reading. */
  public static SnapshotStorage.OpenSnapshot open(Path directory, SnapshotId id) {
    return SnapshotFileReader.open(new OperatingSystemFiles(), directory, id);
  }

  /**
   * Reads a whole snapshot to verify its checksums, and returns the snapshot's metadata.
   *
   * @throws io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException if the snapshot is
   *     missing, is corrupt or cannot be read
   */
  public static SnapshotMeta check(Path directory, SnapshotId id) {
    try (var reading = SnapshotFileReader.open(new OperatingSystemFiles(), directory, id)) {
      return reading.check();
    }
  }

  /** Returns the metadata of a committed snapshot, or empty if its header can't be read. */
  public static Optional<SnapshotMeta> header(Path directory, SnapshotId id) {
    try (var reading = SnapshotFileReader.open(new OperatingSystemFiles(), directory, id)) {
      return Optional.of(reading.meta());
    } catch (SnapshotException e) {
      return Optional.empty();
    }
  }
}
