package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.FileAccess.OperatingSystemFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * A {@link SnapshotStorage} that keeps the snapshots of one Raft peer as files in a directory, one
 * file for each snapshot. A peer either writes a snapshot of its own state, or receives a snapshot
 * from the leader. In both cases, the file has a temporary name until it is complete and synced, so
 * a crash cannot leave an incomplete snapshot under a final name. The storage locks the directory
 * while it is open.
 *
 * <p>{@link SnapshotFileNames} defines the names of the files, and {@link SnapshotFileFormat}
 * defines their content.
 */
public final class FileSnapshotStorage implements PeerFiles {
  private final FileAccess files;
  private final Path directory;
  private final long syncBytes;
  private final WriteThrottle.Pause pause;
  private final DirectoryLock lock;

  private FileSnapshotStorage(
      FileAccess files,
      Path directory,
      long syncBytes,
      WriteThrottle.Pause pause,
      DirectoryLock lock) {
    this.files = files;
    this.directory = directory;
    this.syncBytes = syncBytes;
    this.pause = pause;
    this.lock = lock;
  }

  /**
   * Opens and locks a snapshot directory, creating it if necessary. Deletes incomplete snapshots of
   * the peer's own state, because writing such a snapshot cannot be resumed.
   *
   * @param syncBytes the number of bytes to write to a snapshot file between two syncs
   * @param pause determines the pause after every {@code syncBytes} bytes while a snapshot of the
   *     peer's own state is written
   * @throws SnapshotException if another storage uses the directory, or the directory cannot be
   *     read or written
   */
  public static FileSnapshotStorage open(
      Path directory, long syncBytes, WriteThrottle.Pause pause) {
    return open(new OperatingSystemFiles(), directory, syncBytes, pause);
  }

  static FileSnapshotStorage open(
      FileAccess files, Path directory, long syncBytes, WriteThrottle.Pause pause) {
    try {
      DataDirectory.create(directory);
      DataDirectory.makePrivate(directory);
      var lock = DirectoryLock.take(directory).orElseThrow(() -> SnapshotErrors.inUse(directory));
      var storage = new FileSnapshotStorage(files, directory, syncBytes, pause, lock);
      try {
        storage.deleteAll(SnapshotFileNames::isWriting);
      } catch (IOException | RuntimeException e) {
        storage.close();
        throw e;
      }
      return storage;
    } catch (IOException e) {
      throw SnapshotErrors.unusableDirectory(directory, e);
    }
  }

  @Override
  public NewSnapshot write(LogPosition position, Bytes configuration) {
    var file = directory.resolve(SnapshotFileNames.writing(position));
    return new SnapshotFileWriter(
        directory,
        position,
        configuration,
        PartialSnapshotFile.create(files, file, configuration, syncBytes),
        new WriteThrottle(syncBytes, pause));
  }

  @Override
  public IncomingSnapshot receive(SnapshotMeta meta) {
    var file = directory.resolve(SnapshotFileNames.receiving(meta.id()));
    try {
      deleteAll(other -> SnapshotFileNames.isReceiving(other) && !other.equals(file));
      if (hasHeader(file, meta)) {
        return new SnapshotFileReceiver(
            file, meta, PartialSnapshotFile.resume(files, file, meta, syncBytes));
      }
    } catch (IOException e) {
      throw SnapshotErrors.unwritable(file, e);
    }
    var partial = PartialSnapshotFile.create(files, file, meta.configuration(), syncBytes);
    partial.writeHeader(meta);
    return new SnapshotFileReceiver(file, meta, partial);
  }

  /**
   * Returns true if the file exists and its header matches {@code meta}. Comparing the file name is
   * not enough, because the name contains only the snapshot's log position and checksum.
   */
  private boolean hasHeader(Path file, SnapshotMeta meta) throws IOException {
    if (!Files.exists(file)) {
      return false;
    }
    try (var handle = files.read(file)) {
      var expectedHeader = SnapshotFileFormat.header(meta);
      var actualHeader = ByteBuffer.allocate(expectedHeader.remaining());
      handle.read(actualHeader, 0);
      return actualHeader.flip().equals(expectedHeader);
    }
  }

  @Override
  public OpenSnapshot read(SnapshotId id) {
    return SnapshotFileReader.open(files, directory, id);
  }

  @Override
  public void retain(Collection<SnapshotId> ids) {
    var retainedIds = new TreeSet<>(ids);
    try {
      deleteAll(file -> SnapshotFileNames.isCommitted(file) && !retainedIds.contains(id(file)));
      deleteAll(file ->
          SnapshotFileNames.isReceiving(file)
              && !retainedIds.isEmpty()
              && !isNewer(id(file), retainedIds.last()));
    } catch (IOException e) {
      throw SnapshotErrors.unusableDirectory(directory, e);
    }
  }

  @Override
  public void keepAside(SnapshotId id) {
    var copy = directory.resolve(SnapshotFileNames.keptAside(id));
    try {
      Files.copy(
          directory.resolve(SnapshotFileNames.committed(id)),
          copy,
          StandardCopyOption.REPLACE_EXISTING,
          StandardCopyOption.COPY_ATTRIBUTES);
      try (var channel = FileChannel.open(copy, StandardOpenOption.WRITE)) {
        channel.force(true);
      }
      files.syncDirectory(directory);
      deleteAll(other -> SnapshotFileNames.isKeptAside(other) && !other.equals(copy));
    } catch (IOException e) {
      throw SnapshotErrors.unwritable(copy, e);
    }
  }

  @Override
  public void saveFingerprint(Bytes content) {
    try {
      fingerprintFile().write(HexFormat.of().formatHex(content.toArray()));
    } catch (IOException e) {
      throw SnapshotErrors.unwritable(fingerprintFile().path(), e);
    }
  }

  @Override
  public Optional<Bytes> fingerprint() {
    try {
      return fingerprintFile().read().map(HexFormat.of()::parseHex).map(Bytes::wrap);
    } catch (IOException e) {
      throw SnapshotErrors.unusableDirectory(directory, e);
    }
  }

  private ChecksummedFile fingerprintFile() {
    return new ChecksummedFile(directory.resolve(SnapshotFileNames.FINGERPRINT));
  }

  @Override
  public StateStorage states() {
    return new FileStateStorage(
        directory, exports -> new FileSnapshotStorage(files, exports, syncBytes, pause, lock));
  }

  private static SnapshotId id(Path file) {
    return SnapshotFileNames.id(file).orElseThrow();
  }

  private static boolean isNewer(SnapshotId id, SnapshotId other) {
    return id.position().index().isAfter(other.position().index());
  }

  private List<Path> list(Predicate<Path> wanted) {
    try (var all = Files.list(directory)) {
      return all.filter(wanted).sorted().toList();
    } catch (IOException e) {
      throw SnapshotErrors.unusableDirectory(directory, e);
    }
  }

  /**
   * Deletes a snapshot directory and all its files, if the directory exists. No open storage may be
   * using the directory.
   *
   * @throws UncheckedIOException if a file cannot be deleted
   */
  public static void delete(Path directory) {
    try {
      DataDirectory.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Can't delete " + directory + ": " + e + ". Check the disk and the permissions.", e);
    }
  }

  private void deleteAll(Predicate<Path> unwanted) throws IOException {
    for (var file : list(unwanted)) {
      files.delete(file);
    }
  }

  @Override
  public void close() {
    lock.close();
  }

  @Override
  public String toString() {
    return "snapshots in [" + directory + "]";
  }
}
