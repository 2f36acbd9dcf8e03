package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.function.BiPredicate;

/**
 * Reads the index entries of one name in steps, none of which passes a long run of deleted keys.
 * The store does not tell where it has given up, so the next step tries a shorter range of offsets.
 */
final class IndexScan {
  /** RocksDB passes them in about a millisecond. */
  static final int MAX_SKIPPED = 4096;

  private final ReadHandle handle;
  private final FeedIndex index;
  private final String name;
  private long position;

  /** How many offsets the next step tries: a quarter after a failure, double after a success. */
  private long stride = Long.MAX_VALUE;

  private boolean isStopped;

  IndexScan(ReadHandle handle, FeedIndex index, String name, long after) {
    this.handle = handle;
    this.index = index;
    this.name = name;
    this.position = after;
  }

  /** The entries up to this offset have been visited. It moves within 33 steps. */
  long position() {
    return position;
  }

  /** Returns whether the scan has reached the offset {@code to}, or the visitor has stopped it. */
  boolean step(long to, BiPredicate<byte[], byte[]> visitor) {
    if (position < to) {
      stride = Math.min(stride, to - position);
      var last = position + stride;
      var isComplete =
          handle.tryScan(
              Keys.indexEntry(index, name, position + 1),
              Keys.indexEntry(index, name, last + 1),
              // The range can't shrink further, so this step must not give up.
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
