package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.common.disk.KeyValueStore;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FreeSpace;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * A {@link StateStorage} in the subdirectories of a peer's snapshot directory.
 *
 * @param snapshotsIn returns the snapshot storage in a subdirectory
 */
@NullMarked
record FileStateStorage(Path directory, Function<Path, SnapshotStorage> snapshotsIn)
    implements StateStorage {
  @Override
  public List<String> names() throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.filter(Files::isDirectory).map(it -> "" + it.getFileName()).sorted().toList();
    }
  }

  @Override
  public KeyValueStore open(String name, KeyValueStore.Opener opener) throws IOException {
    create(name);
    return opener.open(directory.resolve(name).toAbsolutePath());
  }

  @Override
  public void create(String name) throws IOException {
    DataDirectory.create(directory.resolve(name));
  }

  @Override
  public FreeSpace.Volume volume() {
    return FreeSpace.Volume.of(directory);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Files.move(directory.resolve(from), directory.resolve(to), StandardCopyOption.ATOMIC_MOVE);
    DataDirectory.sync(directory);
  }

  @Override
  public void delete(String name) throws IOException {
    DataDirectory.deleteTree(directory.resolve(name));
  }

  @Override
  public String locationOf(String name) {
    return "[" + directory.resolve(name).toAbsolutePath() + "]";
  }

  @Override
  public SnapshotStorage exports() {
    Path exports = directory.resolve(EXPORTS);
    try {
      DataDirectory.create(exports);
    } catch (IOException e) {
      throw SnapshotErrors.unusableDirectory(exports, e);
    }
    return snapshotsIn.apply(exports);
  }
}
