package io.pekkoraft.internal.core.common.digest;

import static io.pekkoraft.internal.core.common.util.ScalarHash.combine;
import static io.pekkoraft.internal.core.common.util.ScalarHash.ofText;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.type.TypeFactory;
import io.pekkoraft.internal.core.common.util.ScalarHash;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The parts of an application's class that count as state. These are the fields that a snapshot
 * stores and restores. Caches and the results of getters do not count, because they may differ
 * between equal states: a getter may, for example, join the elements of a {@code HashSet}.
 *
 * @param shape a hash of everything that determines how an instance is digested
 */
record ClassLayout(long nameHash, Kind kind, List<Part> parts, long shape) {
  enum Kind {
    FIELDS,
    /** Like {@link #FIELDS}, but Jackson writes an object id, so instances may form a cycle. */
    FIELDS_WITH_ID,
    /** Only the class's serializer knows which of its scalar fields are state. */
    SERIALIZED,
    /** The class has its own serializer, and its only field is its content. */
    WRAPPER,
    /** The content is unknown, and is not compared. */
    UNKNOWN
  }

  /**
   * A field that counts as state.
   *
   * @param getter reads the value if the field may be filled lazily; otherwise null
   */
  record Part(Field field, @Nullable Method getter, JavaType type, long nameHash) {
    @Nullable Object valueIn(Object owner) throws IOException {
      try {
        return getter == null ? field.get(owner) : getter.invoke(owner);
      } catch (ReflectiveOperationException e) {
        throw new IOException("Can't read " + name(), e);
      }
    }

    /** Returns true if the getter, which has returned {@code value}, creates it for each call. */
    @SuppressWarnings("ReferenceEquality")
    boolean isCopied(@Nullable Object value, Object owner) throws IOException {
      return getter != null && valueIn(owner) != value;
    }

    boolean isFinal() {
      return Modifier.isFinal(field.getModifiers());
    }

    String name() {
      return field.getDeclaringClass().getSimpleName() + "." + field.getName();
    }
  }

  /** Returns true for the classes of the JDK, Scala and Pekko, whose fields are never read. */
  static boolean isOfPlatform(Class<?> type) {
    String name = type.getName();
    return type.isPrimitive()
        || type.isArray()
        || type.isHidden()
        || Stream.of("java.", "javax.", "jdk.", "sun.", "scala.", "org.apache.pekko.")
            .anyMatch(name::startsWith);
  }

  /**
   * Returns the layout of a class.
   *
   * @param mapper the mapper that writes the class, or null if the application's own format does
   */
  static ClassLayout of(Class<?> type, @Nullable ObjectMapper mapper) {
    if (isOfPlatform(type)) {
      return new ClassLayout(0, Kind.UNKNOWN, List.of(), 0);
    }
    if (Enum.class.isAssignableFrom(type)) {
      long constants =
          Stream.of(type.getDeclaredFields())
              .filter(Field::isEnumConstant)
              .mapToLong(constant -> ofText(constant.getName()))
              .sum();
      return of(type, Kind.UNKNOWN, List.of(), constants);
    }
    List<Field> fields = fieldsOf(type);
    if (mapper == null) {
      return of(type, Kind.FIELDS, partsOf(fields, TypeFactory.defaultInstance()), 0);
    }
    JsonSerializer<?> serializer;
    try {
      serializer = mapper.getSerializerProviderInstance().findValueSerializer(type, null);
    } catch (JsonMappingException _) {
      return of(type, Kind.UNKNOWN, List.of(), 0);
    }
    return switch (serializer) {
      case BeanSerializerBase bean ->
          of(
              type,
              bean.usesObjectId() ? Kind.FIELDS_WITH_ID : Kind.FIELDS,
              storedParts(type, fields, bean, mapper),
              0);
      case UnknownSerializer _ -> of(type, Kind.FIELDS, List.of(), 0);
      default -> withOwnSerializer(type, fields, serializer, mapper);
    };
  }

  private static ClassLayout of(Class<?> type, Kind kind, List<Part> parts, long more) {
    long nameHash = ofText(type.getName());
    long shape = combine(nameHash, combine(ofText(kind.name()), more));
    for (Part part : parts) {
      shape += combine(part.nameHash(), ofText(part.field().getGenericType().getTypeName()));
    }
    return new ClassLayout(nameHash, kind, parts, combine(nameHash, shape));
  }

