package io.pekkoraft.internal.core.common.jackson;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes values that are deeply immutable and far below every size limit. If such a value is
 * {@linkplain LosslessTypes lossless}, it cannot be told from its deserialized copy.
 */
public final class SmallValues {
  /** The limit for the estimated size of a value. It also bounds the depth of nested records. */
  private static final int MAX_SIZE = 1024;

  private static final int SIZE_OF_SCALAR = 16;
  private static final int REJECTED = -1;

  private static final Set<Class<?>> SCALARS =
      Set.of(
          Boolean.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          Float.class,
          Double.class,
          UUID.class,
          Instant.class,
          Duration.class,
          LocalDate.class,
          LocalDateTime.class);

  /**
   * The layout of a record.
   *
   * @param size the estimated size without the content of {@code references}
   * @param references the accessors of the components whose values have to be inspected
   */
  private record Layout(int size, List<Method> references) {}

  private static final ClassValue<Layout> LAYOUTS =
      new ClassValue<>() {
        @Override
        protected Layout computeValue(Class<?> type) {
          var components = type.getRecordComponents();
          var references =
              Arrays.stream(components)
                  .filter(it -> !it.getType().isPrimitive() || it.getType() == char.class)
                  .filter(it -> !SCALARS.contains(it.getType()))
                  .map(RecordComponent::getAccessor)
                  .toList();
          references.forEach(Method::trySetAccessible);
          var size =
              Arrays.stream(components)
                  .mapToInt(it -> it.getName().length() + SIZE_OF_SCALAR)
                  .sum();
          return new Layout(SIZE_OF_SCALAR + size, references);
        }
      };

  private SmallValues() {}

  public static boolean isSmallAndImmutable(Object value) {
    try {
      return roomAfter(value, MAX_SIZE) >= 0;
    } catch (ReflectiveOperationException inaccessible) {
      return false;
    }
  }

  /** Returns what the value leaves of {@code room}, or a negative number if it does not qualify. */
  private static int roomAfter(@Nullable Object value, int room)
      throws ReflectiveOperationException {
    if (value instanceof Record) {
      var layout = LAYOUTS.get(value.getClass());
      var left = room - layout.size();
      for (var i = 0; left >= 0 && i < layout.references().size(); i++) {
        left = roomAfter(layout.references().get(i).invoke(value), left);
      }
      return left;
    } else if (value instanceof String text) {
      return text.length() > room || hasSurrogate(text) ? REJECTED : room - text.length();
    }
    return value == null || value instanceof Enum || SCALARS.contains(value.getClass())
        ? room
        : REJECTED;
  }

  /** A surrogate may lack its partner, which CBOR cannot represent. */
  private static boolean hasSurrogate(String text) {
    for (var i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        return true;
      }
    }
    return false;
  }
}
