package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The file format of a {@link SimulatedEngine}'s tables. As in RocksDB, a table with a corrupt
 * value can still be opened, and only reading that value fails. A table lists changes in the order
 * in which they apply, each in this format:
 *
 * <pre>
 *   key length, value length (-1 for a delete), key, CRC-32C of these, value, its CRC-32C
 * </pre>
 */
final class SimulatedTable {
  /** Stands for a value whose checksum is wrong. */
  static final byte[] UNREADABLE = new byte[0];

  private final ByteArrayOutputStream content = new ByteArrayOutputStream();

  void add(byte[] key, Optional<byte[]> value) {
    var head = ByteBuffer.allocate(2 * Integer.BYTES + key.length);
    addChecked(
        head.putInt(key.length).putInt(value.map(it -> it.length).orElse(-1)).put(key).array());
    value.ifPresent(this::addChecked);
  }

  private void addChecked(byte[] part) {
    content.writeBytes(part);
    content.writeBytes(
        ByteBuffer.allocate(Integer.BYTES).putInt(Checksum.of(Bytes.wrap(part))).array());
  }

  int size() {
    return content.size();
  }

  byte[] bytes() {
    return content.toByteArray();
  }

  /** Returns false if it has met damage that it can't skip. */
  static boolean read(byte[] table, BiConsumer<byte[], Optional<byte[]>> visitor) {
    try {
      for (var in = ByteBuffer.wrap(table); in.hasRemaining(); ) {
        var valueLength = in.getInt(in.position() + Integer.BYTES);
        var head = readChecked(in, 2 * Integer.BYTES + in.getInt(in.position()));
        if (head == UNREADABLE) {
          return false;
        }
        visitor.accept(
            Arrays.copyOfRange(head, 2 * Integer.BYTES, head.length),
            valueLength < 0 ? Optional.empty() : Optional.of(readChecked(in, valueLength)));
      }
      return true;
    } catch (IndexOutOfBoundsException | BufferUnderflowException e) {
      return false;
    }
  }

  private static byte[] readChecked(ByteBuffer in, int length) {
    var part = new byte[Objects.checkIndex(length, in.remaining())];
    in.get(part);
    return in.getInt() == Checksum.of(Bytes.wrap(part)) ? part : UNREADABLE;
  }
}
