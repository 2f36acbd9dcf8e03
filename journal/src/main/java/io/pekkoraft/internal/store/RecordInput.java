package io.pekkoraft.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Reads the fields of a binary record that {@link RecordOutput} has written. A record contains no
 * field names or types, so the caller must read the fields in the order in which they were written.
 * A method throws a {@link RuntimeException} if the record is too short.
 */
public final class RecordInput {
  private final ByteBuffer buffer;

  public RecordInput(byte[] record) {
    this.buffer = ByteBuffer.wrap(record);
  }

  public long number() {
    var value = 0L;
    for (var shift = 0; ; shift += 7) {
      var next = buffer.get();
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }

  public boolean hasMore() {
    return buffer.hasRemaining();
  }

  public int integer() {
    return Math.toIntExact(number());
  }

  public boolean flag() {
    return number() != 0;
  }

  /**
   * Reads a length-prefixed sequence of bytes. The bytes are not copied, so the result shares the
   * array of the record.
   */
  public Bytes bytes() {
    var size = integer();
    var start = Objects.checkFromIndexSize(buffer.position(), size, buffer.limit());
    buffer.position(start + size);
    return new Bytes(buffer.array(), start, size);
  }

  public String text() {
    var bytes = bytes();
    return new String(bytes.array(), bytes.offset(), bytes.size(), UTF_8);
  }

  public <T> Optional<T> optional(Function<RecordInput, T> read) {
    return flag() ? Optional.of(read.apply(this)) : Optional.empty();
  }

  public <T> List<T> list(Function<RecordInput, T> read) {
    var values = new ArrayList<T>();
    for (var left = number(); left > 0; left--) {
      values.add(read.apply(this));
    }
    return values;
  }

  public Payload payload() {
    return new Payload(integer(), text(), bytes());
  }

  public EventRecord event() {
    return new EventRecord(
        number(), number(), text(), payload(), text(), optional(RecordInput::payload), tags());
  }

  /**
   * Reads the tags of an event. A single tag is handled separately, because {@link Set#copyOf}
   * would build a hash table even for one element.
   */
  private Set<String> tags() {
    var tags = list(RecordInput::text);
    return tags.size() == 1 ? Set.of(tags.get(0)) : Set.copyOf(tags);
  }
}
