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
 * The key-value database in which one replica of the event store keeps its data. {@link
 * RocksEngine} implements it with RocksDB, and the simulator used in tests can substitute its own
 * implementation through {@link StoreFiles}.
 *
 * <p>The database consists of three {@linkplain KeySpace key spaces}. Each is a map from bytes to
 * bytes whose keys are sorted as unsigned bytes. Reads go through a {@link Handle}, called a
 * <em>read handle</em>, which is a snapshot of the content. A <em>table</em> is an immutable sorted
 * file (an SST file in RocksDB).
 *
 * <p>The database has no write-ahead log, because the Raft log serves that purpose. After a crash,
 * the database contains the writes up to some point in time at or after the start of the last
 * completed {@link #flush}.
 *
 * <p>Thread-safe. The methods that access the database block, and throw a {@link Failure} if the
 * disk fails or the database is closed.
 */
public interface StorageEngine extends AutoCloseable {
  /**
   * The name of the event store's directory within a node's data directory (the directory in which
   * the node stores its data).
   */
  String DIRECTORY = "state";

  /**
   * The name of the file that marks a database as {@link Damaged}. The file is in the database's
   * directory and contains the reason.
   */
  String DAMAGE_MARK = "DAMAGED";

  /**
   * One of the three independent maps of a database. The ordinal is stored as the first byte of
   * each key, so the constants must not be reordered.
   */
  enum KeySpace {
    /**
     * Contains a single key, whose value records which Raft group the data belongs to and which
     * batch was stored last. A group's data changes in numbered batches of writes.
     */
    RECORD,

    /** Contains the replicated state of the group, such as events, snapshots and indexes. */
    DATA,

    /**
     * Contains the most recent batches of writes, for readers that need every change, such as the
     * continuous backup.
     */
    BATCHES
  }

  /**
   * Atomically writes the puts and deletes that the callback {@code content} makes. Only one thread
   * at a time may call this method.
   */
  void write(Consumer<Changes> content);

  /**
   * Starts building a table with keys of {@link KeySpace#DATA}. The caller must close the table,
   * unless {@link Table#ingest} has succeeded.
   */
  Table newTable();

  /**
   * Opens a read handle on the current content. Later writes are not visible through the handle.
   * The caller must close it.
   */
  Handle handle();

  /** Makes all earlier writes durable. */
  void flush();

  /**
   * Creates a copy of the database in the empty directory {@code target}, and syncs it. The copy
   * contains all flushed writes. Its tables are hard links, so the duration hardly depends on the
   * amount of data. Writes can continue during the call.
   *
   * @return all files of the copy. The checksum of a table is the checksum that was recorded when
   *     the table was written
   */
  List<StoredFile> checkpoint(Path target);

  /**
   * Returns the approximate size of a key space in bytes, without reading its data. The estimate
   * includes the writes that have not been flushed.
   */
  long estimateSize(KeySpace space);

  /**
   * Returns the total size of all tables, including deleted and replaced values that have not been
   * compacted yet. This method opens every table.
   */
  Size size();

  /**
   * Compacts a key space. This normally frees the disk space of the deleted keys that no open read
   * handle can see.
   */
  void compact(KeySpace space);

  /**
   * Returns a condition that becomes true once all read handles that are open now have been closed.
   */
  BooleanSupplier whenHandlesEnd();

  /**
   * Rewrites all files so that they no longer contain deleted or replaced keys and values, except
   * those that an open read handle can still see. This takes as long as a compaction of all data.
   *
   * @return a condition that becomes true once the old files have been deleted
   */
  BooleanSupplier rewrite();

  /** Returns the tables that currently belong to the database, the oldest first. */
  List<StoredFile> tables();

  /**
   * Reads a table, bypassing the block cache, and verifies its checksum. A table that is no longer
   * one of the {@link #tables}, for example after a compaction, does not count as corrupt.
   *
   * @throws Damaged if the table is corrupt
   */
  void verify(StoredFile table);

  /**
   * Verifies the files that list the tables of the database (RocksDB's MANIFEST).
   *
   * @throws Damaged if these files are corrupt
   */
  void verifyManifest();

  /**
   * Verifies the MANIFEST and all tables.
   *
   * @throws Damaged if a file is corrupt
   */
  default void verify() {
    verifyManifest();
    tables().forEach(this::verify);
  }

  /**
   * Marks the database as {@link Damaged} for a reason that checksums cannot reveal, such as data
   * that differs from the other replicas. Later reads and writes of the database fail.
   *
   * @return the exception for the caller to throw
   */
  Damaged markDamaged(String reason);

  /**
   * Waits for running calls to return, and then closes all read handles and the database. Writes
   * that have not been flushed may be lost. Idempotent.
   */
  @Override
  void close();

  record Size(long fileBytes, long uncompressedBytes, long keys) {}

  /**
   * Collects the puts and deletes of one atomic write. They take effect in the order of the calls.
   */
  interface Changes {
    void put(KeySpace space, byte[] key, byte[] value);

    void delete(KeySpace space, byte[] key);

    /**
     * Deletes all keys of the key space that are smaller than {@code end}. Each such range deletion
     * slows down reads until the next flush.
     */
    void deleteBefore(KeySpace space, byte[] end);
  }

  /**
   * A sorted file that is built outside the database and then added to the database unchanged. Bulk
   * data that is loaded this way bypasses the write buffer and avoids compactions. If the process
   * crashes, an unfinished table is deleted when the database is next opened for writing.
   *
   * <p>Any thread may close the table. After that, the other methods have no effect.
   */
  interface Table extends AutoCloseable {
    /**
     * Appends the keys and values that {@code content} passes to its argument. The keys must be in
     * ascending order, also across calls.
     */
    void add(Consumer<BiConsumer<byte[], byte[]>> content);

    /**
     * Adds all keys of this table to another database, which must have the same implementation. No
     * keys can be added to the table afterward.
     */
    void copyTo(StorageEngine other);

    /**
     * Atomically adds all keys of this table to the database, and closes the table. The keys are
     * durable immediately, although a crash may still lose earlier writes that have not been
     * flushed.
     */
    void ingest();

    /**
     * Deletes the table's file, unless the table has been ingested. If another call on the table is
     * running, this method waits for that call to return.
     */
    @Override
    void close();
  }

  /**
   * A read handle: a snapshot of the database's content at one point in time. Only one thread at a
   * time may use a handle.
   */
  interface Handle extends AutoCloseable {
    Optional<byte[]> get(KeySpace space, byte[] key);

    /** Looks up several keys, and returns their values in the same order as {@code keys}. */
    default List<Optional<byte[]>> multiGet(KeySpace space, List<byte[]> keys) {
      return keys.stream().map(key -> get(space, key)).toList();
    }

    /**
     * Visits the keys starting at {@code from} in ascending order, for as long as {@code visitor}
     * returns true.
     *
     * @param to the exclusive upper bound. If empty, the scan is a bulk read to the end of the key
     *     space, and does not evict other data from the cache
     */
    void scan(
        KeySpace space, byte[] from, Optional<byte[]> to, BiPredicate<byte[], byte[]> visitor);

    /**
     * Visits the keys from {@code from} (inclusive) to {@code to} (exclusive) in descending order,
     * for as long as {@code visitor} returns true.
     */
    void scanBackward(KeySpace space, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);

    /**
     * Works like {@link #scan} or {@link #scanBackward}, but is meant for a range that is read
     * repeatedly while keys in it are added and deleted. An implementation may remember long runs
     * of deleted keys, so that later scans can jump over them.
     */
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
     * Works like {@link #scan}, but may give up, for example when it encounters a long run of
     * deleted keys.
     *
     * @param maxSkipped the maximum number of consecutive entries that the scan skips, for example
     *     because they are deleted or replaced but not yet compacted; at least 1
     * @return false if the scan has given up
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

    /**
     * Returns the first key that is greater than or equal to {@code from}, together with its value.
     */
    default Optional<Map.Entry<byte[], byte[]>> ceiling(KeySpace space, byte[] from) {
      var found = new ArrayList<Map.Entry<byte[], byte[]>>();
      scan(space, from, Optional.empty(), (key, value) -> !found.add(Map.entry(key, value)));
      return found.stream().findFirst();
    }

    @Override
    void close();
  }

  /**
   * Thrown when an operation on a database or its files fails. The message is meant for an
   * operator.
   */
  class Failure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public Failure(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * Thrown when stored data is corrupt. A database that is found to be corrupt normally remains
   * unusable. If it was open for writing, a {@link #DAMAGE_MARK} file normally keeps it unusable
   * after a restart too.
   */
  final class Damaged extends Failure {
    private static final long serialVersionUID = 1L;

    public Damaged(String message) {
      super(message, null);
    }
  }
}
