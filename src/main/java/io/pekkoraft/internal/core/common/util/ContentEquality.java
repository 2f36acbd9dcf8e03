package io.pekkoraft.internal.core.common.util;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Compares an application's commands and results with their deserialized copies, for the test kit.
 * {@code equals} alone is too strict: it compares a record's {@code byte[]} by identity, and many
 * classes do not override it. Two values are therefore also equal if all their parts are.
 */
public final class ContentEquality {
  /** The fields of a class, or empty if they are not the application's or cannot be read. */
  private static final ClassValue<Optional<List<Field>>> FIELDS =
      new ClassValue<>() {
        @Override
        protected Optional<List<Field>> computeValue(Class<?> type) {
          List<Field> fields =
              Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
                  .flatMap(owner -> Stream.of(owner.getDeclaredFields()))
                  .filter(it -> (it.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
                  .toList();
          boolean isOpaque =
              Stream.of("java.", "org.apache.pekko.").anyMatch(type.getName()::startsWith)
                  || !fields.stream().allMatch(Field::trySetAccessible);
          return isOpaque ? Optional.empty() : Optional.of(fields);
        }
      };

  /** The string and primitive components of a record whose {@code equals} compares them all. */
  private static final ClassValue<List<Field>> HASHED_FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          // The equals method that the compiler generates for a record is final.
          boolean comparesAll =
              type.isRecord()
                  && Stream.of(type.getDeclaredMethods())
                      .filter(method -> method.getName().equals("equals"))
                      .allMatch(method -> Modifier.isFinal(method.getModifiers()));
          return FIELDS.get(type).filter(_ -> comparesAll).orElse(List.of()).stream()
              .filter(field -> field.getType().isPrimitive() || field.getType() == String.class)
              .toList();
        }
      };

  /** The pairs of objects that are being compared, so that a cycle ends. */
  private final IdentityHashMap<Object, Object> open = new IdentityHashMap<>(2);

  private ContentEquality() {}

  /** Wraps a value, so that hash maps and hash sets compare it by its content. */
  public record Key(Object value) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Key key && areEqual(value, key.value);
    }

    @Override
    public int hashCode() {
      int hash = 0;
      for (Field field : HASHED_FIELDS.get(value.getClass())) {
        hash = 31 * hash + Objects.hashCode(valueOf(field, value));
      }
      return hash;
    }
  }

  public static boolean areEqual(@Nullable Object one, @Nullable Object other) {
    return new ContentEquality().same(one, other);
  }

  private boolean same(@Nullable Object one, @Nullable Object other) {
    if (one == null || other == null || one.equals(other)) {
      return one == null ? other == null : other != null;
    }
    Object copy = asJava(other);
    return switch (asJava(one)) {
      case Optional<?> optional ->
          copy instanceof Optional<?> that && same(optional.orElse(null), that.orElse(null));
      case Map<?, ?> map -> copy instanceof Map<?, ?> that && sameEntries(map, that);
      case Map.Entry<?, ?> entry ->
          copy instanceof Map.Entry<?, ?> that
              && same(entry.getKey(), that.getKey())
              && same(entry.getValue(), that.getValue());
      case Collection<?> elements ->
          copy instanceof Collection<?> that
              && elements.size() == that.size()
              && ((elements instanceof Set || that instanceof Set)
                  ? sameInAnyOrder(elements, that)
                  : sameInOrder(elements, that));
      default ->
          one.getClass() == other.getClass()
              && (one.getClass().isArray()
                  ? Objects.deepEquals(one, other)
                  : sameFields(one, other));
    };
  }

  private static Object asJava(Object value) {
    return switch (value) {
      case Object[] array -> Arrays.asList(array);
      case scala.collection.Map<?, ?> map -> CollectionConverters.asJava(map);
      case scala.collection.Set<?> set -> CollectionConverters.asJava(set);
      case scala.collection.Iterable<?> elements -> CollectionConverters.asJavaCollection(elements);
      default -> value;
    };
  }

  private boolean sameEntries(Map<?, ?> one, Map<?, ?> other) {
    if (one.size() != other.size()) {
      return false;
    }
    // Keys of these types have a usable equals method, which avoids a search.
    return Stream.concat(one.keySet().stream(), other.keySet().stream())
            .allMatch(key -> key != null && ScalarHash.isImmutableScalar(key.getClass()))
        ? one.entrySet().stream()
            .allMatch(
                it -> other.containsKey(it.getKey()) && same(it.getValue(), other.get(it.getKey())))
        : sameInAnyOrder(one.entrySet(), other.entrySet());
  }

  private boolean sameInOrder(Collection<?> one, Collection<?> other) {
    Iterator<?> copies = other.iterator();
    for (Object element : one) {
      if (!same(element, copies.next())) {
        return false;
      }
    }
    return true;
  }

  private boolean sameInAnyOrder(Collection<?> one, Collection<?> other) {
    List<?> unmatched = new ArrayList<>(other);
    for (Object element : one) {
      int index = 0;
      while (index < unmatched.size() && !same(element, unmatched.get(index))) {
        index++;
      }
      if (index == unmatched.size()) {
        return false;
      }
      unmatched.remove(index);
    }
    return true;
  }

  @SuppressWarnings("ReferenceEquality") // A cycle returns to the same objects.
  private boolean sameFields(Object one, Object other) {
    Optional<List<Field>> fields = FIELDS.get(one.getClass());
    if (fields.isEmpty() || open.containsKey(one)) {
      return open.get(one) == other;
    }
    open.put(one, other);
    boolean isSame =
        fields.get().stream().allMatch(field -> same(valueOf(field, one), valueOf(field, other)));
    open.remove(one);
    return isSame;
  }

  private static @Nullable Object valueOf(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
