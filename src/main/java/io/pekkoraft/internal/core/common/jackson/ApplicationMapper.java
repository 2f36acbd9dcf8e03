package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.databind.AnnotationIntrospector;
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
 * Inspects the application's own {@code ObjectMapper} to determine which types the application has
 * already configured Jackson to read, with annotations or with a module. Jackson prefers the module
 * that was registered last, so {@link PlainValuesModule} has to skip these types, or it would
 * override the application's configuration.
 */
final class ApplicationMapper {
  /**
   * The deserializers that Jackson normally uses for an abstract type, a collection or a map that
   * has no custom configuration.
   */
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

  /**
   * Returns true if the application appears to have configured how to read the type, for example
   * with a custom deserializer or polymorphic type information. For an abstract type that is not a
   * collection or a map, a creator also counts.
   *
   * @param type a sealed type or a collection type of PCollections. For a type such as {@code
   *     String}, Jackson's built-in deserializer would count as a custom one
   */
  boolean hasDeserializerFor(JavaType type) {
    var rawType = mapper.constructType(type.getRawClass());
    try {
      var deserializer = context().findRootValueDeserializer(rawType);
      // A BeanDeserializer is the default for a concrete class. For an abstract type, Jackson uses
      // it only if the application has supplied a creator or a mapping to a subtype.
      return deserializer.getClass() == BeanDeserializer.class
          ? rawType.isAbstract()
          : !DEFAULT_DESERIALIZERS.contains(deserializer.getClass());
    } catch (JsonMappingException cannotBeRead) {
      return false;
    }
  }

  /** Returns true if a record is not read by passing its stored fields to a constructor. */
  boolean hasOwnReaderOfRecord(JavaType type) {
    try {
      return !(context().findNonContextualValueDeserializer(type) instanceof BeanDeserializer bean)
          || bean.getValueInstantiator().canCreateUsingDelegate();
    } catch (JsonMappingException cannotBeRead) {
      return false;
    }
  }

  AnnotationIntrospector annotations() {
    return mapper.getDeserializationConfig().getAnnotationIntrospector();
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
      // Leave the invalid mapping in place, so that Jackson reports it when it reads a value.
      return true;
    }
  }

  private DeserializationContext context() {
    return ((DefaultDeserializationContext) mapper.getDeserializationContext())
        .createDummyInstance(mapper.getDeserializationConfig());
  }
}
