package io.pekkoraft.internal.store.replica;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.pekkoraft.internal.core.common.clock.ClockReading;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Puts and deletes, which take effect in their order. They are held in serialized form, so that a
 * peer handles a batch without looking at its keys.
 *
 * <pre>
 *   mutation := key length (4 bytes), value length (4 bytes; -1 for a delete), key, value
 *   stamp    := 0 (4 bytes), -2 (4 bytes), first offset (8 bytes), last offset (8 bytes), time
 *   time     := twice the milliseconds since 1970, plus 1 if they are certain (8 bytes)
 * </pre>
 */
public record Mutations(Bytes bytes) {
  /** The bytes that a mutation takes besides its key and value. */
  public static final int OVERHEAD = 2 * Integer.BYTES;

  public static final Mutations NONE = new Mutations(Bytes.EMPTY);

  private static final int DELETE = -1;
  private static final int WRITE_MARKER = -2;

  /**
   * Ends a write, and names its offsets, so that a restore can stop between two writes of a batch.
   * It changes no data.
   *
   * @param time the reading that gave the events of the write their timestamp
   */
  public record WriteMarker(long first, long last, ClockReading time) {
    public static final int BYTES = OVERHEAD + 3 * Long.BYTES;

    private static WriteMarker read(ByteBuffer buffer) {
      var first = buffer.getLong();
      var last = buffer.getLong();
      var time = buffer.getLong();
      return new WriteMarker(first, last, new ClockReading(time >> 1, (time & 1) == 1));
    }

    private void writeTo(ByteBuffer buffer) {
      buffer.putLong(first).putLong(last).putLong(time.millis() << 1 | (time.isTrusted() ? 1 : 0));
    }
  }

  /** Jackson reads mutations with this method, so that no malformed ones get in. */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static Mutations parse(Bytes bytes) {
    return new Mutations(bytes).requireWellFormed();
  }

  @JsonValue
  @Override
  public Bytes bytes() {
    return bytes;
  }

  public static Builder builder() {
    return builder(256);
  }

  /** A builder that has room for so many bytes before it grows. */
  public static Builder builder(int bytes) {
    return new Builder(bytes);
  }

  /** The serialized size in bytes. */
  public int size() {
    return bytes.size();
  }

  /** The number of puts, deletes and stamps. */
  public int count() {
    var count = 0;
    for (var buffer = bytes.buffer(); buffer.hasRemaining(); count++) {
      var length = buffer.getInt() + bodyBytes(buffer.getInt());
      buffer.position(buffer.position() + length);
    }
    return count;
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
      } else if (valueLength == WRITE_MARKER) {
        buffer.position(buffer.position() + bodyBytes(WRITE_MARKER));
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
      var length = (long) keyLength + bodyBytes(valueLength);
      if (keyLength < 0 || valueLength < WRITE_MARKER || length > buffer.remaining()) {
        throw new IllegalArgumentException(
            "The mutation before byte " + buffer.position() + " has an invalid length.");
      }
      buffer.position(buffer.position() + (int) length);
    }
    return this;
  }

  private static int bodyBytes(int valueLength) {
    return valueLength == WRITE_MARKER ? WriteMarker.BYTES - OVERHEAD : Math.max(0, valueLength);
  }

  /** The stamps of the writes that end here, in ascending order. */
  public List<WriteMarker> writeMarkers() {
    return List.copyOf(writeMarkersByEnd().values());
  }

  /** The beginning, up to the end of the last write that has no offset above {@code offset}. */
  public Mutations through(long offset) {
    var writeMarkers = writeMarkersByEnd();
    writeMarkers.values().removeIf(writeMarker -> writeMarker.last() > offset);
    return writeMarkers.isEmpty()
        ? NONE
        : new Mutations(new Bytes(bytes.array(), bytes.offset(), writeMarkers.lastKey()));
  }

  private SortedMap<Integer, WriteMarker> writeMarkersByEnd() {
    var writeMarkers = new TreeMap<Integer, WriteMarker>();
    for (var buffer = bytes.buffer(); buffer.hasRemaining(); ) {
      var keyLength = buffer.getInt();
      var valueLength = buffer.getInt();
      var end = buffer.position() + keyLength + bodyBytes(valueLength);
      if (valueLength == WRITE_MARKER) {
        writeMarkers.put(end, WriteMarker.read(buffer));
      }
      buffer.position(end);
    }
    return writeMarkers;
  }

  @Override
  public String toString() {
    return bytes.toString();
  }

  /** Collects mutations. Keys and values are copied. */
  public static final class Builder {
    private ByteBuffer buffer;

    private Builder(int bytes) {
      buffer = ByteBuffer.allocate(bytes);
    }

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

    public Builder writeMarker(WriteMarker writeMarker) {
      writeMarker.writeTo(reserve(WriteMarker.BYTES).putInt(0).putInt(WRITE_MARKER));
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
