package io.pekkoraft.internal.plugin.view;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.RecordOutput;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Turns indexed values into bytes that sort as the values do. This is part of the format on disk.
 *
 * <p>In an index entry, the row's key follows these bytes. So each encoding marks its own end:
 * otherwise the value "a" of row "z" would sort after the value "ab". No row's key begins with
 * 0xff, so {@link #after} gives a bound behind all entries of a value.
 */
final class IndexKeys {
  private static final int LAST_BYTE = 0xff;

  private IndexKeys() {}

  /** The common beginning of an index's entries. */
  static byte[] start(String index) {
    return RecordOutput.utf8(index + "\0");
  }

  /** Among the index keys of one row, that of an index. */
  static Optional<Bytes> find(String index, List<Bytes> keys) {
    var start = start(index);
    return keys.stream()
        .filter(key -> Arrays.equals(start, Arrays.copyOf(key.toArray(), start.length)))
        .findFirst();
  }

  /**
   * @param value a {@code String}, {@code Number} or {@code Instant}
   */
  static byte[] of(String index, Object value) {
    if (value instanceof String text) {
      return append(ofPrefix(index, text), 0);
    }
    var key = new ByteArrayOutputStream();
    key.writeBytes(start(index));
    key.writeBytes(
        value instanceof Instant time
            ? ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(time.getEpochSecond() ^ Long.MIN_VALUE)
                .putInt(time.getNano())
                .array()
            : ofNumber(value));
    return key.toByteArray();
  }

  /** A text ends with a zero byte, so each zero within it is followed by 0xff. */
  static byte[] ofPrefix(String index, String text) {
    var key = new ByteArrayOutputStream();
    key.writeBytes(start(index));
    for (var next : RecordOutput.utf8(text)) {
      key.write(next);
      if (next == 0) {
        key.write(LAST_BYTE);
      }
    }
    return key.toByteArray();
  }

  /**
   * The sign, the place of the decimal point, the digits and a zero byte: 120 is "+", 3, "12". For
   * a negative number, all but the sign is inverted, because a greater magnitude sorts first.
   */
  private static byte[] ofNumber(Object value) {
    BigDecimal number;
    try {
      number = new BigDecimal(value.toString()).stripTrailingZeros();
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("An index takes only finite numbers, not " + value + ".");
    }
    var digits = RecordOutput.utf8(number.unscaledValue().abs() + "\0");
    var key =
        ByteBuffer.allocate(1 + Integer.BYTES + digits.length)
            .put((byte) (number.signum() + 1))
            .putInt(Math.subtractExact(number.precision(), number.scale()) ^ Integer.MIN_VALUE)
            .put(digits)
            .array();
    for (var i = 1; number.signum() < 0 && i < key.length; i++) {
      key[i] = (byte) ~key[i];
    }
    return key;
  }

  /** A position behind all that continue these bytes with a text or a value. */
  static byte[] after(byte[] beginning) {
    return append(beginning, LAST_BYTE);
  }

  static byte[] append(byte[] bytes, int last) {
    var longer = Arrays.copyOf(bytes, bytes.length + 1);
    longer[bytes.length] = (byte) last;
    return longer;
  }
}
