package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.type.ResolvedRecursiveType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import io.pekkoraft.internal.core.common.util.ScalarHash;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The application's classes that the declarations of a state's type mention, directly or
 * indirectly. All peers that run the same release have the same schema, whatever their states
 * currently hold. Thread-safe.
 */
final class StateSchema {
  /** The schemas of each mapper. A schema must not refer to its mapper, which would then leak. */
  private static final Map<@Nullable ObjectMapper, Map<JavaType, StateSchema>> CACHE =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final Map<Class<?>, ClassLayout> declared = new LinkedHashMap<>();

  /** The classes that were found only at run time, for example in a field of type Object. */
  private final Map<Class<?>, ClassLayout> undeclared =
      Collections.synchronizedMap(new LinkedHashMap<>());

  private final long shape;
  private boolean isImmutable = true;
  private boolean mayHideLists;
  private boolean isOpen;

  private StateSchema(JavaType root, @Nullable ObjectMapper mapper) {
    add(root, mapper);
    // The states of one machine may have different classes, such as Open and Closed.
    supertypesOf(root.getRawClass())
        .filter(type -> subtypesOf(type).findAny().isPresent())
        .forEach(type -> addClass(type, mapper));
    long ofClasses = declared.values().stream().mapToLong(ClassLayout::shape).sum();
    this.shape =
        declared.containsKey(root.getRawClass()) && !root.hasGenericTypes()
            ? ofClasses
            : ofClasses + ScalarHash.ofText(root.toCanonical());
  }

  /**
   * Returns the schema of a type.
   *
   * @param mapper the mapper that writes the state, or null if the application's own format does
   */
  static StateSchema of(JavaType root, @Nullable ObjectMapper mapper) {
    return CACHE
        .computeIfAbsent(mapper, _ -> Collections.synchronizedMap(new LinkedHashMap<>()))
        .computeIfAbsent(root, _ -> new StateSchema(root, mapper));
  }

  static StateSchema ofClass(Class<?> root, @Nullable ObjectMapper mapper) {
    TypeFactory types = mapper == null ? TypeFactory.defaultInstance() : mapper.getTypeFactory();
    return of(types.constructType(root), mapper);
  }

  /** Returns a hash of all declared classes. */
  long shape() {
    return shape;
  }

  /** Returns true if the declarations rule out that a state is changed in place. */
  boolean isImmutable() {
    return isImmutable;
  }

  /** Returns true if a declared type admits both sequences and unordered collections. */
  boolean mayHideLists() {
    return mayHideLists;
  }

  /** Returns true if a value may contain instances of classes that no declaration mentions. */
  boolean isOpen() {
    return isOpen;
  }

  @Nullable ClassLayout declaredLayoutOf(Class<?> type) {
    return declared.get(type);
  }

  ClassLayout undeclaredLayoutOf(Class<?> type, @Nullable ObjectMapper mapper) {
    return undeclared.computeIfAbsent(type, _ -> ClassLayout.of(type, mapper));
  }

  private void add(JavaType type, @Nullable ObjectMapper mapper) {
    Class<?> raw = type.getRawClass();
    isOpen |=
        !(type.isContainerType() || type.isReferenceType() || type.isFinal() || raw.isSealed());
    mayHideLists |=
        !DigestGenerator.isSequence(raw)
            && (Queue.class.isAssignableFrom(raw)
                || raw.isAssignableFrom(ArrayList.class)
                || raw.isAssignableFrom(scala.collection.immutable.Seq.class));
    if (type.isContainerType() || type.isReferenceType() || ClassLayout.isOfPlatform(raw)) {
      isImmutable &=
          ScalarHash.isImmutableScalar(raw)
              || (isImmutableContainer(raw) && type.hasGenericTypes());
    } else {
      addClass(raw, mapper);
    }
    // A type may be its own argument, as in Node<T extends Node<T>>.
    Stream.concat(
            type.getBindings().getTypeParameters().stream(),
            Stream.of(type.getKeyType(), type.getContentType()))
        .filter(inner -> inner != null && !(inner instanceof ResolvedRecursiveType))
        .forEach(inner -> add(inner, mapper));
  }

  private void addClass(Class<?> type, @Nullable ObjectMapper mapper) {
    if (declared.containsKey(type)) {
      return;
    }
    ClassLayout layout = ClassLayout.of(type, mapper);
    declared.put(type, layout);
    isImmutable &=
        Enum.class.isAssignableFrom(type)
            || ((Modifier.isFinal(type.getModifiers()) || type.isSealed())
                && layout.kind() != ClassLayout.Kind.SERIALIZED
                && layout.parts().stream().allMatch(ClassLayout.Part::isFinal));
    layout.parts().forEach(part -> add(part.type(), mapper));
    TypeFactory types = mapper == null ? TypeFactory.defaultInstance() : mapper.getTypeFactory();
    subtypesOf(type).forEach(subtype -> add(types.constructType(subtype), mapper));
  }

  private static boolean isImmutableContainer(Class<?> type) {
    return type == Optional.class
        || type == scala.Option.class
        || Stream.of(
                "org.pcollections.",
                "scala.collection.immutable.",
                "com.google.common.collect.Immutable")
            .anyMatch(type.getName()::startsWith);
  }

  private static Stream<Class<?>> subtypesOf(Class<?> type) {
    JsonSubTypes named = type.getDeclaredAnnotation(JsonSubTypes.class);
    return Stream.concat(
        type.isSealed() && !type.isEnum()
            ? Stream.of(type.getPermittedSubclasses())
            : Stream.empty(),
        named == null ? Stream.empty() : Stream.of(named.value()).map(JsonSubTypes.Type::value));
  }

  private static Stream<Class<?>> supertypesOf(Class<?> type) {
    return Stream.<Class<?>>concat(
            Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
        .filter(parent -> !ClassLayout.isOfPlatform(parent))
        .flatMap(parent -> Stream.concat(Stream.of(parent), supertypesOf(parent)));
  }
}
