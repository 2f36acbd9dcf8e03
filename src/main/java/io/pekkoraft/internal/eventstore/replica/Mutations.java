package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.Bytes;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Puts and deletes, which take effect in their order. They are held in serialized form, so that a
 * peer handles a batch without looking at its keys.
 *
 * <pre>
 *   mutation := key length (4 bytes), value length (4 bytes; -1 for a delete), key, value
 * </pre>
 */
public record Mutations(Bytes bytes) {
  /** The bytes that a mutation takes besides its key and value. */
  public static final int OVERHEAD = 2 * Integer.BYTES;

  public static final Mutations NONE = new Mutations(Bytes.EMPTY);

  private static final int DELETE = -1;

  public static Builder builder() {
    return new Builder();
  }

  /** The serialized size in bytes. */
  public int size() {
    return bytes.size();
  }

  /** Passes each mutation to {@code put} or {@code delete}. */
  public void forEach(BiConsumer<byte[], byte[]> put, Consumer<byte[]> delete) {
    var buffer = bytes.buffer();
    while (buffer.hasRemaining()) {
      var key = new byte[buffer.getInt()];
      var valueLength = buffer.getInt();
      buffer.get(key);
      if (valueLength == DELETE) {
        delete.accept(key);
      } else {
        var value = new byte[valueLength];
        buffer.get(value);
        put.accept(key, value);
      }
    }
  }

  /**
   * @throws IllegalArgumentException if a length does not fit the bytes
   */
  public Mutations requireWellFormed() {
    var buffer = bytes.buffer();
    while (buffer.hasRemaining()) {
      var keyLength = buffer.remaining() < OVERHEAD ? -1 : buffer.getInt();
      var valueLength = keyLength < 0 ? 0 : buffer.getInt();
      var length = (long) keyLength + Math.max(0, valueLength);
      if (keyLength < 0 || valueLength < DELETE || length > buffer.remaining()) {
        throw new IllegalArgumentException(
            "The mutation before byte " + buffer.position() + " has an invalid length.");
      }
      buffer.position(buffer.position() + (int) length);
    }
    return this;
  }

  @Override
  public String toString() {
    return bytes.toString();
  }

  /** Collects mutations. Keys and values are copied. */
  public static final class Builder {
    private ByteBuffer buffer = ByteBuffer.allocate(256);

    private Builder() {}

    public Builder put(byte[] key, byte[] value) {
      reserve(OVERHEAD + key.length + value.length)
          .putInt(key.length)
          .putInt(value.length)
          .put(key)
          .put(value);
      return this;
    }

    public Builder delete(byte[] key) {
      reserve(OVERHEAD + key.length).putInt(key.length).putInt(DELETE).put(key);
      return this;
    }

    public Builder addAll(Mutations mutations) {
      mutations.bytes().copyTo(reserve(mutations.size()));
      return this;
    }

    /** The serialized size in bytes. */
    public int size() {
      return buffer.position();
    }

    public Mutations build() {
      return new Mutations(new Bytes(buffer.array(), 0, size()));
    }

    private ByteBuffer reserve(int bytes) {
      if (buffer.remaining() < bytes) {
        buffer = ByteBuffer.allocate(Math.max(2 * size(), size() + bytes)).put(buffer.flip());
      }
      return buffer;
    }
  }
}
