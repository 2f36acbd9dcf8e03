package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializer;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializer;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Decides once for each class whether serialization can change its values, so that only the values
 * of such classes have to be compared with their deserialized copies. Thread-safe.
 *
 * <p>A class is lossless if it consists of records without annotations, sealed interfaces, enums,
 * lists and common scalars. Everything else counts as lossy. For example, a {@code Set} may have a
 * comparator, and a null in a field of type {@code Optional} is read as an empty {@code Optional}.
 */
public final class LosslessTypes {
  /**
   * The number of values of a lossless class that are compared nevertheless. The declarations do
   * not show a constructor that changes its arguments each time, such as one that reads the clock.
   */
  private static final int TRIALS = 16;

  private static final int ALWAYS = -1;

  /**
   * A demanding value of each scalar type. The type is lossless if the value survives, which the
   * application's modules and settings may prevent.
   */
  private static final List<Object> SCALARS =
      List.of(
          " Aä ",
          true,
          'ä',
          Byte.MIN_VALUE,
          Short.MIN_VALUE,
          Integer.MIN_VALUE,
          Long.MAX_VALUE,
          1f / 3,
          1.0 / 3,
          new byte[] {-1},
          new BigDecimal("1234567890.123456789012345678900"),
          BigInteger.TEN.pow(30),
          new UUID(1, 2),
          Instant.ofEpochSecond(1, 1),
          Duration.ofSeconds(1, 1),
          LocalDate.of(1901, 2, 3),
          LocalDateTime.of(1901, 2, 3, 14, 5, 6, 7));

  private final ObjectMapper mapper;
  private final Map<Class<?>, AtomicInteger> remainingTrials = new ConcurrentHashMap<>();

  public LosslessTypes(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  /**
   * Returns the difference that {@code comparison} finds between a value of the class and its copy.
   * Returns empty without calling it if the class is known to be lossless.
   */
  public Optional<String> difference(Class<?> type, Supplier<Optional<String>> comparison) {
    var remaining = remainingTrialsOf(type);
    if (remaining.get() == 0) {
      return Optional.empty();
    }
    var difference = comparison.get();
    if (remaining.get() > 0) {
      remaining.updateAndGet(it -> difference.isPresent() ? ALWAYS : it > 0 ? it - 1 : it);
    }
    return difference;
  }

  private AtomicInteger remainingTrialsOf(Class<?> type) {
    var known = remainingTrials.get(type);
    if (known != null) {
      return known;
    }
    var trials = isLossless(mapper.constructType(type), new HashSet<>()) ? TRIALS : ALWAYS;
    return remainingTrials.computeIfAbsent(type, _ -> new AtomicInteger(trials));
  }

  private boolean isLossless(JavaType type, Set<Class<?>> visited) {
    var raw = type.isPrimitive() ? ClassUtil.wrapperType(type.getRawClass()) : type.getRawClass();
    if (raw == List.class) {
      return isLossless(type.getContentType(), visited);
    } else if (raw == ActorRef.class) {
      return true;
    } else if (raw.getTypeParameters().length > 0) {
      return false;
    } else if (!visited.add(raw)) {
      return true;
    }
    try {
      if (raw.isRecord()) {
        return isPlain(type, BeanDeserializer.class) && hasLosslessComponents(type, visited);
      } else if (raw.isInterface() && SealedTypeNames.isSealed(raw)) {
        return isPlain(type, AbstractDeserializer.class)
            && Arrays.stream(raw.getPermittedSubclasses())
                .allMatch(it -> isLossless(mapper.constructType(it), visited));
      }
      var samples =
          raw.isEnum()
              ? List.<Object>of((Object[]) raw.getEnumConstants())
              : SCALARS.stream().filter(it -> it.getClass() == raw).toList();
      for (var sample : samples) {
        if (!Objects.deepEquals(sample, mapper.readValue(mapper.writeValueAsBytes(sample), raw))) {
          return false;
        }
      }
      return !samples.isEmpty();
    } catch (IOException | RuntimeException notSerializable) {
      return false;
    }
  }

  /** Returns true if neither an annotation nor a module changes how the type is read. */
  private boolean isPlain(JavaType type, Class<?> defaultDeserializer) throws IOException {
    var config = mapper.getDeserializationConfig();
    var info = config.introspectClassAnnotations(type).getClassInfo();
    var members = Stream.<AnnotatedMember>builder();
    info.fields().forEach(members);
    info.memberMethods().forEach(members);
    Stream.concat(info.getConstructors().stream(), info.getFactoryMethods().stream())
        .forEach(creator -> {
          members.add(creator);
          for (var i = 0; i < creator.getParameterCount(); i++) {
            members.add(creator.getParameter(i));
          }
        });
    var context =
        ((DefaultDeserializationContext) mapper.getDeserializationContext())
            .createDummyInstance(config);
    return info.getAnnotations().size() == 0
        && members
            .build()
            .map(AnnotatedMember::getAllAnnotations)
            .allMatch(it -> it == null || it.size() == 0)
        && context.findNonContextualValueDeserializer(type).getClass() == defaultDeserializer;
  }

  private boolean hasLosslessComponents(JavaType type, Set<Class<?>> visited) throws IOException {
    if (!(mapper.getSerializerProviderInstance().findValueSerializer(type)
        instanceof BeanSerializer bean)) {
      return false;
    }
    // A component must always be written, and by its accessor rather than by a getter.
    var written = new HashSet<String>();
    for (var properties = bean.properties(); properties.hasNext(); ) {
      if (properties.next() instanceof BeanPropertyWriter it && !it.willSuppressNulls()) {
        written.add(it.getMember().getName());
      }
    }
    return Arrays.stream(type.getRawClass().getRecordComponents())
        .allMatch(it ->
            written.contains(it.getName())
                && isLossless(mapper.constructType(it.getGenericType()), visited));
  }
}
