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
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Decides once for each class whether serialization can change its values, so that only the values
 * of such classes have to be compared with their deserialized copies. Thread-safe.
 *
 * <p>A class is lossless if it consists of records without annotations that {@linkplain RecordCode
 * keep their components}, sealed interfaces, enums, lists, maps and common scalars. Everything else
 * counts as lossy. For example, a null in a field of type {@code Optional} is read as an empty
 * {@code Optional}.
 *
 * <p>The declaration of a list or a map does not rule out a comparator or a subclass with fields,
 * so the classes of these collections are checked in each value.
 */
public final class LosslessTypes {
  private static final Set<Class<?>> KEYS =
      Set.of(String.class, Integer.class, Long.class, UUID.class);

  private static final Set<Class<?>> PLAIN_MAPS =
      Set.of(
          HashMap.class,
          LinkedHashMap.class,
          Map.of().getClass(),
          Map.of(1, 1).getClass(),
          Collections.emptyMap().getClass());

  /** The accessors of the components of a record that may contain a collection. */
  private static final ClassValue<List<Method>> NESTED =
      new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
          var accessors =
              Arrays.stream(type.getRecordComponents())
                  .filter(it -> mayContainCollection(it.getType()))
                  .map(RecordComponent::getAccessor)
                  .toList();
          accessors.forEach(Method::trySetAccessible);
          return accessors;
        }
      };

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
  private final Map<Class<?>, Boolean> classes = new ConcurrentHashMap<>();
  private final Map<JavaType, Boolean> declaredTypes = new ConcurrentHashMap<>();

  public LosslessTypes(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  /** Returns true if the deserialized copy of the value is certain to be equal to it. */
  public boolean isKept(Object value) {
    var isLossless = classes.get(value.getClass());
    if (isLossless == null) {
      isLossless = isLossless(mapper.constructType(value.getClass()), new HashSet<>());
      classes.put(value.getClass(), isLossless);
    }
    return isLossless && isPlainValue(value);
  }

  /** Like {@link #isKept(Object)}, but for a value that is serialized as its declared type. */
  public boolean isKept(Object value, JavaType declared) {
    if (value instanceof Optional<?> optional && declared.isReferenceType()) {
      return optional.isEmpty()
          || (!(optional.get() instanceof Optional)
              && isKept(optional.get(), declared.getReferencedType()));
    }
    return declaredTypes.computeIfAbsent(declared, it -> isLossless(it, new HashSet<>()))
        && isPlainValue(value);
  }

  private static boolean isPlainValue(Object value) {
    try {
      return hasPlainCollections(value);
    } catch (ReflectiveOperationException inaccessible) {
      return false;
    }
  }

  private static boolean hasPlainCollections(@Nullable Object value)
      throws ReflectiveOperationException {
    if (value instanceof Record) {
      for (var accessor : NESTED.get(value.getClass())) {
        if (!hasPlainCollections(accessor.invoke(value))) {
          return false;
        }
      }
    } else if (value instanceof List<?> list) {
      return list.getClass().getClassLoader() == null && havePlainCollections(list);
    } else if (value instanceof Map<?, ?> map) {
      return PLAIN_MAPS.contains(map.getClass()) && havePlainCollections(map.values());
    }
    return true;
  }

  private static boolean havePlainCollections(Collection<?> values)
      throws ReflectiveOperationException {
    for (var value : values) {
      if (!hasPlainCollections(value)) {
        return false;
      }
    }
    return true;
  }

  private static boolean mayContainCollection(Class<?> type) {
    return type.isRecord() || (type.isInterface() && type != ActorRef.class);
  }

  private boolean isLossless(JavaType type, Set<Class<?>> visited) {
    var raw = type.isPrimitive() ? ClassUtil.wrapperType(type.getRawClass()) : type.getRawClass();
    if (raw == List.class) {
      return isLossless(type.getContentType(), visited);
    } else if (raw == Map.class) {
      return keepsEntries(type) && isLossless(type.getContentType(), visited);
    } else if (raw == ActorRef.class) {
      return true;
    } else if (raw.getTypeParameters().length > 0) {
      return false;
    } else if (!visited.add(raw)) {
      return true;
    }
    try {
      if (raw.isRecord()) {
        return isPlain(type, BeanDeserializer.class)
            && RecordCode.keepsComponents(
                raw, it -> it.getType().isArray() || mayContainCollection(it.getType()))
            && hasLosslessComponents(type, visited);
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

  /** Returns true if a map keeps its keys, their order, and null values. */
  private boolean keepsEntries(JavaType type) {
    var keyType = type.getKeyType().getRawClass();
    if (!KEYS.contains(keyType)) {
      return false;
    }
    var sample = new LinkedHashMap<Object, @Nullable Object>();
    // The keys of each type are in descending order, to detect a mapper that sorts them.
    Stream.of(Stream.of("b", Integer.MAX_VALUE, new UUID(2, 1)), SCALARS.stream(), Stream.of(-1L))
        .flatMap(keys -> keys)
        .filter(keyType::isInstance)
        .forEach(key -> sample.put(key, null));
    try {
      Map<?, ?> copy = mapper.readValue(mapper.writerFor(type).writeValueAsBytes(sample), type);
      return List.copyOf(sample.entrySet()).equals(List.copyOf(copy.entrySet()));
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
