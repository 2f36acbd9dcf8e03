package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The files of another replica's {@link Checkpoint}, as far as they have arrived.
 *
 * <p>Two replicas have files of equal name with other content, and a crash can leave half a file.
 * So a file gets its final name only when its checksum is right and it is synced, and that name
 * includes its size and checksum. A copy therefore resumes without reading anything again, even
 * from another checkpoint.
 *
 * <p>The methods block, and throw a {@link StorageEngine.Failure} if the disk fails or the copy was
 * discarded. Different files may be received by different threads.
 */
public final class UnfinishedCopy {
  private final StoreFiles files;
  private final Path directory;
  private final Checkpoint checkpoint;

  private UnfinishedCopy(StoreFiles files, Path directory, Checkpoint checkpoint) {
    this.files = files;
    this.directory = directory;
    this.checkpoint = checkpoint;
  }

  /** Begins or resumes a copy. It deletes the files that the checkpoint does not have. */
  static UnfinishedCopy begin(StoreFiles files, Path directory, Checkpoint checkpoint) {
    files.createDirectory(directory);
    var copy = new UnfinishedCopy(files, directory, checkpoint);
    copy.keepOnly(checkpoint.files());
    checkpoint.writeTo(files, directory);
    return copy;
  }

  /** The copy that an earlier process has left, if any. */
  static Optional<UnfinishedCopy> load(StoreFiles files, Path directory) {
    var found = Checkpoint.readFrom(files, directory);
    if (found.isEmpty() && !files.list(directory).isEmpty()) {
      Checkpoint.deleteDirectory(files, directory);
    }
    return found.map(checkpoint -> new UnfinishedCopy(files, directory, checkpoint));
  }

  /** How many bytes have arrived in the directory of a copy. */
  static long bytesIn(StoreFiles files, Path directory) {
    return files.list(directory).stream()
        .filter(name -> !Checkpoint.isManifest(name))
        .mapToLong(name -> files.size(directory.resolve(name)).orElse(0))
        .sum();
  }

  private static String finalName(StoredFile file) {
    return file.name() + "." + file.size() + "." + Integer.toHexString(file.checksum());
  }

  /** Durably deletes all other files but the manifest. */
  void keepOnly(List<StoredFile> kept) {
    var names = kept.stream().map(UnfinishedCopy::finalName).collect(Collectors.toSet());
    for (var name : files.list(directory)) {
      if (!names.contains(name) && !Checkpoint.isManifest(name)) {
        files.delete(directory.resolve(name));
      }
    }
    files.sync(directory);
  }

  public Checkpoint checkpoint() {
    return checkpoint;
  }

  public List<StoredFile> missing() {
    var present = Set.copyOf(files.list(directory));
    return checkpoint.files().stream().filter(file -> !present.contains(finalName(file))).toList();
  }

  /** Begins a file at its first byte. */
  public FileSink receive(StoredFile file) {
    return new FileSink(file);
  }

  /**
   * Durably builds the database in an empty directory, and marks it as a copy. This object keeps
   * its own links, so a crash before the switch costs no file.
   */
  void buildIn(Path target, SystemClock clock) {
    files.createDirectory(target);
    for (var file : checkpoint.files()) {
      files.link(directory.resolve(finalName(file)), target.resolve(file.name()));
    }
    files.sync(target);
    try (var database = new ReplicaDatabase(files, target, clock)) {
      if (!database.record().position().equals(checkpoint.position())) {
        throw new StorageEngine.Damaged("The files of a copy don't match their manifest.");
      }
      database.replace(database.record().withCopy(true));
      database.engine().flush();
    }
  }

  /** Takes the bytes of one file in their order. Not thread-safe. */
  public final class FileSink {
    private final StoredFile file;
    private final Path unfinished;
    private final Checksum checksum = new Checksum();
    private long offset;

    private FileSink(StoredFile file) {
      this.file = file;
      this.unfinished = directory.resolve(finalName(file) + ".part");
      files.delete(unfinished);
    }

    /** How many bytes it has. */
    public long offset() {
      return offset;
    }

    /**
     * Returns whether the file is complete.
     *
     * @throws IllegalArgumentException if its size or checksum is wrong; it is then still missing
     */
    public boolean append(Bytes content) {
      files.append(unfinished, content);
      checksum.add(content.array(), content.offset(), content.size());
      offset += content.size();
      if (offset < file.size() && content.size() > 0) {
        return false;
      }
      if (offset != file.size() || checksum.value() != file.checksum()) {
        files.delete(unfinished);
        throw new IllegalArgumentException(file.name() + " has a wrong checksum or size.");
      }
      files.sync(unfinished);
      files.rename(unfinished, directory.resolve(finalName(file)));
      files.sync(directory);
      return true;
    }
  }
}
