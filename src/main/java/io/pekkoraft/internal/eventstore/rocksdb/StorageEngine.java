package io.pekkoraft.internal.eventstore.rocksdb;

import io.pekkoraft.internal.common.util.Waiter;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;

/**
 * Numbered ranges, each a map of bytes that is sorted as unsigned bytes. The store has no
 * write-ahead log: a crash keeps the writes and drops up to some moment at or after the start of
 * the last completed {@link #flush}.
 *
 * <p>Thread-safe. All methods block, and throw a {@link Failure} if the disk fails or the store is
 * closed.
 */
public interface StorageEngine extends AutoCloseable {
  /** The name of the store's directory within the data directory. */
  String DIRECTORY = "state";

  /** Atomically writes the changes that {@code content} makes. */
  void write(Consumer<Changes> content);

  /** Begins a table with keys of a range. Close it in any case. */
  Table newTable(int range);

  /** The current content, which later writes do not change. */
  View view();

  /** The current value of a key. */
  default Optional<byte[]> get(int range, byte[] key) {
    try (var view = view()) {
      return view.get(range, key);
    }
  }

  /** Visits all keys of a range with their values, in ascending order. */
  default void forEach(int range, BiConsumer<byte[], byte[]> visitor) {
    try (var view = view()) {
      view.scan(
          range,
          new byte[0],
          Optional.empty(),
          (key, value) -> {
            visitor.accept(key, value);
            return true;
          });
    }
  }

  /** The ranges that have a key, in ascending order. */
  List<Integer> ranges();

  /** Makes all earlier writes durable. */
  void flush();

  /** About how many bytes of the disk a range takes. Reads none of its data. */
  long estimateSize(int range);

  /** Like {@link #estimateSize(int)}, for the keys before {@code end}; 0 if that is not known. */
  default long estimateSize(int range, byte[] end) {
    return 0;
  }

  /** Deletes all keys of a range. */
  void drop(int range);

  /** Frees the disk space of the deleted keys of these ranges that no view needs. */
  void compact(Set<Integer> ranges);

  /**
   * Returns when no file has a key or value of these ranges that was deleted or replaced before the
   * call. Rewrites the ranges, and waits for the views that are open now.
   */
  void eraseDeleted(Set<Integer> ranges, Waiter waiter);

  /**
   * Reads all files, past the engine's cache, and compares their checksums.
   *
   * @param throttle gets the size of each read, and may pause or throw
   */
  default void verify(IntConsumer throttle) {
    verify(Long.MAX_VALUE, table -> {}, throttle);
  }

  /**
   * Like {@link #verify(IntConsumer)}, for the tables with a number below {@code lastTable}. It
   * reads the newest first, so new tables can't keep interrupted calls from ending.
   *
   * @param onVerified gets the number of each table that it has passed
   */
  default void verify(long lastTable, LongConsumer onVerified, IntConsumer throttle) {}

  /** What all tables hold, including values that await a compaction. Opens each table. */
  default Size size() {
    return new Size(0, 0, 0);
  }

  /** The saved text, if there is one. It is "" if it can't be read. */
  default Optional<String> scrubPosition() {
    return Optional.empty();
  }

  /** Durably replaces that text, or else deletes it. An engine without files does not keep it. */
  default void saveScrubPosition(String text) {}

  /** Records damage that checksums can't show. All later calls fail with {@link Damaged}. */
  void markDamaged(String reason);

  /** Waits for running calls and ends all views. Unflushed writes may be lost. Idempotent. */
  @Override
  void close();

  record Size(long fileBytes, long uncompressedBytes, long keys) {}

  /** Puts and deletes, which take effect in their order. */
  interface Changes {
    void put(int range, byte[] key, byte[] value);

    void delete(int range, byte[] key);
  }

  /**
   * A sorted table: a file that is built beside the store, and then joins it as it is. That spares
   * bulk data the write buffer and the compactions. A crash deletes an unfinished table.
   *
   * <p>Any thread may close it, after which the other methods do nothing.
   */
  interface Table extends AutoCloseable {
    /** Appends the keys and values that {@code content} passes on. All keys must ascend. */
    void add(Consumer<BiConsumer<byte[], byte[]>> content);

    /**
     * Atomically puts all keys into the store, and closes the table. They are durable at once,
     * although a crash may still lose earlier writes.
     */
    void ingest();

    /** Deletes the table, unless it was ingested. Waits for a running call. */
    @Override
    void close();
  }

  /** The content at one moment. For one thread at a time. */
  interface View extends AutoCloseable {
    Optional<byte[]> get(int range, byte[] key);

    /** The values in the order of their keys. */
    default List<Optional<byte[]>> multiGet(int range, List<byte[]> keys) {
      return keys.stream().map(key -> get(range, key)).toList();
    }

    /**
     * Visits keys in ascending order, while {@code visitor} returns true.
     *
     * @param to the first key that is not visited; empty for a bulk read to the end of the range,
     *     which does not displace cached data
     */
    void scan(int range, byte[] from, Optional<byte[]> to, BiPredicate<byte[], byte[]> visitor);

    /** Like {@link #scan}, in descending order. */
    void scanBackward(int range, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);

    /**
     * Like {@link #scan}, but may give up, and then returns false.
     *
     * @param maxSkipped how many deleted or replaced values, which await a compaction, it passes in
     *     a row; at least 1
     */
    default boolean tryScan(
        int range, byte[] from, byte[] to, int maxSkipped, BiPredicate<byte[], byte[]> visitor) {
      scan(range, from, Optional.of(to), visitor);
      return true;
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

  /** The stored data is wrong. The engine stays unusable, also after a restart. */
  final class Damaged extends Failure {
    private static final long serialVersionUID = 1L;

    public Damaged(String message) {
      super(message, null);
    }
  }
}
