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
 * A hash of the fields that a row can have, to notice a release that has changed them and kept the
 * view's version. It covers their names and types, also in nested classes and known subclasses. The
 * order of the fields and the names of the application's classes do not count, because changing
 * them loses no data.
 *
 * <p>The store keeps the hash. If this class computed another one, each view would need a new
 * version.
 */
final class RowShape {
  /** Their private fields change with an upgrade, and are not what a serializer writes. */
  private static final List<String> LIBRARIES =
      List.of("java.", "scala.", "kotlin.", "org.apache.pekko.", "com.fasterxml.", "com.google.");

  /** The classes that are being described, so that one may contain itself. */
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

  /** A release fails at an enum constant that it does not know, and so drops nothing. */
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

  /** A name with a dollar sign comes from a compiler or an agent. */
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
