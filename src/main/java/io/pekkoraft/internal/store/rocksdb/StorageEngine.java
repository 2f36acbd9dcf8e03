package io.pekkoraft.internal.store.rocksdb;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The database of one replica: three maps of bytes, each sorted as unsigned bytes. It has no
 * write-ahead log: a crash keeps the writes up to some moment at or after the start of the last
 * completed {@link #flush}.
 *
 * <p>Thread-safe. All methods block, and throw a {@link Failure} if the disk fails or the database
 * is closed.
 */
public interface StorageEngine extends AutoCloseable {
  /** The name of the store's directory within the data directory. */
  String DIRECTORY = "state";

  /** The file in a database's directory that says why it is {@link Damaged}. */
  String DAMAGE_MARK = "DAMAGED";

  /** The ordinal of a key space is stored, as the first byte of its keys. */
  enum KeySpace {
    /** One key, which says to which group and batch the data belongs. */
    RECORD,

    /** The state of the group. */
    DATA,

    /** The latest batches, for readers that need each change. */
    BATCHES
  }

  /** Atomically writes the changes that {@code content} makes. For one thread at a time. */
  void write(Consumer<Changes> content);

  /** Begins a table with keys of {@link KeySpace#DATA}. Close it in any case. */
  Table newTable();

  /** The current content, which later writes do not change. */
  Handle handle();

  /** Makes all earlier writes durable. */
  void flush();

  /**
   * Fills an empty directory with a database that has all flushed writes, and syncs it. The tables
   * are hard links, so it takes no longer for much data than for little. Writes go on meanwhile.
   *
   * @return all its files. The checksum of a table is the one from the time when it was written
   */
  List<StoredFile> checkpoint(Path target);

  /** About how many bytes of the disk a key space takes. Reads none of its data. */
  long estimateSize(KeySpace space);

  /** What all tables hold, including values that await a compaction. Opens each table. */
  Size size();

  /** Frees the disk space of the deleted keys that no read handle needs. */
  void compact(KeySpace space);

  /** Returns a test of whether all read handles that are open now have been closed. */
  BooleanSupplier whenHandlesEnd();

  /**
   * Rewrites all files without the keys and values that are deleted or replaced, unless an open
   * read handle can see them. That takes as long as a compaction of all data.
   *
   * @return a test of whether the former files are gone
   */
  BooleanSupplier rewrite();

  /** The tables that the database relies on now, the oldest first. */
  List<StoredFile> tables();

  /**
   * Reads a table, past the cache, and compares its checksum. Does nothing if it is not one of the
   * {@link #tables}.
   *
   * @throws Damaged if it is wrong
   */
  void verify(StoredFile table);

  /**
   * Checks the files that list the tables.
   *
   * @throws Damaged if they are wrong
   */
  void verifyManifest();

  /** Checks all files. */
  default void verify() {
    verifyManifest();
    tables().forEach(this::verify);
  }

  /**
   * Records damage that checksums can't show. All later calls fail.
   *
   * @return the exception for the caller to throw
   */
  Damaged markDamaged(String reason);

  /**
   * Waits for running calls and ends all read handles. Unflushed writes may be lost. Idempotent.
   */
  @Override
  void close();

  record Size(long fileBytes, long uncompressedBytes, long keys) {}

  /** Puts and deletes, which take effect in their order. */
  interface Changes {
    void put(KeySpace space, byte[] key, byte[] value);

    void delete(KeySpace space, byte[] key);

    /** Deletes the keys before {@code end}. Each such deletion slows the reads until a flush. */
    void deleteBefore(KeySpace space, byte[] end);
  }

  /**
   * A sorted table: a file that is built beside the database, and then joins it as it is. That
   * spares bulk data the write buffer and the compactions. A crash deletes an unfinished table.
   *
   * <p>Any thread may close it, after which the other methods do nothing.
   */
  interface Table extends AutoCloseable {
    /** Appends the keys and values that {@code content} passes on. All keys must ascend. */
    void add(Consumer<BiConsumer<byte[], byte[]>> content);

    /** Puts all keys into another database of the same kind. No keys can be added afterwards. */
    void copyTo(StorageEngine other);

    /**
     * Atomically puts all keys into the database, and closes the table. They are durable at once,
     * although a crash may still lose earlier writes.
     */
    void ingest();

    /** Deletes the table, unless it was ingested. Waits for a running call. */
    @Override
    void close();
  }

  /** The content at one moment. For one thread at a time. */
  interface Handle extends AutoCloseable {
    Optional<byte[]> get(KeySpace space, byte[] key);

    /** The values in the order of their keys. */
    default List<Optional<byte[]>> multiGet(KeySpace space, List<byte[]> keys) {
      return keys.stream().map(key -> get(space, key)).toList();
    }

    /**
     * Visits keys in ascending order, while {@code visitor} returns true.
     *
     * @param to the first key that is not visited; empty for a bulk read to the end of the key
     *     space, which does not displace cached data
     */
    void scan(
        KeySpace space, byte[] from, Optional<byte[]> to, BiPredicate<byte[], byte[]> visitor);

    /** Like {@link #scan}, in descending order. */
    void scanBackward(KeySpace space, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);

    /** Like {@link #scan} in either direction. It may remember long runs of deleted keys. */
    default void scanChanging(
        KeySpace space,
        byte[] from,
        byte[] to,
        boolean isBackward,
        BiPredicate<byte[], byte[]> visitor) {
      if (isBackward) {
        scanBackward(space, from, to, visitor);
      } else {
        scan(space, from, Optional.of(to), visitor);
      }
    }

    /**
     * Like {@link #scan}, but may give up, and then returns false.
     *
     * @param maxSkipped how many deleted or replaced values, which await a compaction, it passes in
     *     a row; at least 1
     */
    default boolean tryScan(
        KeySpace space,
        byte[] from,
        byte[] to,
        int maxSkipped,
        BiPredicate<byte[], byte[]> visitor) {
      scan(space, from, Optional.of(to), visitor);
      return true;
    }

    /** The first key that is not smaller than {@code from}, with its value. */
    default Optional<Map.Entry<byte[], byte[]>> ceiling(KeySpace space, byte[] from) {
      var found = new ArrayList<Map.Entry<byte[], byte[]>>();
      scan(space, from, Optional.empty(), (key, value) -> !found.add(Map.entry(key, value)));
      return found.stream().findFirst();
    }

    @Override
    void close();
  }

  /** An operation has failed. The message tells an operator what to do. */
  class Failure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public Failure(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** The stored data is wrong. The database stays unusable, also after a restart. */
  final class Damaged extends Failure {
    private static final long serialVersionUID = 1L;

    public Damaged(String message) {
      super(message, null);
    }
  }
}
