package io.pekkoraft.internal.store.rocksdb;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * All that the event store does with its disk: it opens databases, and handles their files. The
 * simulator has a second implementation, which loses at a power cut what has not been synced.
 *
 * <p>A change of a file is durable after its {@link #sync}. Its creation, renaming or deletion is
 * durable after the sync of its directory. Thread-safe. All methods block, and throw a {@link
 * StorageEngine.Failure} if the disk fails.
 */
public interface StoreFiles extends AutoCloseable {
  /**
   * Creates the store's directory within a data directory, and keeps other processes out of it
   * until {@link #close}. Idempotent.
   */
  void claim(Path directory);

  /** The sorted names in a directory; none if it does not exist. */
  List<String> list(Path directory);

  /** Like {@link #list}, without the files. */
  List<String> listDirectories(Path directory);

  /** In bytes; empty if the file does not exist. */
  OptionalLong size(Path file);

  /** Reads {@code maxBytes}, or fewer at the end of the file. */
  Bytes read(Path file, long offset, int maxBytes);

  /** Creates the file if necessary, but not its directory. */
  void append(Path file, Bytes content);

  void sync(Path fileOrDirectory);

  /** Durably creates a directory and its parents, unless they exist. */
  void createDirectory(Path directory);

  /** Gives a file that no longer changes a second name (a hard link). */
  void link(Path existing, Path link);

  /** Atomically renames a file or a directory. It replaces a file of the new name. */
  void rename(Path from, Path to);

  /** Deletes a file, or a directory with all its content, if it exists. */
  void delete(Path path);

  /** Opens the database in a directory, and creates both if necessary. */
  StorageEngine open(Path directory);

  /** Opens a database without changing its directory. */
  StorageEngine openReadOnly(Path directory);

  /** Durably replaces a small file with a checksum. A crash leaves the old or the new content. */
  default void writeChecked(Path file, byte[] content) {
    var unfinished = file.resolveSibling(file.getFileName() + ChecksummedFile.UNFINISHED_SUFFIX);
    delete(unfinished);
    append(unfinished, Bytes.wrap(ChecksummedFile.withChecksum(content)));
    sync(unfinished);
    rename(unfinished, file);
    sync(file.getParent());
  }

  /**
   * Reads what {@link #writeChecked} has written; empty if the file does not exist.
   *
   * @throws StorageEngine.Damaged if the checksum is wrong
   */
  default Optional<byte[]> readChecked(Path file) {
    var size = size(file);
    if (size.isEmpty()) {
      return Optional.empty();
    }
    var stored = read(file, 0, Math.toIntExact(size.getAsLong()));
    var content = ChecksummedFile.withoutChecksum(stored.toArray());
    if (content.isEmpty()) {
      throw new StorageEngine.Damaged("The file [" + file + "] has a wrong checksum.");
    }
    return content;
  }

  /** Call it after the databases are closed. */
  @Override
  void close();
}
