package io.pekkoraft.internal.store.rocksdb;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The interface through which the event store accesses its disk, both to open databases and to
 * handle their files. {@link LocalFiles} implements it with the real file system. The simulator
 * used in tests has a second implementation, which loses a random part of the unsynced changes in a
 * simulated power failure.
 *
 * <p>A change to the content of a file is durable after a {@link #sync} of the file. The creation,
 * renaming or deletion of a file is durable after a sync of its directory.
 *
 * <p>Thread-safe. All methods block. If the disk fails, they throw a {@link StorageEngine.Failure},
 * although {@link #claim} and {@link #close} may throw other unchecked exceptions.
 */
public interface StoreFiles extends AutoCloseable {
  /**
   * Creates the event store's directory, and locks it against other processes until {@link #close}.
   * Idempotent.
   *
   * @param directory the event store's directory, whose parent is the node's data directory (the
   *     directory in which the node stores its data)
   */
  void claim(Path directory);

  /**
   * Returns the sorted names of the entries in a directory, or an empty list if the directory does
   * not exist.
   */
  List<String> list(Path directory);

  /**
   * Returns the sorted names of the subdirectories of a directory, or an empty list if the
   * directory does not exist.
   */
  List<String> listDirectories(Path directory);

  /** Returns the size of a file in bytes, or empty if the file does not exist. */
  OptionalLong size(Path file);

  /**
   * Reads {@code maxBytes} bytes starting at {@code offset}, or fewer if the end of the file is
   * reached.
   */
  Bytes read(Path file, long offset, int maxBytes);

  /**
   * Appends {@code content} to a file. The file is created if necessary, but its directory must
   * exist.
   */
  void append(Path file, Bytes content);

  void sync(Path fileOrDirectory);

  /**
   * Durably creates a directory and any missing parent directories. Does nothing if the directory
   * exists.
   */
  void createDirectory(Path directory);

  /** Creates a hard link to an existing file. The content of the file must no longer change. */
  void link(Path existing, Path link);

  /** Atomically renames a file or a directory. An existing file with the new name is replaced. */
  void rename(Path from, Path to);

  /** Deletes a file, or a directory with all its content, if it exists. */
  void delete(Path path);

  /**
   * Opens the database in a directory for reading and writing. Creates the directory and the
   * database if they do not exist.
   */
  StorageEngine open(Path directory);

  /** Opens a database for reading only, without modifying its directory. */
  StorageEngine openReadOnly(Path directory);

  /**
   * Durably writes a small file that consists of {@code content} and a checksum, replacing any
   * existing file. After a crash, the file has either the old or the new content.
   */
  default void writeChecked(Path file, byte[] content) {
    var unfinished = file.resolveSibling(file.getFileName() + ChecksummedFile.UNFINISHED_SUFFIX);
    delete(unfinished);
    append(unfinished, Bytes.wrap(ChecksummedFile.withChecksum(content)));
    sync(unfinished);
    rename(unfinished, file);
    sync(file.getParent());
  }

  /**
   * Returns the content of a file that was written by {@link #writeChecked}, or empty if the file
   * does not exist.
   *
   * @throws StorageEngine.Damaged if the checksum does not match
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

  /**
   * Releases the locked directories and other resources. All databases must be closed before this
   * method is called.
   */
  @Override
  void close();
}
