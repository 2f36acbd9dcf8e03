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
 * A sequence of puts and deletes, which take effect in order. This is the content of a batch that
 * the writer of an event group replicates through Raft. An event group is a Raft group that stores
 * a share of the entities, and its writer is the actor that serves requests on the leader's node.
 * The mutations are kept in serialized form, so that a peer can handle a batch without parsing its
 * keys.
 *
 * <p>A batch can contain several <em>writes</em>. A write consists of the mutations for one change,
 * such as appending events to an entity, and a {@link WriteMarker} marks its end. The serialized
 * form is a sequence of mutations and write markers:
 *
 * <pre>
 *   mutation := key length (4 bytes), value length (4 bytes; -1 for a delete), key, value
 *   marker   := 0 (4 bytes), -2 (4 bytes), first offset (8 bytes), last offset (8 bytes), time
 *   time     := twice the milliseconds since 1970, plus 1 if the time is trusted (8 bytes)
 * </pre>
 *
 * A time is normally trusted if the wall clocks of a majority of the nodes that store data agree
 * with it, within a tolerance, and have not recently jumped (see {@link ClockReading}). A restore
 * to a point in time relies only on trusted times to find the write at which it stops.
 */
public record Mutations(Bytes bytes) {
  /** The number of bytes that a serialized mutation uses in addition to its key and value. */
  public static final int OVERHEAD = 2 * Integer.BYTES;

  public static final Mutations NONE = new Mutations(Bytes.EMPTY);

  private static final int DELETE = -1;
  private static final int WRITE_MARKER = -2;

  /**
   * Marks the end of one write within a batch and records the write's offsets, so that a restore
   * can stop between two writes of the same batch. A write marker changes no data.
   *
   * <p>An offset is a position in the order of all writes to the event store. Each write has at
   * least one offset, and a write of several events has at least one for each event. Individual
   * puts and deletes have no offsets.
   *
   * @param first the first offset of the write
   * @param last the last offset of the write
   * @param time the clock reading from which the events of the write normally received their
   *     timestamp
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

  /**
   * Returns the mutations that are serialized in {@code bytes}, after checking that they are
   * well-formed. Jackson deserializes mutations with this method, so that malformed input is
   * rejected.
   */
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

  /** Returns a builder with an initial capacity of {@code bytes} bytes. */
  public static Builder builder(int bytes) {
    return new Builder(bytes);
  }

  /** The serialized size in bytes. */
  public int size() {
    return bytes.size();
  }

  /** Returns the total number of puts, deletes and write markers. */
  public int count() {
    var count = 0;
    for (var buffer = bytes.buffer(); buffer.hasRemaining(); count++) {
      var length = buffer.getInt() + bodyBytes(buffer.getInt());
      buffer.position(buffer.position() + length);
    }
    return count;
  }

  /**
   * Passes each mutation, in order, to {@code put} or {@code delete}. Write markers are skipped.
   */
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
   * Checks that the lengths in the serialized form are consistent, and returns this object.
   *
   * @throws IllegalArgumentException if a length is invalid or exceeds the remaining bytes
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

  /**
   * Returns the write markers in these mutations, in ascending order. A large write may span
   * several batches, and only the last of these batches contains its marker.
   */
  public List<WriteMarker> writeMarkers() {
    return List.copyOf(writeMarkersByEnd().values());
  }

  /**
   * Returns the prefix of these mutations that ends with the last write whose offsets are all at or
   * below {@code offset}. The result is empty if there is no such write.
   */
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

  /** Builds {@link Mutations}. The builder copies the keys and values that are passed to it. */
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
