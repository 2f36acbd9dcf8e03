package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializer;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.std.CollectionDeserializer;
import com.fasterxml.jackson.databind.deser.std.MapDeserializer;
import com.fasterxml.jackson.databind.deser.std.StringCollectionDeserializer;
import java.util.Set;

/**
 * Tells which types the application has already taught Jackson to read, with annotations or with a
 * module. Jackson prefers the module that was registered last, so {@link PlainValuesModule} has to
 * leave these types alone.
 */
final class ApplicationMapper {
  /** The deserializers that Jackson uses for a type about which it has not been told anything. */
  private static final Set<Class<?>> DEFAULT_DESERIALIZERS =
      Set.of(
          AbstractDeserializer.class,
          CollectionDeserializer.class,
          StringCollectionDeserializer.class,
          MapDeserializer.class);

  private final ObjectMapper mapper;

  ApplicationMapper(ObjectMapper original) {
    this.mapper = original.copy();
  }

  /** Whether the type has a deserializer, a creator or type information of the application. */
  boolean hasDeserializerFor(JavaType type) {
    var rawType = mapper.constructType(type.getRawClass());
    try {
      var deserializer = context().findRootValueDeserializer(rawType);
      // An abstract type gets a BeanDeserializer only from a creator or a mapping to a subtype.
      return deserializer.getClass() == BeanDeserializer.class
          ? rawType.isAbstract()
          : !DEFAULT_DESERIALIZERS.contains(deserializer.getClass());
    } catch (JsonMappingException cannotBeRead) {
      return false;
    }
  }

  /** Whether a module of the application maps the type to one of its subtypes. */
  boolean choosesImplementationOf(JavaType type) {
    var context = context();
    try {
      return !context
          .getFactory()
          .mapAbstractType(context.getConfig(), type)
          .hasRawClass(type.getRawClass());
    } catch (JsonMappingException invalidMapping) {
      return true; // Jackson reports the application's mapping when it reads a value.
    }
  }

  private DeserializationContext context() {
    return ((DefaultDeserializationContext) mapper.getDeserializationContext())
        .createDummyInstance(mapper.getDeserializationConfig());
  }
}
