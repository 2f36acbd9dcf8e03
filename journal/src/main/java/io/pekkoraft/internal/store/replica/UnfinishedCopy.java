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
 * The files of another replica's {@link Checkpoint} that this node has received so far. A
 * checkpoint consists of the files of a replica's database at one point in time. The directory of
 * the copy also contains the checkpoint's <em>manifest</em>, which lists those files. Once all
 * files have arrived, {@link Replica#switchToCopy} normally turns them into the replica's database.
 *
 * <p>A file name alone does not prove that a file is the right one: two replicas can have files
 * with the same name but different content, and a crash can leave a partial file. A file therefore
 * receives its final name only after its checksum has been verified and it has been synced, and the
 * final name includes the size and the checksum. As a result, an interrupted copy can resume
 * without rereading the files that it already has, even if it resumes from a different checkpoint.
 *
 * <p>The methods block, and throw a {@link StorageEngine.Failure} if the disk fails. Writing to a
 * copy fails in the same way if {@link Replica#discardCopy} has deleted the copy's directory.
 * Different threads may receive different files concurrently.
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

  /**
   * Starts or resumes a copy of a checkpoint in the given directory. Files from an earlier attempt
   * are deleted unless they are complete and also belong to this checkpoint.
   */
  static UnfinishedCopy begin(StoreFiles files, Path directory, Checkpoint checkpoint) {
    files.createDirectory(directory);
    var copy = new UnfinishedCopy(files, directory, checkpoint);
    copy.keepOnly(checkpoint.files());
    checkpoint.writeTo(files, directory);
    return copy;
  }

  /**
   * Returns the copy that an earlier process has left in a directory, or empty if there is no copy.
   * A directory with files but without a valid manifest is deleted.
   */
  static Optional<UnfinishedCopy> load(StoreFiles files, Path directory) {
    var found = Checkpoint.readFrom(files, directory);
    if (found.isEmpty() && !files.list(directory).isEmpty()) {
      Checkpoint.deleteDirectory(files, directory);
    }
    return found.map(checkpoint -> new UnfinishedCopy(files, directory, checkpoint));
  }

  /**
   * Returns the number of bytes that have been received in the directory of a copy, including
   * partial files.
   */
  static long bytesIn(StoreFiles files, Path directory) {
    return files.list(directory).stream()
        .filter(name -> !Checkpoint.isManifest(name))
        .mapToLong(name -> files.size(directory.resolve(name)).orElse(0))
        .sum();
  }

  private static String finalName(StoredFile file) {
    return file.name() + "." + file.size() + "." + Integer.toHexString(file.checksum());
  }

  /**
   * Durably deletes all files of the copy except the manifest and the complete files that are
   * listed in {@code kept}.
   */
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

  /**
   * Starts receiving a file from its first byte. Any partial content from an earlier attempt is
   * discarded.
   */
  public FileSink receive(StoredFile file) {
    return new FileSink(file);
  }

  /**
   * Durably builds a database from the received files in an empty directory, and marks the database
   * as a copy that has yet to be checked for corrupt data ({@link StoredReplica#isCopy}). The files
   * are hard-linked rather than moved, so a crash before the replica switches to the new database
   * does not lose any received file.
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

  /**
   * Receives the bytes of one file in order, and verifies the file when it is complete. This class
   * is not thread-safe.
   */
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

    /** Returns the number of bytes received so far, which is the file offset of the next byte. */
    public long offset() {
      return offset;
    }

    /**
     * Appends the next bytes of the file, and returns true if the file is now complete and durable.
     * Empty content signals the end of the file.
     *
     * @throws IllegalArgumentException if the finished file has the wrong size or checksum. The
     *     received bytes are then discarded, and the file still counts as missing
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
