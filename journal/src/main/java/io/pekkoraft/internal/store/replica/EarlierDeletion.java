package io.pekkoraft.internal.store.replica;

import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * Encodes a special key that tells the replicas that a batch of database changes removes data which
 * was deleted some time ago.
 *
 * <p>The bytes of deleted data must be erased from the node's files within a deadline that counts
 * from the deletion. However, the keys of deleted events may be removed only by a later batch, for
 * example because a projection has not processed the events yet. To pass on the age of the original
 * deletion, that batch also contains a delete of the special key. This delete changes no data,
 * because the special key is never stored. {@link ErasureMark} reads the age from the key, and
 * subtracts it from the time of the batch to obtain the time of the original deletion. The format
 * of the key is:
 *
 * <pre>
 *   the letter 'a', Pekko's slice of the persistence id (2 bytes), age in milliseconds (8 bytes)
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

  /**
   * Returns the age that is encoded in a key created by {@link #key}, or zero for any other key.
   */
  public static Duration ageIn(byte[] key) {
    return key.length == KEY_BYTES && key[0] == KIND
        ? Duration.ofMillis(ByteBuffer.wrap(key).getLong(AGE_AT))
        : Duration.ZERO;
  }
}
