package io.pekkoraft.internal.core.common.values;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;

/**
 * The type of a value in a key or an index of a view (a read model that the library maintains in
 * the event store). Each type encodes its values as bytes that sort in the same order as the
 * values. The encodings are part of the format on disk.
 *
 * <p>An encoded value may be followed by the further values of the same key or index entry and, in
 * an index, by the key of the row. Each encoding therefore marks its own end; otherwise ("a", "z")
 * would sort after ("ab", "c"). No encoding starts with 0xff, so appending that byte to an encoded
 * value gives an upper bound for all keys that start with the value.
 */
public enum ValueType {
  /**
   * A string, encoded in UTF-8 and terminated by a zero byte. A zero byte within the string is
   * written as the two bytes 0x00 0xff.
   */
  TEXT {
    @Override
    public void write(Object value, ByteArrayOutputStream out) {
      writePrefix((String) value, out);
      out.write(0);
    }

    @Override
    Object read(ByteBuffer in) {
      var text = new ByteArrayOutputStream();
      for (var next = in.get(); next != 0 || skipsEscape(in); next = in.get()) {
        text.write(next);
      }
      return text.toString(UTF_8);
    }

    private boolean skipsEscape(ByteBuffer in) {
      var isEscape = in.hasRemaining() && in.get(in.position()) == (byte) LAST_BYTE;
      in.position(in.position() + (isEscape ? 1 : 0));
      return isEscape;
    }
  },

  /**
   * A decimal number, encoded as the sign, the position of the decimal point, the significant
   * digits and a terminating zero byte. For example, 120 is 0.12 times 10^3, and is encoded as the
   * positive sign, 3 and "12". For a negative number, all bytes except the sign are inverted,
   * because a greater magnitude must sort first.
   */
  NUMBER {
    @Override
    public void write(Object value, ByteArrayOutputStream out) {
      var number = decimalOf(value).stripTrailingZeros();
      var digits = (number.unscaledValue().abs() + "\0").getBytes(UTF_8);
      var magnitude =
          ByteBuffer.allocate(Integer.BYTES + digits.length)
              .putInt(Math.subtractExact(number.precision(), number.scale()) ^ Integer.MIN_VALUE)
              .put(digits);
      out.write(number.signum() + 1);
      for (var next : magnitude.array()) {
        out.write(number.signum() < 0 ? ~next : next);
      }
    }

    @Override
    Object read(ByteBuffer in) {
      var isNegative = in.get() == 0;
      var inversion = isNegative ? -1 : 0;
      var point = in.getInt() ^ inversion ^ Integer.MIN_VALUE;
      var digits = new StringBuilder();
      for (var next = in.get() ^ inversion; next != 0; next = in.get() ^ inversion) {
        digits.append((char) next);
      }
      var number = new BigDecimal(new BigInteger(digits.toString()), digits.length() - point);
      return normalized(isNegative ? number.negate() : number);
    }
  },

  INSTANT {
    @Override
    public void write(Object value, ByteArrayOutputStream out) {
      var time = (Instant) value;
      out.writeBytes(
          ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
              .putLong(time.getEpochSecond() ^ Long.MIN_VALUE)
              .putInt(time.getNano())
              .array());
    }

    @Override
    Object read(ByteBuffer in) {
      return Instant.ofEpochSecond(in.getLong() ^ Long.MIN_VALUE, in.getInt());
    }
  };

  public static final int LAST_BYTE = 0xff;

  /**
   * The maximum number of trailing zeros that {@link #normalized} keeps in an integer, so that its
   * {@code toString} shows all digits. An integer with more trailing zeros is printed with an
   * exponent, so that a number such as 1e1000000 is not expanded to a million digits.
   */
  private static final int MAX_PRINTED_ZEROS = 40;

  /**
   * Appends the encoding of a value of this type to {@code out}.
   *
   * @throws IllegalArgumentException if a number is not finite, or a text is not valid Unicode
   */
  public abstract void write(Object value, ByteArrayOutputStream out);

  abstract Object read(ByteBuffer in);

  /**
   * Appends the encoding of a text without its terminating zero byte. The encodings of all texts
   * that start with {@code prefix} start with these bytes.
   */
  public static void writePrefix(String prefix, ByteArrayOutputStream out) {
    for (var next : utf8(prefix)) {
      out.write(next);
      if (next == 0) {
        out.write(LAST_BYTE);
      }
    }
  }

  /**
   * Returns the UTF-8 bytes of a text, and throws an {@code IllegalArgumentException} if the text
   * has an unpaired surrogate. Java encodes each unpaired surrogate as '?', so different texts
   * would otherwise have the same bytes.
   */
  static byte[] utf8(String text) {
    var bytes = text.getBytes(UTF_8);
    if (!new String(bytes, UTF_8).equals(text)) {
      throw new IllegalArgumentException(
          "A key or an indexed text is not valid Unicode: it has an unpaired surrogate.");
    }
    return bytes;
  }

  /**
   * Returns the value type for the instances of a class, or empty if such instances cannot be used
   * in keys and indexes.
   */
  public static Optional<ValueType> of(Class<?> type) {
    if (type == String.class) {
      return Optional.of(TEXT);
    } else if (type == Instant.class) {
      return Optional.of(INSTANT);
    }
    // Accept primitive number types too, because Scala's classOf[Int] is the primitive type.
    var isPrimitiveNumber =
        type.isPrimitive() && type != boolean.class && type != char.class && type != void.class;
    return Optional.of(NUMBER)
        .filter(it -> isPrimitiveNumber || Number.class.isAssignableFrom(type));
  }

  /** Returns a class for which {@link #of} returns this type. */
  public Class<?> javaType() {
    return this == TEXT ? String.class : this == NUMBER ? Number.class : Instant.class;
  }

  public boolean has(Object value) {
    return of(value.getClass()).equals(Optional.of(this));
  }

  /**
   * Returns the canonical form of a value, which is the same for all values that compare as equal.
   * A number is converted to a {@link BigDecimal}, and other values are returned unchanged.
   *
   * @throws IllegalArgumentException if the value is not a text, a finite number or an instant
   */
  public static Object normalized(Object value) {
    if (of(value.getClass()).isEmpty()) {
      throw new IllegalArgumentException(
          "A key or an index can contain strings, numbers and instants, but not "
              + value.getClass().getName()
              + ". Convert it into one of those.");
    } else if (!(value instanceof Number)) {
      return value;
    }
    var number = decimalOf(value).stripTrailingZeros();
    return number.scale() < 0 && number.scale() >= -MAX_PRINTED_ZEROS ? number.setScale(0) : number;
  }

  private static BigDecimal decimalOf(Object value) {
    if (value instanceof Long || value instanceof Integer) {
      return BigDecimal.valueOf(((Number) value).longValue());
    }
    try {
      return new BigDecimal(value.toString());
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "A key or an index takes only finite numbers, not " + value + ".");
    }
  }

  /**
   * Parses a value of this type from the text that the value's {@code toString} returns. Returns
   * empty if the text is not a valid value of this type.
   */
  Optional<Object> parse(String text) {
    try {
      return Optional.of(
          switch (this) {
            case TEXT -> text;
            case NUMBER -> normalized(new BigDecimal(text));
            case INSTANT -> Instant.parse(text);
          });
    } catch (NumberFormatException | ArithmeticException | DateTimeParseException e) {
      return Optional.empty();
    }
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
