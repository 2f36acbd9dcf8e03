package io.pekkoraft.internal.core.common.disk;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The number of entries of a map and the sum of their hashes. The sum depends only on the content,
 * and a change updates it in constant time, so states of any size can be compared. Snapshots store
 * the sum, so the hash function must never change.
 */
public record ContentSum(long count, long hash) {
  public static final ContentSum EMPTY = new ContentSum(0, 0);

  /** The result of {@link #hashOf} for a key without a value. */
  static final long ABSENT = 0;

  static long hashOf(byte[] key, byte @Nullable [] value) {
    if (value == null) {
      return ABSENT;
    }
    long sizes = mix(((long) key.length << 32) | value.length);
    return mix(sizes + ((crc(key) << 32) | crc(value))) | 1;
  }

  public static long crc(byte[] bytes) {
    var crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }

  /** The finalizer of SplitMix64, without which differences could cancel out in the sum. */
  private static long mix(long value) {
    long first = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
    long second = (first ^ (first >>> 27)) * 0x94D049BB133111EBL;
    return second ^ (second >>> 31);
  }

  /** Returns the sum after an entry with the hash {@code before} got the hash {@code after}. */
  ContentSum replacing(long before, long after) {
    long added = (after == ABSENT ? 0L : 1L) - (before == ABSENT ? 0L : 1L);
    return new ContentSum(count + added, hash - before + after);
  }

  public ContentSum plus(byte[] key, byte[] value) {
    return replacing(ABSENT, hashOf(key, value));
  }

  /** Throws unless this sum of a store's entries is the one that the handlers have produced. */
  public void require(ContentSum expected) throws IOException {
    if (!equals(expected)) {
      throw new IOException(
          "The DiskStore has lost or changed data: it holds "
              + this
              + " instead of "
              + expected
              + ".");
    }
  }

  public void writeTo(DataOutput out) throws IOException {
    out.writeLong(count);
    out.writeLong(hash);
  }

  public static ContentSum readFrom(DataInput in) throws IOException {
    return new ContentSum(in.readLong(), in.readLong());
  }
}
