package io.pekkoraft.internal.projection.view;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import io.pekkoraft.projection.View;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Computes a hash of the fields of the row classes of a view (a read model in the event store). The
 * hash is used to detect a release of the application that has changed these fields without raising
 * the view's version number. During a rolling deployment, for example, an older release could
 * otherwise rewrite a row and silently drop a field that it does not have.
 *
 * <p>The hash covers the names and types of the fields. It normally also covers, recursively, the
 * application's classes that appear in those types, and the subclasses that a sealed type permits
 * or {@link JsonSubTypes} lists. It does not cover the order of the fields or the names of the
 * application's classes, because changing those loses no data.
 *
 * <p>The event store persists the hash, so the algorithm must not change. If it did, every existing
 * view would need a new version number.
 */
final class RowShape {
  /**
   * The package prefixes of library classes, which contribute only their class names to the hash.
   * The private fields of such a class can change with a library upgrade, and are not what a
   * serializer writes.
   */
  private static final List<String> LIBRARIES =
      List.of("java.", "scala.", "kotlin.", "org.apache.pekko.", "com.fasterxml.", "com.google.");

  /**
   * The classes whose descriptions are currently being built. This set prevents endless recursion
   * if a class directly or indirectly contains itself.
   */
  private final Set<Class<?>> enclosing = new HashSet<>();

  private RowShape() {}

  static String of(View<?> view) {
    return hashOf(
        view.tables().stream()
            .map(table -> table.name() + ":" + of(table.rowType()))
            .sorted()
            .collect(Collectors.joining(",")));
  }

  static String of(Class<?> rowType) {
    return hashOf(new RowShape().describe(rowType));
  }

  private static String hashOf(String description) {
    return UUID.nameUUIDFromBytes(description.getBytes(StandardCharsets.UTF_8)).toString();
  }

  private String describe(Type type) {
    if (type instanceof ParameterizedType generic) {
      return describe(generic.getRawType()) + describeAll(generic.getActualTypeArguments());
    } else if (type instanceof WildcardType wildcard) {
      return describeAll(wildcard.getUpperBounds());
    } else if (type instanceof GenericArrayType array) {
      return describe(array.getGenericComponentType()) + "[]";
    }
    return type instanceof Class<?> plain ? describeClass(plain) : "variable";
  }

  private String describeAll(Type[] types) {
    return Arrays.stream(types).map(this::describe).collect(Collectors.joining(",", "<", ">"));
  }

  /**
   * Returns the description of a class that goes into the hash. The constants of an enum are
   * omitted, because a release that reads an unknown constant fails instead of silently dropping
   * data.
   */
  private String describeClass(Class<?> type) {
    if (type.isArray()) {
      return describe(type.getComponentType()) + "[]";
    } else if (type.isPrimitive() || isOfLibrary(type)) {
      return type.getName();
    } else if (type.isEnum()) {
      return "enum";
    } else if (!enclosing.add(type)) {
      return "recursion";
    }
    var fields = fieldsOf(type).map(it -> it.getName() + ":" + describe(it.getGenericType()));
    var description =
        Stream.concat(fields, subclassesOf(type).map(this::describe))
            .sorted()
            .collect(Collectors.joining(",", "{", "}"));
    enclosing.remove(type);
    return description;
  }

  private static boolean isOfLibrary(Class<?> type) {
    return LIBRARIES.stream().anyMatch(type.getName()::startsWith);
  }

  /**
   * Returns the non-static, non-transient fields of a class, including the fields inherited from
   * application classes. Fields with a dollar sign in their name are omitted, because compilers and
   * Java agents use such names for the fields that they generate.
   */
  private static Stream<Field> fieldsOf(Class<?> type) {
    return Stream.<Class<?>>iterate(
            type, it -> it != null && !isOfLibrary(it), Class::getSuperclass)
        .flatMap(it -> Arrays.stream(it.getDeclaredFields()))
        .filter(it -> (it.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
        .filter(it -> !it.getName().contains("$"));
  }

  private static Stream<Class<?>> subclassesOf(Class<?> type) {
    var permitted = Stream.ofNullable(type.getPermittedSubclasses()).flatMap(Arrays::stream);
    var annotated =
        Stream.ofNullable(type.getDeclaredAnnotation(JsonSubTypes.class))
            .flatMap(it -> Arrays.stream(it.value()))
            .<Class<?>>map(JsonSubTypes.Type::value);
    return Stream.concat(permitted, annotated).distinct();
  }
}