  /**
   * Returns the layout of a class with {@code @JsonValue} or a custom serializer. Its output may
   * depend on the order of a set, so the output is used only if the class has no collection. The
   * fields are used only if {@code equals} compares them, because that is how snapshots are
   * verified.
   */
  private static ClassLayout withOwnSerializer(
      Class<?> type, List<Field> fields, JsonSerializer<?> serializer, ObjectMapper mapper) {
    Method equals = equalsOf(type);
    // The equals method that the compiler generates for a record is final.
    if (type.isRecord() && Modifier.isFinal(equals.getModifiers())) {
      return of(type, Kind.FIELDS, partsOf(fields, mapper.getTypeFactory()), 0);
    }
    if (!fields.isEmpty() && fields.stream().map(Field::getType).allMatch(ScalarHash::isScalar)) {
      long code = combine(ClassFiles.hashOf(type), ClassFiles.hashOf(serializer.getClass()));
      return of(type, Kind.SERIALIZED, List.of(), combine(code, formattingDefaults()));
    }
    if (fields.size() == 1
        && equals.getDeclaringClass() != Object.class
        && fields.getFirst().trySetAccessible()) {
      Field only = fields.getFirst();
      var part = new Part(only, null, TypeFactory.unknownType(), ofText(only.getName()));
      return of(type, Kind.WRAPPER, List.of(part), 0);
    }
    return of(type, Kind.UNKNOWN, List.of(), 0);
  }

  private static Method equalsOf(Class<?> type) {
    try {
      return (type.isInterface() ? Object.class : type).getMethod("equals", Object.class);
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns a hash of the JVM's defaults on which the output of a serializer may depend. */
  private static long formattingDefaults() {
    return ofText(
        List.of(
                Locale.getDefault(),
                Locale.getDefault(Locale.Category.FORMAT),
                TimeZone.getDefault().getID(),
                Charset.defaultCharset(),
                Runtime.version().feature())
            .toString());
  }

  private static List<Field> fieldsOf(Class<?> type) {
    var fields = new ArrayList<Field>();
    for (Class<?> owner = type;
        owner != null && !isOfPlatform(owner);
        owner = owner.getSuperclass()) {
      Stream.of(owner.getDeclaredFields())
          .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
          .filter(field -> !field.isSynthetic() && !field.getName().startsWith("bitmap$"))
          .forEach(fields::add);
    }
    return fields;
  }

  private static List<Part> partsOf(List<Field> fields, TypeFactory types) {
    return fields.stream()
        .filter(Field::trySetAccessible)
        .map(field -> partOf(field, null, types))
        .toList();
  }

  private static Part partOf(Field field, @Nullable Method getter, TypeFactory types) {
    return new Part(
        field, getter, types.constructType(field.getGenericType()), ofText(field.getName()));
  }

  private static List<Part> storedParts(
      Class<?> type, List<Field> fields, BeanSerializerBase serializer, ObjectMapper mapper) {
    SerializationConfig config = mapper.getSerializationConfig();
    BeanDescription bean = config.introspect(mapper.constructType(type));
    Set<String> stored = new TreeSet<>();
    serializer.properties().forEachRemaining(writer -> stored.add(writer.getName()));
    stored.removeAll(
        config
            .getAnnotationIntrospector()
            .findPropertyIgnoralByName(config, bean.getClassInfo())
            .findIgnoredForDeserialization());
    var parts = new ArrayList<Part>();
    for (BeanPropertyDefinition property : bean.findProperties()) {
      if (stored.contains(property.getName()) && !isReadOnly(property)) {
        String name =
            property.hasField() ? property.getField().getName() : property.getInternalName();
        fields.stream()
            .filter(field -> field.getName().equals(name) && field.trySetAccessible())
            .findFirst()
            .filter(field -> !mayBeCache(field, property, fields))
            .map(field -> partOf(field, getterOf(property, field), mapper.getTypeFactory()))
            .ifPresent(parts::add);
      }
    }
    return List.copyOf(parts);
  }

  /** Returns true for a private variable that nothing sets, in an otherwise immutable class. */
  private static boolean mayBeCache(Field field, BeanPropertyDefinition property, List<Field> all) {
    return Modifier.isPrivate(field.getModifiers())
        && !Modifier.isFinal(field.getModifiers())
        && !property.hasSetter()
        && !property.hasConstructorParameter()
        && all.stream().anyMatch(other -> Modifier.isFinal(other.getModifiers()));
  }

  private static boolean isReadOnly(BeanPropertyDefinition property) {
    JsonProperty annotation =
        property.getAccessor() == null
            ? null
            : property.getAccessor().getAnnotation(JsonProperty.class);
    return annotation != null && annotation.access() == JsonProperty.Access.READ_ONLY;
  }

  private static @Nullable Method getterOf(BeanPropertyDefinition property, Field field) {
    if (Modifier.isFinal(field.getModifiers()) || !property.hasGetter()) {
      return null;
    }
    Method getter = property.getGetter().getAnnotated();
    return getter.getReturnType() == field.getType() && getter.trySetAccessible() ? getter : null;
  }
}
