package io.pekkoraft.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.apache.pekko.util.ByteString;

/** Writes the fields of a record, for the disk or the network. {@link RecordInput} reads them. */
public final class RecordOutput {
  private static final int SPARE_BYTES = 64;

  /** Larger values are not copied until the record is used. */
  private static final int MAX_COPIED_BYTES = 64 << 10;

  /** What precedes {@link #array}. */
  private ByteString before = ByteString.emptyByteString();

  private byte[] array = new byte[SPARE_BYTES];
  private int size;

  /** Writes an unsigned LEB128 number: 7 bits in each byte, the lowest first. */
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

  /** Writes the fields of another record. */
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
   * @throws CommandRefused if the text has an unpaired surrogate. UTF-8 writes each as '?', so
   *     different persistence ids would share their keys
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

  /** The result shares the arrays of large values. */
  public ByteString toByteString() {
    return before.concat(ByteString.fromArrayUnsafe(Arrays.copyOf(array, size)));
  }

  private void reserve(int bytes) {
    if (size + bytes > array.length) {
      array = Arrays.copyOf(array, Math.max(2 * array.length, size + bytes + SPARE_BYTES));
    }
  }
}
