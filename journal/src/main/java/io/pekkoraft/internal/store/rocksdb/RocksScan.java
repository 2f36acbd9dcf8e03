package io.pekkoraft.internal.store.rocksdb;

import java.util.Arrays;
import java.util.function.BiPredicate;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Slice;
import org.rocksdb.Status;

/**
 * A scan over a range of keys with one RocksDB iterator.
 *
 * <p>The bounds are stored keys, which start with the byte that identifies their {@link
 * StorageEngine.KeySpace}. That byte is removed from the keys that are passed to the visitor.
 *
 * @param from the lower bound, inclusive
 * @param to the upper bound, exclusive
 * @param fillsCache whether the blocks that the scan reads are added to the block cache
 * @param maxSkipped the number of consecutive skipped entries, such as deleted or replaced entries,
 *     after which the scan gives up, or {@link #NO_LIMIT}
 * @param isBackward whether the keys are visited in descending order
 */
record RocksScan(byte[] from, byte[] to, boolean fillsCache, int maxSkipped, boolean isBackward) {
  static final int NO_LIMIT = 0;

  /**
   * Keys and values up to this size are read through a reusable buffer, because creating an array
   * in JNI is slower than copying the bytes in Java.
   */
  private static final int BUFFER_BYTES = 1024;

  RocksScan(byte[] from, byte[] to, boolean fillsCache, int maxSkipped) {
    this(from, to, fillsCache, maxSkipped, false);
  }

  RocksScan backward() {
    return new RocksScan(from, to, fillsCache, maxSkipped, true);
  }

  /**
   * Passes each key and its value to the visitor, until the range is exhausted or the visitor
   * returns false.
   *
   * @return false if the scan has given up after skipping {@link #maxSkipped} entries in a row,
   *     such as deleted or replaced entries
   */
  boolean run(RocksDB db, ReadOptions read, BiPredicate<byte[], byte[]> visitor)
      throws RocksDBException {
    try (var start = new Slice(from);
        var end = new Slice(to);
        var bounded =
            new ReadOptions(read)
                .setIterateLowerBound(start)
                .setIterateUpperBound(end)
                .setFillCache(fillsCache)
                .setMaxSkippableInternalKeys(maxSkipped);
        var iterator = db.newIterator(bounded)) {
      if (isBackward) {
        iterator.seekToLast();
      } else {
        iterator.seek(from);
      }
      Runnable step = isBackward ? iterator::prev : iterator::next;
      var buffer = new byte[BUFFER_BYTES];
      for (; iterator.isValid(); step.run()) {
        var keySize = iterator.key(buffer);
        var key = Arrays.copyOfRange(keySize > BUFFER_BYTES ? iterator.key() : buffer, 1, keySize);
        var valueSize = iterator.value(buffer);
        var value = valueSize > BUFFER_BYTES ? iterator.value() : Arrays.copyOf(buffer, valueSize);
        if (!visitor.test(key, value)) {
          return true;
        }
      }
      iterator.status(); // Throws if an error has stopped the iteration.
      return true;
    } catch (RocksDBException e) {
      if (maxSkipped == NO_LIMIT
          || e.getStatus() == null
          || e.getStatus().getCode() != Status.Code.Incomplete) {
        throw e;
      }
      return false;
    }
  }
}
