package io.pekkoraft.internal.sharding;

import io.pekkoraft.Bytes;
import io.pekkoraft.internal.serialization.PekkoCommandCodec;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.serialization.Serialization;

/** Serializes events and states with Pekko Serialization. Not thread-safe. */
public final class PayloadCodec {
  private final PekkoCommandCodec codec;
  private final Set<Class<?>> readableClasses = new HashSet<>();

  public PayloadCodec(Serialization serialization) {
    this.codec = new PekkoCommandCodec(serialization);
  }

  /**
   * @throws RuntimeException when the value can't be serialized
   */
  byte[] encode(Object value) {
    return toArray(codec.encode(value));
  }

  /**
   * Serializes a value and checks that it can be read back (deserialized), because the serialized
   * form may become the only copy of the value.
   *
   * @throws RuntimeException when the value can't be serialized or read back
   */
  byte[] encodeReadable(Object value) {
    return toArray(codec.encodeReadable(value));
  }

  /**
   * Checks that a value can be read back, unless a value of the same class was checked before.
   *
   * @throws RuntimeException when the value can't be serialized or read back
   */
  void requireReadable(Object value) {
    if (!readableClasses.contains(value.getClass())) {
      encodeReadable(value);
      readableClasses.add(value.getClass());
    }
  }

  private static byte[] toArray(Bytes bytes) {
    return bytes.size() == bytes.array().length
        ? bytes.array()
        : Arrays.copyOfRange(bytes.array(), bytes.offset(), bytes.offset() + bytes.size());
  }

  /**
   * @throws RuntimeException when the bytes can't be deserialized on this node
   */
  Object decode(byte[] bytes) {
    return codec.decode(Bytes.wrap(bytes));
  }
}
