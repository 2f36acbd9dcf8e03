package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import scala.Product;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Describes the structure of a value for {@link ReadBackComparison}, which compares a value with
 * its deserialized copy part by part. Each value is classified as a scalar, a container of
 * elements, a composite of named parts, or an opaque object.
 *
 * <p>Scala collections are presented as Java collections. One reason is that lookups in Scala
 * collections treat the {@code Long} 42 as equal to the {@code Integer} 42, which would hide a
 * change of type.
 */
sealed interface ValueShape {
  Set<String> SCALAR_PACKAGES = Set.of("java.math", "java.time", "scala.math");

  /**
   * A value without parts: a boxed primitive, a string, an enum constant, or a number or time from
   * one of the {@link #SCALAR_PACKAGES}.
   */
  record Scalar() implements ValueShape {}

  /**
   * An object that Jackson does not write property by property, for example because it has a custom
   * serializer. Its parts are therefore unknown.
   */
  record Opaque() implements ValueShape {}

  /**
   * A collection, a map or an array of objects.
   *
   * @param family the general kind of container. A value and its copy must be in the same family,
   *     but may have different classes, because the declared type of the field determines which
   *     class is created on deserialization
   * @param elements the elements of the container, or the entries if it is a map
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
   * @param type an identifier of the object's type. Objects with equal identifiers have the same
   *     list of parts
   * @param mayFormCycle whether Jackson writes the object only once and then refers to it by an id,
   *     which allows the object to be part of a cycle
   */
  record Composite(Object type, List<Part> parts, boolean mayFormCycle) implements ValueShape {}

  /**
   * One property of a {@link Composite}, with its value.
   *
   * @param path the text that the property adds to the path in an error message, such as {@code
   *     .name}. It is empty for the content of an option
   */
  record Part(String path, @Nullable Object value) {}

  static ValueShape of(Object value, SerializerProvider serializers) {
    if (isScalar(value)) {
      return new Scalar();
    }
    return switch (value) {
      case Map<?, ?> map -> new Container(Family.JAVA_MAP, map.entrySet(), isOrdered(map));
      case Collection<?> elements ->
          new Container(Family.JAVA_COLLECTION, elements, isOrdered(elements));
      case Object[] array -> new Container(Family.ARRAY, Arrays.asList(array), true);
      case scala.collection.Map<?, ?> map ->
          new Container(Family.SCALA_MAP, entriesOf(map), isOrdered(map));
      case scala.collection.Iterable<?> elements -> {
        var collection = CollectionConverters.asJavaCollection(elements);
        yield new Container(Family.SCALA_COLLECTION, collection, isOrdered(elements));
      }
      case Optional<?> optional -> wrapping(Optional.class, optional.orElse(null));
      case scala.Some<?> some -> wrapping(scala.Some.class, some.value());
      case Product product when isTupleOrEither(product) -> ofProduct(product);
      default -> ofProperties(value, serializers);
    };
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

  /**
   * Returns the shape of a Scala tuple or {@code Either}. The type is identified by the product
   * prefix rather than by the class, because Scala uses a specialized subclass for a pair of
   * primitives.
   */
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
          parts.add(new Part("." + property.getName(), valueOf(property, value)));
        }
      }
      return new Composite(value.getClass(), parts, bean.usesObjectId());
    } catch (JsonMappingException e) {
      // Jackson cannot create a serializer for this class. It can still have written the value,
      // with a custom serializer that is set on the property that holds the value.
      return new Opaque();
    }
  }

  /**
   * Returns the value of a property. If Jackson writes {@code getName()} in place of a record's
   * component {@code name}, the result is the component, because the getter may hide a change.
   */
  private static @Nullable Object valueOf(BeanPropertyWriter property, Object owner) {
    var member = property.getMember();
    if (owner instanceof Record && !member.getName().equals(property.getName())) {
      for (var field : owner.getClass().getDeclaredFields()) {
        if (isContent(field)
            && field.getName().equals(property.getName())
            && member.getName().equalsIgnoreCase("get" + field.getName())) {
          return read(field, owner);
        }
      }
    }
    return member.getValue(owner);
  }

  static Composite ofComponents(Object record) {
    return ofFields(record, Arrays.stream(record.getClass().getDeclaredFields()));
  }

  /**
   * Returns the fields that the class of a collection adds to a concrete collection class of the
   * JDK, such as {@code ArrayList}. Returns null if there are no such fields.
   */
  static @Nullable Composite ofAddedFields(Object collection) {
    var fields = new ArrayList<Field>();
    Class<?> type = collection.getClass();
    for (; !type.getName().startsWith("java."); type = type.getSuperclass()) {
      if (type.getName().startsWith("scala.") || type.getName().startsWith("org.pcollections.")) {
        return null;
      }
      fields.addAll(List.of(type.getDeclaredFields()));
    }
    var extendsCollection = type != Object.class && !Modifier.isAbstract(type.getModifiers());
    return extendsCollection && fields.stream().anyMatch(ValueShape::isContent)
        ? ofFields(collection, fields.stream())
        : null;
  }

  private static Composite ofFields(Object owner, Stream<Field> fields) {
    var parts =
        fields
            .filter(ValueShape::isContent)
            .map(it -> new Part("." + it.getName(), read(it, owner)));
    return new Composite(owner.getClass(), parts.toList(), false);
  }

  private static boolean isContent(Field field) {
    return !field.isSynthetic()
        && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
        && !field.isAnnotationPresent(JsonIgnore.class);
  }

  /** Returns the value of a field, or null if the field's module does not allow the access. */
  private static @Nullable Object read(Field field, Object owner) {
    try {
      return field.trySetAccessible() ? field.get(owner) : null;
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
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

  /**
   * Returns true if the container is a sorted collection or a {@code java.util.PriorityQueue} that
   * appears to use a custom comparator instead of the natural order of its elements.
   */
  static boolean hasComparator(Object container) {
    return switch (container) {
      case SortedMap<?, ?> map -> isCustomOrder(map.comparator());
      case SortedSet<?> set -> isCustomOrder(set.comparator());
      case PriorityQueue<?> queue -> isCustomOrder(queue.comparator());
      case scala.collection.SortedOps<?, ?> sorted -> {
        // Scala's natural orders are the objects in Ordering, such as Ordering.Long.
        var name = sorted.ordering().getClass().getName();
        yield !(name.startsWith("scala.math.Ordering$") && name.endsWith("$"));
      }
      case null, default -> false;
    };
  }

  private static boolean isCustomOrder(@Nullable Comparator<?> comparator) {
    return comparator != null && !comparator.equals(Comparator.naturalOrder());
  }

  /**
   * Returns true if the container is the wrapper that a Scala map returns from {@code withDefault}
   * or {@code withDefaultValue}, which supplies a default value for missing keys.
   */
  static boolean hasDefault(Object container) {
    return container instanceof scala.collection.immutable.Map.WithDefault
        || container instanceof scala.collection.mutable.Map.WithDefault;
  }
}
