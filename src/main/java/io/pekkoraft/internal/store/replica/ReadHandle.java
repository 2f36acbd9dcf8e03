package io.pekkoraft.internal.store.replica;

import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * The data of a replica after one batch. Keys are ordered as unsigned bytes. The methods block, and
 * throw a {@link StoreException} if the disk fails.
 */
public interface ReadHandle {
  /** The last batch that the read handle includes; 0 if there is none. */
  long lastBatch();

  Optional<byte[]> get(byte[] key);

  /** The values in the order of their keys. It is cheaper than a {@link #get} for each. */
  default List<Optional<byte[]>> multiGet(List<byte[]> keys) {
    return keys.stream().map(this::get).toList();
  }

  /**
   * Visits the keys from {@code from} up to but not including {@code to}, in ascending order.
   *
   * @param visitor gets a key and its value, and returns whether to continue; it may use this read
   *     handle
   */
  void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);

  /** Like {@link #scan}, in descending order. */
  void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);

  /**
   * Like {@link #scan} or {@link #scanBackward}, for a range that is read again and again while its
   * keys are deleted and added. It remembers long runs of deleted keys, and jumps over them.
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
   * Like {@link #scan}, but may give up after {@code maxSkipped} deleted keys in a row, and then
   * returns false.
   */
  default boolean tryScan(
      byte[] from, byte[] to, int maxSkipped, BiPredicate<byte[], byte[]> visitor) {
    scan(from, to, visitor);
    return true;
  }

  /**
   * Announces that a value will be put together in memory. Throws if there is no room for it now.
   */
  default void reserve(long bytes) {}
}
