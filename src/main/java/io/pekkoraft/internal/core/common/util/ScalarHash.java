package io.pekkoraft.internal.core.common.util;

import java.io.File;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.BitSet;
import java.util.Calendar;
import java.util.Currency;
import java.util.Date;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * 64-bit hashes of values without parts, which are the same in every JVM. A hash ignores what
 * serialization may change: the class of a number, the scale of a decimal, and the zone of a time.
 * Logs store digests that are built from these hashes, so the results must never change.
 */
public final class ScalarHash {
  /** The hash of null, false, zero, and anything empty. */
  public static final long EMPTY = 0;

  public static final long FNV_OFFSET_BASIS = 0xCBF29CE484222325L;
  public static final long FNV_PRIME = 0x100000001B3L;

  private static final Set<Class<?>> IMMUTABLE =
      Set.of(
          String.class,
          Boolean.class,
          Character.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          Float.class,
          Double.class,
          BigInteger.class,
          BigDecimal.class,
          scala.math.BigInt.class,
          scala.math.BigDecimal.class,
          UUID.class,
          URI.class,
          File.class,
          Locale.class,
          Currency.class,
          Pattern.class,
          OptionalInt.class,
          OptionalLong.class,
          OptionalDouble.class);

  private static final ClassValue<Boolean> IS_SCALAR =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return isImmutableScalar(type)
              || (type.getName().startsWith("java.")
                  && Stream.of(
                          Number.class,
                          CharSequence.class,
                          Date.class,
                          Calendar.class,
                          BitSet.class,
                          AtomicBoolean.class)
                      .anyMatch(base -> base.isAssignableFrom(type)));
        }
      };

  private ScalarHash() {}

  /** Returns true if {@link #of} accepts the instances of {@code type}. */
  public static boolean isScalar(Class<?> type) {
    return IS_SCALAR.get(type);
  }

  public static boolean isImmutableScalar(Class<?> type) {
    return type.isPrimitive()
        || IMMUTABLE.contains(type)
        || Enum.class.isAssignableFrom(type)
        || (type.getPackageName().equals("java.time") && !type.getName().contains("Clock"));
  }

  public static long of(Object scalar) {
    return switch (scalar) {
      case String text -> ofText(text);
      case Long number -> mix(number);
      case Integer number -> mix(number);
      case Boolean flag -> mix(flag ? 1 : 0);
      case Enum<?> constant -> ofText(constant.name());
      case BigDecimal number -> ofDecimal(number);
      case BigInteger number -> ofDecimal(new BigDecimal(number));
      case scala.math.BigDecimal number -> ofDecimal(number.bigDecimal());
      case scala.math.BigInt number -> of(number.bigInteger());
      case Number number -> ofDouble(number.doubleValue());
      case Instant time -> mix(mix(time.getEpochSecond()) + time.getNano());
      case Duration time -> mix(mix(time.getSeconds()) + time.getNano());
      case ZonedDateTime time -> of(time.toInstant());
      case OffsetDateTime time -> of(time.toInstant());
      case OffsetTime time -> ofText(time.withOffsetSameInstant(ZoneOffset.UTC).toString());
      case Date time -> ofDate(time);
      case Calendar time -> mix(time.getTimeInMillis());
      case OptionalInt number -> mix(number.orElse(0));
      case OptionalLong number -> mix(number.orElse(0));
      case OptionalDouble number -> ofDouble(number.orElse(0));
      case Character character when character == 0 -> EMPTY;
      case File file -> ofText(file.getName()); // Jackson stores the absolute path.
      default -> ofText(scalar.toString());
    };
  }

  @SuppressWarnings("JavaUtilDate") // The application has chosen the type.
  private static long ofDate(Date time) {
    return mix(time.getTime());
  }

  private static long ofDecimal(BigDecimal number) {
    double rounded = number.doubleValue();
    return Math.abs(rounded) >= 0x1p53 && Math.abs(rounded) <= 0x1p63
        ? mix(number.longValue())
        : ofDouble(rounded);
  }

  private static long ofDouble(double number) {
    long whole = (long) number;
    return mix((double) whole == number ? whole : Double.doubleToLongBits(number));
  }

  public static long ofText(String text) {
    long hash = FNV_OFFSET_BASIS;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * FNV_PRIME;
    }
    return text.isEmpty() ? EMPTY : mix(hash);
  }

  public static long ofBytes(byte[] bytes) {
    long hash = FNV_OFFSET_BASIS;
    for (byte next : bytes) {
      hash = (hash ^ next) * FNV_PRIME;
    }
    return bytes.length == 0 ? EMPTY : mix(hash);
  }

  /** The finalizer of SplitMix64: a bijection that maps 0 to {@link #EMPTY}. */
  private static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }

  /** Combines two hashes. The result depends on their order. */
  public static long combine(long first, long second) {
    return mix(mix(first + 0x9E3779B97F4A7C15L) + second);
  }
}
