package io.pekkoraft.internal.eventstore.replica;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The keys with which a regrouping keeps its state in a group. They belong to the running cluster,
 * and are no part of the stored data. The store itself reacts to two of them.
 *
 * <pre>
 * m a source key   a key without a slice, which the new group has set aside until it opens
 * m c              a regrouping has copied this batch, so it is not for the archive
 * m k              the replicas keep the batches after this one: see {@link CopyBacklog}
 * m p source       how far a source is copied
 * m s              whether the group is being filled, open or sealed
 * </pre>
 */
public final class RegroupingKeys {

  private static final byte KIND = 'm';

  public static final byte[] SET_ASIDE = {KIND, 'a'};
  public static final byte[] COPIED = {KIND, 'c'};
  public static final byte[] KEEP = {KIND, 'k'};
  public static final byte[] POSITIONS = {KIND, 'p'};
  public static final byte[] STATE = {KIND, 's'};

  private static final int SOURCE_END = 2 + Integer.BYTES;

  private RegroupingKeys() {}

  public static boolean contains(byte[] key) {
    return key.length > 0 && key[0] == KIND;
  }

  /** The changes of the data alone, with their stamps. */
  public static Mutations removedFrom(Mutations changes) {
    return changes.without(RegroupingKeys::contains);
  }

  public static byte[] position(int source) {
    return ByteBuffer.allocate(SOURCE_END).put(POSITIONS).putInt(source).array();
  }

  public static boolean isPosition(byte[] key) {
    return contains(key) && key.length == SOURCE_END && key[1] == POSITIONS[1];
  }

  public static byte[] setAside(int source, byte[] key) {
    return ByteBuffer.allocate(SOURCE_END + key.length)
        .put(SET_ASIDE)
        .putInt(source)
        .put(key)
        .array();
  }

  /** The number of the old group in a position, or in a key that is set aside. */
  public static int sourceOf(byte[] key) {
    return ByteBuffer.wrap(key).getInt(2);
  }

  public static byte[] originalOf(byte[] setAside) {
    return Arrays.copyOfRange(setAside, SOURCE_END, setAside.length);
  }

  /** The value of {@link #KEEP}. */
  public record Keep(long afterBatch, long step) {

    public static Keep decode(byte[] value) {
      var buffer = ByteBuffer.wrap(value);
      return new Keep(buffer.getLong(), buffer.getLong());
    }

    public byte[] encode() {
      return ByteBuffer.allocate(2 * Long.BYTES).putLong(afterBatch).putLong(step).array();
    }
  }
}
