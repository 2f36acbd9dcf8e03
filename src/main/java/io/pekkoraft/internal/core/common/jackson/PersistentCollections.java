package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.type.WritableTypeId;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.deser.ContextualDeserializer;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeIdResolver;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.pcollections.AmortizedPQueue;
import org.pcollections.ConsPStack;
import org.pcollections.HashTreePBag;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.IntTreePMap;
import org.pcollections.OrderedPMap;
import org.pcollections.OrderedPSet;
import org.pcollections.PCollection;
import org.pcollections.PMap;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;
import org.pcollections.TreePVector;

/**
 * Adds Jackson support for the persistent (immutable) collections of the PCollections library.
 * {@link PlainValuesModule} loads this class only if that library is on the application's
 * classpath.
 *
 * <p>A persistent collection must be read back as the same implementation, because the result of
 * the next {@code plus} depends on the implementation: a {@code TreePMap} inserts the new key in
 * sorted order, and an {@code OrderedPMap} appends it. FasterXML's module for PCollections reads
 * every {@code PMap} as a {@code HashPMap}, so a Raft peer that has restarted from a snapshot could
 * iterate in a different order than the other peers.
 *
 * <p>Each declared PCollections type has a default implementation, called the <em>usual</em>
 * implementation, such as {@code HashPMap} for {@code PMap}. The usual implementation is written
 * like any other map or collection, so stored data stays readable when a field changes from {@code
 * Map} to {@code PMap}. The other supported implementations are wrapped with their name: a map as
 * {@code ["TreePMap", {...}]}, and a collection as {@code {"TreePSet": [...]}}.
 */
final class PersistentCollections {
  /**
   * The supported collection classes of PCollections. The first constant whose class is assignable
   * to a declared type is the usual (default) implementation of that type. Stored data depends on
   * the order of the constants and on their stored names, so neither may change.
   */
  private enum Implementation {
    HASH_MAP("HashPMap", HashTreePMap::empty, Insertion.PREPENDS),
    TREE_MAP("TreePMap", () -> TreePMap.empty(Comparator.<String>naturalOrder()), Insertion.OTHER),
    ORDERED_MAP("OrderedPMap", OrderedPMap::empty, Insertion.OTHER),
    INT_MAP("IntTreePMap", IntTreePMap::empty, Insertion.OTHER),
    VECTOR("TreePVector", TreePVector::empty, Insertion.OTHER),
    STACK("ConsPStack", ConsPStack::empty, Insertion.PREPENDS),
    HASH_SET("MapPSet", HashTreePSet::empty, Insertion.PREPENDS),
    TREE_SET("TreePSet", () -> TreePSet.empty(Comparator.<String>naturalOrder()), Insertion.OTHER),
    ORDERED_SET("OrderedPSet", OrderedPSet::empty, Insertion.OTHER),
    QUEUE("AmortizedPQueue", AmortizedPQueue::empty, Insertion.OTHER),
    BAG("MapPBag", HashTreePBag::empty, Insertion.PREPENDS);

    private static final List<Implementation> ALL = List.of(values());

    private final String storedName;
    private final Object empty;
    private final Insertion insertion;

    Implementation(String storedName, Supplier<Object> empty, Insertion insertion) {
      this.storedName = storedName;
      this.empty = empty.get();
      this.insertion = insertion;
    }

    static Optional<Implementation> usualFor(Class<?> type) {
      return PMap.class.isAssignableFrom(type) || PCollection.class.isAssignableFrom(type)
          ? ALL.stream().filter(it -> type.isInstance(it.empty)).findFirst()
          : Optional.empty();
    }

    /**
     * Builds a collection of this implementation from {@code content}, which is a map or a list.
     * The result iterates in the order of {@code content}, except where the implementation imposes
     * its own order by sorting or hashing.
     */
    @SuppressWarnings("unchecked") // The casts are safe, because the collections are empty.
    Object copyOf(Object content) {
      if (content instanceof Map<?, ?> map) {
        var result = (PMap<Object, Object>) empty;
        for (var entry : inOrderOfInsertion(map.entrySet())) {
          result = result.plus(entry.getKey(), entry.getValue());
        }
        return result;
      }
      var result = (PCollection<Object>) empty;
      for (var element : inOrderOfInsertion((Collection<?>) content)) {
        result = result.plus(element);
      }
      return result;
    }

