package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.raft.persistence.StoredState;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotInputStream;
import io.pekkoraft.internal.core.raft.snapshotfile.StateStorage;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The directories of a {@code DiskStateMachine}'s stores. The tools lack the application's code, so
 * they can find and copy a store, but cannot read it.
 */
@NullMarked
final class StoreFiles {
  private StoreFiles() {}

  /**
   * Returns the store that an intact snapshot needs, if any.
   *
   * @throws SnapshotException if that store is missing
   */
  static Optional<Path> neededBy(Path snapshots, SnapshotId id) {
    Optional<Path> store;
    try (var file = SnapshotDirectory.open(snapshots, id)) {
      store = StoredState.storeNamedBy(new SnapshotInputStream(file)).map(snapshots::resolve);
    } catch (IOException | IllegalArgumentException _) {
      return Optional.empty(); // The peer reports a content that it cannot read.
    }
    if (store.isPresent() && !Files.isDirectory(store.get())) {
      throw new SnapshotException("The state in [" + store.get() + "] is missing.");
    }
    return store;
  }

  /** Returns the damage that the scrub of the running node has recorded for a store, if any. */
  static Optional<String> findingOn(Path store) {
    return Files.exists(store.resolveSibling(store.getFileName() + StateStorage.SUSPECT_SUFFIX))
        ? Optional.of("The scrub has found the state in [" + store + "] corrupt or unreadable.")
        : Optional.empty();
  }

  static boolean existIn(Path snapshots) {
    return Stream.ofNullable(snapshots.toFile().listFiles(File::isDirectory))
        .flatMap(Stream::of)
        .anyMatch(it -> StateStorage.numberOf(it.getName()).isPresent());
  }

  /** Durably copies a file or a directory tree into {@code directory}. */
  static void copy(Path source, Path directory) throws IOException {
    Path target = directory.resolve(source.getFileName());
    if (Files.isDirectory(source)) {
      DataDirectory.create(target);
      try (var entries = Files.list(source)) {
        for (Path entry : entries.toList()) {
          copy(entry, target);
        }
      }
      DataDirectory.sync(target);
    } else {
      try (var channel = FileChannel.open(Files.copy(source, target), StandardOpenOption.WRITE)) {
        channel.force(true);
      }
    }
  }
}
