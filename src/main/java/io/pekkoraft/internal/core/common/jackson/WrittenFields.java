package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Determines the names of the fields that a mapper writes for a class, so that stored data can be
 * compared with what the current class would have written. Thread-safe.
 */
final class WrittenFields {
  /**
   * The field names of one class, including those of its {@code @JsonUnwrapped} properties.
   *
   * @param possible the names that may be written
   * @param certain the names that are written for every instance
   * @param recordGetters the names that {@link RecordGetters} decides on
   * @param types the types of the properties, in the order in which they are written
   * @param writers the writers of the properties and of the record's getters
   */
  record Names(
      Set<String> possible,
      Set<String> certain,
      Set<String> recordGetters,
      Map<String, JavaType> types,
      Map<String, BeanPropertyWriter> writers) {

    /** A class also writes names that it does not read, such as those of getters and type ids. */
    boolean isForeign(String name) {
      return !name.startsWith("@") && !possible.contains(name);
    }

    /** Returns false if the type of the property rules out a value that starts with the token. */
    boolean mayHold(String name, JsonToken token) {
      var type = types.get(name);
      if (type == null || token == JsonToken.VALUE_NULL) {
        return false;
      }
      var content = type.isReferenceType() ? type.getReferencedType() : type;
      var raw = content.getRawClass();
      if (raw == boolean.class || raw == Boolean.class) {
        return token.isBoolean();
      } else if (Number.class.isAssignableFrom(raw) || (raw.isPrimitive() && raw != char.class)) {
        return token.isNumeric();
      } else if (raw == String.class) {
        return token == JsonToken.VALUE_STRING;
      } else if (content.isCollectionLikeType() || content.isMapLikeType()) {
        return token.isStructStart();
      }
      // Most other types have several forms, but no usual one is a boolean.
      return !token.isBoolean() || raw == Object.class;
    }
  }

  private final ObjectMapper mapper;
  private final Map<Class<?>, Names> names = new ConcurrentHashMap<>();

  WrittenFields(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  /** Returns the names, which are empty if the class is not written property by property. */
  Names of(Class<?> type) {
    return names.computeIfAbsent(type, this::analyze);
  }

  private Names analyze(Class<?> type) {
    var result =
        new Names(
            new LinkedHashSet<>(),
            new LinkedHashSet<>(),
            new LinkedHashSet<>(),
            new LinkedHashMap<>(),
            new LinkedHashMap<>());
    var annotations = mapper.getSerializationConfig().introspectClassAnnotations(type);
    var typeInfo = annotations.getClassAnnotations().get(JsonTypeInfo.class);
    if (typeInfo != null) {
      result.possible().add(typeInfo.property());
    }
    addProperties(type, NameTransformer.NOP, new LinkedHashSet<>(), result);
    return result;
  }

  private void addProperties(
      Class<?> type, NameTransformer prefix, Set<Class<?>> enclosing, Names names) {
    if (!enclosing.add(type)) {
      return;
    }
    try {
      if (mapper.getSerializerProviderInstance().findValueSerializer(type)
          instanceof BeanSerializerBase bean) {
        bean.properties()
            .forEachRemaining(it -> add((BeanPropertyWriter) it, prefix, enclosing, names));
      }
    } catch (JsonMappingException notWritable) {
      // A class that is only read, such as a builder, needs no valid serializer.
    }
    enclosing.remove(type);
  }

  private void add(
      BeanPropertyWriter writer, NameTransformer prefix, Set<Class<?>> enclosing, Names names) {
    var name = prefix.transform(writer.getName());
    names.writers().put(name, writer);
    if (writer instanceof RecordGetters.Getter getter) {
      names.recordGetters().add(name);
      if (getter.isAlwaysNeeded()) {
        names.possible().add(name);
      }
      return;
    }
    names.possible().add(name);
    if (writer.isUnwrapping()) {
      var annotations = mapper.getSerializationConfig().getAnnotationIntrospector();
      var inner = annotations.findUnwrappingNameTransformer(writer.getMember());
      var chained = inner == null ? prefix : NameTransformer.chainedTransformer(prefix, inner);
      addProperties(writer.getType().getRawClass(), chained, enclosing, names);
    } else if (!writer.isVirtual()) {
      names.types().put(name, writer.getType());
      if (!new Inclusion(writer).mayOmit()) {
        names.certain().add(name);
      }
    }
  }

  /** Gives access to the {@code @JsonInclude} rule that Jackson has resolved for a property. */
  private static final class Inclusion extends BeanPropertyWriter {
    Inclusion(BeanPropertyWriter original) {
      super(original);
    }

    boolean mayOmit() {
      return getType().isPrimitive()
          ? _suppressableValue != null && !MARKER_FOR_EMPTY.equals(_suppressableValue)
          : _suppressableValue != null || _suppressNulls;
    }
  }
}