    private <T> Collection<T> inOrderOfInsertion(Collection<T> elements) {
      if (insertion == Insertion.OTHER) {
        return elements;
      }
      var reversed = new ArrayList<>(elements);
      Collections.reverse(reversed);
      return reversed;
    }
  }

  /**
   * Describes where {@code plus} inserts a new element. A collection that prepends has to be filled
   * in reverse order to reproduce the stored order. Hash-based collections count as prepending,
   * because they put a new element before the elements with the same hash code.
   */
  private enum Insertion {
    PREPENDS,
    OTHER
  }

  private PersistentCollections() {}

  static void addTo(Module.SetupContext context, ApplicationMapper application) {
    context.appendAnnotationIntrospector(
        new NopAnnotationIntrospector() {
          @Override
          public @Nullable TypeResolverBuilder<?> findTypeResolver(
              MapperConfig<?> config, AnnotatedClass annotated, JavaType type) {
            return type.isInterface()
                ? usualFor(type, application).map(NameWriterFactory::new).orElse(null)
                : null;
          }
        });
    context.addDeserializers(
        new Deserializers.Base() {
          @Override
          public @Nullable JsonDeserializer<?> findMapDeserializer(
              MapType type,
              DeserializationConfig config,
              BeanDescription bean,
              KeyDeserializer keys,
              TypeDeserializer valueTypes,
              JsonDeserializer<?> values) {
            return usualFor(type, application).map(it -> new Reader(type, it, null)).orElse(null);
          }

          @Override
          public @Nullable JsonDeserializer<?> findCollectionDeserializer(
              CollectionType type,
              DeserializationConfig config,
              BeanDescription bean,
              TypeDeserializer elementTypes,
              JsonDeserializer<?> elements) {
            return usualFor(type, application).map(it -> new Reader(type, it, null)).orElse(null);
          }
        });
  }

  /**
   * Returns the usual (default) implementation of a declared type. Returns empty if the type is not
   * from PCollections, or if the application has configured its own way to read the type.
   */
  private static Optional<Implementation> usualFor(JavaType type, ApplicationMapper application) {
    return Implementation.usualFor(type.getRawClass())
        .filter(it -> !application.hasDeserializerFor(type));
  }

  private static final class NameWriterFactory extends StdTypeResolverBuilder {
    private final Implementation usual;

    NameWriterFactory(Implementation usual) {
      this.usual = usual;
    }

    @Override
    public TypeSerializer buildTypeSerializer(
        SerializationConfig config, JavaType type, Collection<NamedType> subtypes) {
      return new NameWriter(usual);
    }

    /**
     * Returns null, because no type deserializer is needed: {@link Reader} reads the name of the
     * implementation itself.
     */
    @Override
    public @Nullable TypeDeserializer buildTypeDeserializer(
        DeserializationConfig config, JavaType type, Collection<NamedType> subtypes) {
      return null;
    }
  }

  /**
   * Writes the start and end tokens of a collection. If the collection is not the usual
   * implementation of its declared type, also writes a wrapper with the name of the implementation.
   */
  private static final class NameWriter extends TypeSerializer {
    private final Implementation usual;

    NameWriter(Implementation usual) {
      this.usual = usual;
    }

    @Override
    public WritableTypeId writeTypePrefix(JsonGenerator out, WritableTypeId id) throws IOException {
      var value = id.forValue;
      id.wrapperWritten = !usual.empty.getClass().isInstance(value);
      if (id.valueShape == JsonToken.START_OBJECT) {
        if (id.wrapperWritten) {
          out.writeStartArray();
          out.writeString(nameOf(value));
        }
        out.writeStartObject(value);
      } else {
        if (id.wrapperWritten) {
          out.writeStartObject();
          out.writeFieldName(nameOf(value));
        }
        out.writeStartArray();
      }
      return id;
    }

