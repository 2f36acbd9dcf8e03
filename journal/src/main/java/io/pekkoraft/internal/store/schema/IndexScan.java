package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.function.BiPredicate;

/**
 * Reads the entries that a {@link FeedIndex} has for one name, such as a tag, in offset order and
 * in steps.
 *
 * <p>After a large deletion, an index may contain a long run of deleted keys, which RocksDB has to
 * skip one by one until they are compacted. To avoid blocking the calling thread, a step gives up
 * after {@link #MAX_SKIPPED} deleted keys in a row. RocksDB does not report the key at which it has
 * given up, so the next step retries with a shorter range of offsets. The caller limits the number
 * of steps, and can continue from {@link #position()} later.
 */
final class IndexScan {
  /**
   * The number of consecutive deleted keys after which a step gives up. RocksDB skips this many
   * keys in about a millisecond.
   */
  static final int MAX_SKIPPED = 4096;

  private final ReadHandle handle;
  private final FeedIndex index;
  private final String name;
  private long position;

  /**
   * The number of offsets that the next step tries to cover. It shrinks to a quarter after a step
   * has given up, and doubles after a step has succeeded.
   */
  private long stride = Long.MAX_VALUE;

  private boolean isStopped;

  IndexScan(ReadHandle handle, FeedIndex index, String name, long after) {
    this.handle = handle;
    this.index = index;
    this.name = name;
    this.position = after;
  }

  /**
   * Returns the offset up to which all entries have been visited. The position advances at least
   * once in 33 steps. Each step that gives up quarters the range, so 32 such steps reduce any range
   * to a single offset, and a step over a single offset never gives up.
   */
  long position() {
    return position;
  }

  /**
   * Performs one step toward the offset {@code to}, and passes the entries found to the visitor.
   * Returns true if the scan is finished, because it has reached {@code to} or the visitor has
   * returned false.
   */
  boolean step(long to, BiPredicate<byte[], byte[]> visitor) {
    if (position < to) {
      stride = Math.min(stride, to - position);
      var last = position + stride;
      var isComplete =
          handle.tryScan(
              Keys.indexEntry(index, name, position + 1),
              Keys.indexEntry(index, name, last + 1),
              // A range of a single offset cannot shrink further, so such a step must not give up.
              stride == 1 ? Integer.MAX_VALUE : MAX_SKIPPED,
              (key, value) -> {
                position = Keys.numberOf(key);
                isStopped = !visitor.test(key, value);
                return !isStopped;
              });
      if (!isComplete) {
        stride = Math.max(1, stride / 4);
      } else if (!isStopped) {
        position = last;
        stride += Math.min(stride, to - last);
      }
    }
    return isStopped || position >= to;
  }
}
