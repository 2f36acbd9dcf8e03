package io.pekkoraft.internal.store.rocksdb;

import java.util.Arrays;
import java.util.function.BiPredicate;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Slice;
import org.rocksdb.Status;

/** One pass of an iterator. The bounds begin with their key space; the visited keys do not. */
record RocksScan(byte[] from, byte[] to, boolean fillsCache, int maxSkipped, boolean isBackward) {
  static final int NO_LIMIT = 0;

  /**
   * Keys and values up to this size pass a buffer: JNI takes longer to create an array than Java to
   * copy it.
   */
  private static final int BUFFER_BYTES = 1024;

  RocksScan(byte[] from, byte[] to, boolean fillsCache, int maxSkipped) {
    this(from, to, fillsCache, maxSkipped, false);
  }

  RocksScan backward() {
    return new RocksScan(from, to, fillsCache, maxSkipped, true);
  }

  /** Returns false if it has given up after {@link #maxSkipped} keys. */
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
      iterator.status(); // An error also ends the iteration.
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