    private static String nameOf(Object value) {
      return Implementation.usualFor(value.getClass())
          .orElseThrow(() ->
              new IllegalArgumentException(
                  value.getClass().getName()
                      + " is not one of PCollections' own collection classes, so it can't be"
                      + " read back. Use a class from org.pcollections, or register a Jackson"
                      + " module for your class."))
          .storedName;
    }

    @Override
    public WritableTypeId writeTypeSuffix(JsonGenerator out, WritableTypeId id) throws IOException {
      if (id.valueShape == JsonToken.START_OBJECT) {
        out.writeEndObject();
        if (id.wrapperWritten) {
          out.writeEndArray();
        }
      } else {
        out.writeEndArray();
        if (id.wrapperWritten) {
          out.writeEndObject();
        }
      }
      return id;
    }

    @Override
    public TypeSerializer forProperty(BeanProperty property) {
      return this;
    }

    @Override
    public JsonTypeInfo.As getTypeInclusion() {
      return JsonTypeInfo.As.WRAPPER_ARRAY;
    }

    @Override
    public @Nullable String getPropertyName() {
      return null;
    }

    @Override
    public @Nullable TypeIdResolver getTypeIdResolver() {
      return null;
    }
  }

  /**
   * Deserializes a persistent collection. It lets Jackson read the elements into a {@code
   * LinkedHashMap} or an {@code ArrayList}, and then copies them into the right PCollections
   * implementation.
   */
  private static final class Reader extends JsonDeserializer<Object>
      implements ContextualDeserializer {
    private final JavaType type;
    private final Implementation usual;

    /**
     * The deserializer for the intermediate {@code LinkedHashMap} or {@code ArrayList}. It is null
     * until Jackson has called {@link #createContextual}, which Jackson does before it reads a
     * value.
     */
    private final @Nullable JsonDeserializer<Object> content;

    Reader(JavaType type, Implementation usual, @Nullable JsonDeserializer<Object> content) {
      this.type = type;
      this.usual = usual;
      this.content = content;
    }

    @Override
    public JsonDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) throws JsonMappingException {
      var types = context.getTypeFactory();
      // The key type or the element type may carry a custom deserializer from an annotation on the
      // property. The type factory's cache ignores such deserializers, so construct the type
      // without them, and add them to the result afterward.
      var element = type.getContentType();
      var plainElement = element.withValueHandler(null);
      JavaType mutable =
          type.isMapLikeType()
              ? types
                  .constructMapType(
                      LinkedHashMap.class, type.getKeyType().withValueHandler(null), plainElement)
                  .withKeyType(type.getKeyType())
                  .withContentType(element)
              : types
                  .constructCollectionType(ArrayList.class, plainElement)
                  .withContentType(element);
      return new Reader(type, usual, context.findContextualValueDeserializer(mutable, property));
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
      if (!in.hasToken(type.isMapLikeType() ? JsonToken.START_ARRAY : JsonToken.START_OBJECT)) {
        return usual.copyOf(content.deserialize(in, context));
      }
      in.nextToken();
      var name = in.getText();
      var named = Implementation.ALL.stream().filter(it -> it.storedName.equals(name)).findFirst();
      if (named.isEmpty()) {
        throw context.invalidTypeIdException(type, name, "not a collection of PCollections");
      }
      in.nextToken();
      // If a new release of the application has changed the declared type so that the stored
      // implementation no longer fits, use the usual implementation of the declared type.
      var implementation = named.filter(it -> type.getRawClass().isInstance(it.empty));
      var result = implementation.orElse(usual).copyOf(content.deserialize(in, context));
      if (!in.nextToken().isStructEnd()) {
        context.reportInputMismatch(type, "Unexpected data after the elements of a %s", name);
      }
      return result;
    }
  }
}
