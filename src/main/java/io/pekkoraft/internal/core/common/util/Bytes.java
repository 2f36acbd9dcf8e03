package io.pekkoraft.internal.core.common.util;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A read-only range of a byte array. Two ranges are equal if their content is equal.
 *
 * @param array the array, which is not copied and must not be changed afterwards
 * @param offset the index of the first byte in {@code array}
 * @param size the number of bytes
 */
public record Bytes(byte[] array, int offset, int size) {
  public static final Bytes EMPTY = wrap(new byte[0]);

  public static Bytes wrap(byte[] array) {
    return new Bytes(array, 0, array.length);
  }

  /** Returns a read-only view of this range, positioned at the first byte. */
  public ByteBuffer buffer() {
    return ByteBuffer.wrap(array, offset, size).slice().asReadOnlyBuffer();
  }

  /** Returns a copy of the bytes of this range. */
  public byte[] toArray() {
    return Arrays.copyOfRange(array, offset, offset + size);
  }

  public void copyTo(ByteBuffer target) {
    target.put(array, offset, size);
  }

  /**
   * Compares two ranges lexicographically as unsigned bytes, which is the order of the event
   * store's keys.
   */
  public int compareTo(Bytes that) {
    return Arrays.compareUnsigned(
        array, offset, offset + size, that.array, that.offset, that.offset + that.size);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes that
        && Arrays.equals(
            array, offset, offset + size, that.array, that.offset, that.offset + that.size);
  }

  @Override
  public int hashCode() {
    var hash = 1;
    for (var i = offset + size - 1; i >= offset; i--) {
      hash = 31 * hash + array[i];
    }
    return hash;
  }

  @Override
  public String toString() {
    return size + " bytes";
  }
}
