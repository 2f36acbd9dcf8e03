package io.pekkoraft.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.apache.pekko.util.ByteString;

/**
 * Writes the fields of a record in the compact binary format that the event store uses on disk and
 * between nodes. The record contains no field names or types, so {@link RecordInput} must read the
 * fields in the same order.
 */
public final class RecordOutput {
  private static final int SPARE_BYTES = 64;

  /**
   * The size of the largest value that is copied into the buffer, in bytes. A larger value is only
   * referenced, and is not copied until the finished record is used.
   */
  private static final int MAX_COPIED_BYTES = 64 << 10;

  /**
   * The part of the record that precedes the bytes in {@link #array}. It is empty until a large
   * value is written.
   */
  private ByteString before = ByteString.emptyByteString();

  private byte[] array = new byte[SPARE_BYTES];
  private int size;

  /**
   * Writes a number in the unsigned LEB128 encoding, which stores 7 bits in each byte, starting
   * with the lowest bits.
   */
  public RecordOutput number(long value) {
    reserve(10);
    var rest = value;
    for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
      array[size++] = (byte) (rest | 0x80);
    }
    array[size++] = (byte) rest;
    return this;
  }

  public RecordOutput flag(boolean value) {
    return number(value ? 1 : 0);
  }

  public RecordOutput bytes(Bytes bytes) {
    number(bytes.size());
    if (bytes.size() > MAX_COPIED_BYTES) {
      before =
          toByteString()
              .concat(ByteString.fromArrayUnsafe(bytes.array(), bytes.offset(), bytes.size()));
      size = 0;
      return this;
    }
    reserve(bytes.size());
    System.arraycopy(bytes.array(), bytes.offset(), array, size, bytes.size());
    size += bytes.size();
    return this;
  }

  /** Appends the fields of {@code other} to this record. */
  public RecordOutput append(RecordOutput other) {
    if (!other.before.isEmpty()) {
      before = toByteString().concat(other.before);
      size = 0;
    }
    reserve(other.size);
    System.arraycopy(other.array, 0, array, size, other.size);
    size += other.size;
    return this;
  }

  public RecordOutput text(String text) {
    return bytes(Bytes.wrap(utf8(text)));
  }

  /**
   * Encodes a text as UTF-8.
   *
   * @throws CommandRefused if the text contains an unpaired surrogate. Java encodes every unpaired
   *     surrogate as '?', so different persistence ids would otherwise be stored under the same
   *     keys
   */
  public static byte[] utf8(String text) {
    var bytes = text.getBytes(UTF_8);
    if (hasSurrogate(text) && !new String(bytes, UTF_8).equals(text)) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          "The name " + text + " is not valid Unicode: it has an unpaired surrogate.");
    }
    return bytes;
  }

  private static boolean hasSurrogate(String text) {
    for (var i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        return true;
      }
    }
    return false;
  }

  public <T> RecordOutput optional(Optional<T> value, BiConsumer<RecordOutput, T> write) {
    flag(value.isPresent());
    value.ifPresent(present -> write.accept(this, present));
    return this;
  }

  public <T> RecordOutput list(Collection<T> values, BiConsumer<RecordOutput, T> write) {
    number(values.size());
    values.forEach(value -> write.accept(this, value));
    return this;
  }

  public RecordOutput payload(Payload payload) {
    return number(payload.serializerId()).text(payload.manifest()).bytes(payload.bytes());
  }

  public RecordOutput event(EventRecord event) {
    return number(event.sequenceNr())
        .number(event.timestamp())
        .text(event.writer())
        .payload(event.payload())
        .text(event.adapterManifest())
        .optional(event.metadata(), RecordOutput::payload)
        .list(event.sortedTags(), RecordOutput::text);
  }

  public byte[] toArray() {
    return before.isEmpty() ? Arrays.copyOf(array, size) : toByteString().toArrayUnsafe();
  }

  /**
   * Returns the record as a {@code ByteString}. Large values are not copied, so the result shares
   * their arrays.
   */
  public ByteString toByteString() {
    return before.concat(ByteString.fromArrayUnsafe(Arrays.copyOf(array, size)));
  }

  private void reserve(int bytes) {
    if (size + bytes > array.length) {
      array = Arrays.copyOf(array, Math.max(2 * array.length, size + bytes + SPARE_BYTES));
    }
  }
}
