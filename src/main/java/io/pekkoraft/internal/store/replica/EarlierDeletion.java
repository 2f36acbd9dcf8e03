package io.pekkoraft.internal.store.replica;

import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * Tells the replicas that a batch removes data which was deleted some time ago, since the deadline
 * of its erasure counts from then. The batch deletes a key that has this age, and never exists.
 *
 * <pre>
 *   a, slice (2 bytes), age in milliseconds (8 bytes)
 * </pre>
 */
public final class EarlierDeletion {
  private static final byte KIND = 'a';
  private static final int AGE_AT = 1 + Short.BYTES;
  private static final int KEY_BYTES = AGE_AT + Long.BYTES;

  private EarlierDeletion() {}

  public static byte[] key(int slice, Duration age) {
    return ByteBuffer.allocate(KEY_BYTES)
        .put(KIND)
        .putShort((short) slice)
        .putLong(age.toMillis())
        .array();
  }

  /** Zero for any other key. */
  public static Duration ageIn(byte[] key) {
    return key.length == KEY_BYTES && key[0] == KIND
        ? Duration.ofMillis(ByteBuffer.wrap(key).getLong(AGE_AT))
        : Duration.ZERO;
  }
}
