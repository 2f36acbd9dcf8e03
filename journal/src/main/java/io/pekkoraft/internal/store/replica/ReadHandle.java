package io.pekkoraft.internal.store.replica;

import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * A consistent, read-only view of a replica's key-value data as of one batch, which is a numbered,
 * atomic set of puts and deletes. Keys are ordered as unsigned bytes.
 *
 * <p>The methods block, and throw a {@link StoreException} if the disk fails.
 */
public interface ReadHandle {
  /**
   * Returns the number of the last batch that this handle includes, or 0 if it includes no batch.
   */
  long lastBatch();

  Optional<byte[]> get(byte[] key);

  /**
   * Returns the values of several keys, in the same order as {@code keys}. This can be cheaper than
   * calling {@link #get} for each key.
   */
  default List<Optional<byte[]>> multiGet(List<byte[]> keys) {
    return keys.stream().map(this::get).toList();
  }

  /**
   * Visits the keys from {@code from} up to but not including {@code to}, in ascending order.
   *
   * @param visitor receives each key and its value, and returns true to continue the scan. The
   *     visitor may use this read handle
   */
  void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);

  /**
   * Visits the keys from {@code from} up to but not including {@code to}, like {@link #scan}, but
   * in descending order.
   */
  void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);

  /**
   * Scans like {@link #scan} or {@link #scanBackward}, but is optimized for a range that is read
   * repeatedly while its keys are deleted and added. Deleted keys slow down scans until they are
   * compacted, so the storage engine may remember long runs of deleted keys and skip them in later
   * scans.
   */
  default void scanChanging(
      byte[] from, byte[] to, boolean isBackward, BiPredicate<byte[], byte[]> visitor) {
    if (isBackward) {
      scanBackward(from, to, visitor);
    } else {
      scan(from, to, visitor);
    }
  }

  /**
   * Scans like {@link #scan}, but may abort after passing {@code maxSkipped} consecutive deleted or
   * overwritten entries that have not been compacted yet. Returns false if the scan was aborted for
   * this reason.
   */
  default boolean tryScan(
      byte[] from, byte[] to, int maxSkipped, BiPredicate<byte[], byte[]> visitor) {
    scan(from, to, visitor);
    return true;
  }

  /**
   * Reserves memory for a large value that is stored in pieces under several keys, before the
   * caller joins the pieces. A handle that limits the memory of reads may throw an exception if the
   * memory is not available now. The default implementation does nothing.
   *
   * @param bytes the size of the whole value
   */
  default void reserve(long bytes) {}
}
