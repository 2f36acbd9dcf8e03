package io.pekkoraft.internal.common.digest;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.util.ClassUtil;
import io.pekkoraft.internal.common.pekko.JacksonSerializers;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import org.apache.pekko.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * Compares a value with the copy that Jackson has read back from its serialized form.
 *
 * <p>{@code equals} does not suit: many classes lack it, and it ignores the order of sets and maps.
 * This comparison follows the properties that Jackson writes. It reports only certain differences,
 * and passes over objects with a serializer of their own. A report names classes and properties,
 * but no values, because it is logged.
 */
public final class ReadBackComparison {
  private static final Set<String> SCALAR_PACKAGES = Set.of("java.math", "java.time");

  private final SerializerProvider serializers;

  private ReadBackComparison(SerializerProvider serializers) {
    this.serializers = serializers;
  }

  /**
   * Describes the first difference, such as {@code Bill.lines[] changes from Discounted to Line}.
   *
   * @param serializer the serializer of {@code written}
   * @return empty if no difference was found, or if the serializer does not use Jackson
   */
  public static Optional<String> difference(
      Serializer serializer, Object written, @Nullable Object read) {
    var jackson = JacksonSerializers.mapperOf(serializer);
    if (jackson.isEmpty()) {
      return Optional.empty();
    }
    var comparison = new ReadBackComparison(jackson.get().getSerializerProviderInstance());
    return at(typeOf(written), comparison.compare(written, read));
  }

  private Optional<String> compare(@Nullable Object written, @Nullable Object read) {
    if (written == null || read == null) {
      return written == read ? Optional.empty() : otherType(written, read);
    }
    if (isScalar(written)) {
      if (written.equals(read)) {
        return Optional.empty();
      }
      return written.getClass() == read.getClass()
          ? Optional.of(" changes to another " + typeOf(read))
          : otherType(written, read);
    }
    if (hasComparator(written) && !hasComparator(read)) {
      return Optional.of(" loses its comparator");
    }
    if (written instanceof Map<?, ?> map) {
      return read instanceof Map<?, ?> copy ? compareMaps(map, copy) : otherType(written, read);
    }
    if (written instanceof Collection<?> elements) {
      return read instanceof Collection<?> copy
          ? compareElements(elements, copy, isOrdered(elements))
          : otherType(written, read);
    }
    if (written instanceof Object[] array) {
      return read instanceof Object[] copy
          ? compare(Arrays.asList(array), Arrays.asList(copy))
          : otherType(written, read);
    }
    if (written instanceof Optional<?> optional) {
      return read instanceof Optional<?> copy
          ? compare(optional.orElse(null), copy.orElse(null))
          : otherType(written, read);
    }
    return compareProperties(written, read);
  }

  private Optional<String> compareMaps(Map<?, ?> written, Map<?, ?> read) {
    var difference =
        at(".keySet()", compareElements(written.keySet(), read.keySet(), isOrdered(written)));
    for (var entries = written.entrySet().iterator(); difference.isEmpty() && entries.hasNext(); ) {
      var entry = entries.next();
      if (read.containsKey(entry.getKey())) {
        difference = at("[]", compare(entry.getValue(), read.get(entry.getKey())));
      }
    }
    return difference;
  }

  private Optional<String> compareElements(
      Collection<?> written, Collection<?> read, boolean isOrdered) {
    if (written.size() != read.size()) {
      return Optional.of(" changes its size from " + written.size() + " to " + read.size());
    }
    return isOrdered ? compareInOrder(written, read) : compareInAnyOrder(written, read);
  }

  private Optional<String> compareInOrder(Collection<?> written, Collection<?> read) {
    var copies = read.iterator();
    for (var element : written) {
      var copy = copies.next();
      var difference = compare(element, copy);
      if (difference.isPresent()) {
        var hasMoved =
            element != null && !element.equals(copy) && read.stream().anyMatch(element::equals);
        return hasMoved ? Optional.of(" changes its order") : at("[]", difference);
      }
    }
    return Optional.empty();
  }

  private Optional<String> compareInAnyOrder(Collection<?> written, Collection<?> read) {
    var copies = new LinkedHashMap<Object, Object>();
    read.forEach(copy -> copies.put(copy, copy));
    for (var element : written) {
      if (copies.containsKey(element)) {
        var difference = compare(element, copies.get(element));
        if (difference.isPresent()) {
          return at("[]", difference);
        }
      } else if (element == null || isScalar(element)) { // Other elements may just lack equals.
        return Optional.of(" loses an element of the type " + typeOf(element));
      }
    }
    return Optional.empty();
  }

  private Optional<String> compareProperties(Object written, Object read) {
    // Objects with ids may form cycles.
    if (!(serializerOf(written) instanceof BeanSerializerBase bean) || bean.usesObjectId()) {
      return Optional.empty();
    }
    if (written.getClass() != read.getClass()) {
      return otherType(written, read);
    }
    for (var properties = bean.properties(); properties.hasNext(); ) {
      if (properties.next() instanceof BeanPropertyWriter property && !property.isVirtual()) {
        var member = property.getMember();
        var difference = compare(member.getValue(written), member.getValue(read));
        if (difference.isPresent()) {
          return at("." + property.getName(), difference);
        }
      }
    }
    return Optional.empty();
  }

  private @Nullable Object serializerOf(Object value) {
    try {
      return serializers.findValueSerializer(value.getClass(), null);
    } catch (JsonMappingException e) {
      return null; // The value was written by a serializer that its property names.
    }
  }

  private static boolean isScalar(Object value) {
    return value instanceof String
        || value instanceof Enum
        || ClassUtil.primitiveType(value.getClass()) != null
        || SCALAR_PACKAGES.contains(value.getClass().getPackageName());
  }

  private static boolean isOrdered(Object container) {
    return container instanceof List
        || container instanceof Deque
        || container instanceof LinkedHashSet
        || container instanceof SortedSet
        || container instanceof LinkedHashMap
        || container instanceof SortedMap;
  }

  private static boolean hasComparator(Object container) {
    Object comparator = null;
    if (container instanceof SortedMap<?, ?> map) {
      comparator = map.comparator();
    } else if (container instanceof SortedSet<?> set) {
      comparator = set.comparator();
    } else if (container instanceof PriorityQueue<?> queue) {
      comparator = queue.comparator();
    }
    return comparator != null && !comparator.equals(Comparator.naturalOrder());
  }

  private static Optional<String> otherType(@Nullable Object written, @Nullable Object read) {
    return Optional.of(" changes from " + typeOf(written) + " to " + typeOf(read));
  }

  private static String typeOf(@Nullable Object value) {
    return value == null ? "null" : value.getClass().getSimpleName();
  }

  private static Optional<String> at(String path, Optional<String> difference) {
    return difference.map(rest -> path + rest);
  }
}
