package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;
import scala.Product;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The parts of a value that a {@link ReadBackComparison} looks at. Scala's collections are seen as
 * Java's, also because Scala's own lookups take the {@code Long} 42 for the {@code Integer} 42.
 */
sealed interface ValueShape {
  Set<String> SCALAR_PACKAGES = Set.of("java.math", "java.time", "scala.math");

  /** A number, a text, a time or a constant of an enum. */
  record Scalar() implements ValueShape {}

  /** An object with a serializer of its own, whose parts are unknown. */
  record Opaque() implements ValueShape {}

  /**
   * A collection, a map or an array.
   *
   * @param family a field's type decides between the classes of one family, so they may differ
   * @param elements of a map, its entries
   */
  record Container(Family family, Collection<?> elements, boolean isOrdered) implements ValueShape {
    boolean isMap() {
      return family == Family.JAVA_MAP || family == Family.SCALA_MAP;
    }
  }

  enum Family {
    ARRAY,
    JAVA_COLLECTION,
    JAVA_MAP,
    SCALA_COLLECTION,
    SCALA_MAP
  }

  /**
   * An object with named parts, such as a record, a case class, a tuple or an option.
   *
   * @param type equal for all objects that have the same parts
   * @param mayFormCycle whether Jackson writes the object once, and refers to it by an id
   */
  record Composite(Object type, List<Part> parts, boolean mayFormCycle) implements ValueShape {}

  /**
   * @param path such as {@code .name}; empty for the content of an option
   */
  record Part(String path, @Nullable Object value) {}

  static ValueShape of(Object value, SerializerProvider serializers) {
    if (isScalar(value)) {
      return new Scalar();
    } else if (value instanceof Map<?, ?> map) {
      return new Container(Family.JAVA_MAP, map.entrySet(), isOrdered(map));
    } else if (value instanceof Collection<?> elements) {
      return new Container(Family.JAVA_COLLECTION, elements, isOrdered(elements));
    } else if (value instanceof Object[] array) {
      return new Container(Family.ARRAY, Arrays.asList(array), true);
    } else if (value instanceof scala.collection.Map<?, ?> map) {
      return new Container(Family.SCALA_MAP, entriesOf(map), isOrdered(map));
    } else if (value instanceof scala.collection.Iterable<?> elements) {
      var collection = CollectionConverters.asJavaCollection(elements);
      return new Container(Family.SCALA_COLLECTION, collection, isOrdered(elements));
    } else if (value instanceof Optional<?> optional) {
      return wrapping(Optional.class, optional.orElse(null));
    } else if (value instanceof scala.Some<?> some) {
      return wrapping(scala.Some.class, some.value());
    } else if (value instanceof Product product && isTupleOrEither(product)) {
      return ofProduct(product);
    }
    return ofProperties(value, serializers);
  }

  private static boolean isScalar(Object value) {
    return value instanceof String
        || value instanceof Enum
        || ClassUtil.primitiveType(value.getClass()) != null
        || SCALAR_PACKAGES.contains(value.getClass().getPackageName());
  }

  private static List<Map.Entry<?, ?>> entriesOf(scala.collection.Map<?, ?> map) {
    var entries = new ArrayList<Map.Entry<?, ?>>();
    for (var pairs = map.iterator(); pairs.hasNext(); ) {
      var pair = pairs.next();
      entries.add(new AbstractMap.SimpleImmutableEntry<>(pair._1(), pair._2()));
    }
    return entries;
  }

  private static ValueShape wrapping(Class<?> type, @Nullable Object content) {
    return new Composite(type, List.of(new Part("", content)), false);
  }

  private static boolean isTupleOrEither(Product product) {
    return product instanceof scala.util.Either
        || product.getClass().getName().startsWith("scala.Tuple");
  }

  /** The class is not the type, because a pair of primitives has a specialized subclass. */
  private static ValueShape ofProduct(Product product) {
    var parts = new ArrayList<Part>();
    for (var i = 0; i < product.productArity(); i++) {
      parts.add(new Part("." + product.productElementName(i), product.productElement(i)));
    }
    return new Composite(product.productPrefix(), parts, false);
  }

  private static ValueShape ofProperties(Object value, SerializerProvider serializers) {
    try {
      var serializer = serializers.findValueSerializer(value.getClass(), null);
      if (!(serializer instanceof BeanSerializerBase bean)) {
        // Jackson uses UnknownSerializer for a class without properties.
        return serializer instanceof UnknownSerializer
            ? new Composite(value.getClass(), List.of(), false)
            : new Opaque();
      }
      var parts = new ArrayList<Part>();
      for (var properties = bean.properties(); properties.hasNext(); ) {
        if (properties.next() instanceof BeanPropertyWriter property && !property.isVirtual()) {
          parts.add(new Part("." + property.getName(), property.getMember().getValue(value)));
        }
      }
      return new Composite(value.getClass(), parts, bean.usesObjectId());
    } catch (JsonMappingException e) {
      return new Opaque(); // The value was written by a serializer that its property names.
    }
  }

  private static boolean isOrdered(Object container) {
    return IterationOrder.isSpecified(container);
  }

  static boolean isSorted(Object container) {
    return container instanceof SortedSet
        || container instanceof SortedMap
        || container instanceof scala.collection.SortedOps;
  }

  /** Whether a sorted collection has another order than the natural one of its elements. */
  static boolean hasComparator(Object container) {
    Object comparator = null;
    if (container instanceof SortedMap<?, ?> map) {
      comparator = map.comparator();
    } else if (container instanceof SortedSet<?> set) {
      comparator = set.comparator();
    } else if (container instanceof PriorityQueue<?> queue) {
      comparator = queue.comparator();
    } else if (container instanceof scala.collection.SortedOps<?, ?> sorted) {
      // Scala's natural orders are the objects in Ordering, such as Ordering.Long.
      var name = sorted.ordering().getClass().getName();
      return !(name.startsWith("scala.math.Ordering$") && name.endsWith("$"));
    }
    return comparator != null && !comparator.equals(Comparator.naturalOrder());
  }

  /** Whether a map of Scala answers for absent keys. */
  static boolean hasDefault(Object container) {
    return container instanceof scala.collection.immutable.Map.WithDefault
        || container instanceof scala.collection.mutable.Map.WithDefault;
  }
}
