package io.pekkoraft.internal.core.raft.snapshotfile;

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

/** Inspects the snapshot directory of a peer that is not running, without changing it. */
public final class SnapshotDirectory {
  private SnapshotDirectory() {}

  /**
   * A file in the directory.
   *
   * @param id the id of the snapshot, if the file name contains it
   * @param bytes the size of the file
   */
  public record Item(Path file, boolean isCommitted, Optional<SnapshotId> id, long bytes) {}

  /** The files in the directory, sorted by name; empty if the directory does not exist. */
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

  /** Opens a committed snapshot. */
  public static SnapshotStorage.OpenSnapshot open(Path directory, SnapshotId id) {
    return SnapshotFileReader.open(new OperatingSystemFiles(), directory, id);
  }

  /**
   * Reads a snapshot completely to verify it.
   *
   * @throws io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException if the snapshot is
   *     damaged or can't be read
   */
  public static SnapshotMeta check(Path directory, SnapshotId id) {
    try (var reading = SnapshotFileReader.open(new OperatingSystemFiles(), directory, id)) {
      return reading.check();
    }
  }
}
