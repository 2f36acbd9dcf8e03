package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.AbstractTypeResolver;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A Jackson module that makes ordinary Java values deserialize to what was serialized, without
 * annotations. The serializer for {@code CborSerializable} uses it. Without this module, Jackson
 * writes a {@code Map<String, Phase>} whose {@code Phase} is a sealed interface but cannot read it
 * back, and it reads every {@code Set} as a {@code HashSet}, which changes the iteration order.
 *
 * <ul>
 *   <li>A value whose declared type is sealed is written with the name of its subtype; see {@link
 *       SealedTypeNames}.
 *   <li>A value that is declared as {@code Set}, {@code HashSet}, {@code Map} or {@code HashMap} is
 *       read into a collection that keeps the order in which the elements were written.
 *   <li>A record is written without the results of helper methods such as {@code getOpenJobs()};
 *       see {@link RecordGetters}.
 *   <li>Stored data is not read as another value; see {@link RenamedFields} and {@link
 *       MissingTypeIds}.
 *   <li>The PCollections library is supported if it is on the classpath; see {@link
 *       PersistentCollections}.
 * </ul>
 *
 * The application's own annotations and modules take precedence over these rules.
 */
public final class PlainValuesModule extends SimpleModule {
  private static final boolean HAS_PCOLLECTIONS =
      isPresent("org.pcollections.OrderedPMap") && isPresent("org.pcollections.TreePMap");

  private static final Map<Class<?>, Class<?>> ORDERED_IMPLEMENTATIONS =
      Map.of(
          Set.class, LinkedHashSet.class,
          HashSet.class, LinkedHashSet.class,
          HashMap.class, LinkedHashMap.class);

  private final ApplicationMapper application;

  private PlainValuesModule(ApplicationMapper application) {
    super(PlainValuesModule.class.getName());
    this.application = application;
  }

  /** Returns a copy of the application's mapper with this module. The original is not changed. */
  public static ObjectMapper addedToCopyOf(ObjectMapper mapper) {
    return mapper.copy().registerModule(new PlainValuesModule(new ApplicationMapper(mapper)));
  }

  /**
   * Returns a copy of the application's mapper for data that the original mapper wrote. The copy
   * also supports PCollections and {@link RenamedFields}, and has none of this module's other
   * rules.
   */
  public static ObjectMapper forOldDataOf(ObjectMapper mapper) {
    var application = new ApplicationMapper(mapper);
    return mapper
        .copy()
        .registerModule(
            new SimpleModule(PlainValuesModule.class.getName()) {
              @Override
              public void setupModule(SetupContext context) {
                RenamedFields.addTo(context, new WrittenFields(context.getOwner()));
                if (HAS_PCOLLECTIONS) {
                  PersistentCollections.addTo(context, application);
                }
              }
            });
  }

  private static boolean isPresent(String className) {
    try {
      Class.forName(className, false, PlainValuesModule.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  @Override
  public void setupModule(SetupContext context) {
    super.setupModule(context);
    context.appendAnnotationIntrospector(new SealedTypes());
    context.addDeserializationProblemHandler(new SealedTypeNames.FormerlyOpen());
    context.addAbstractTypeResolver(new OrderedCollections());
    context.addBeanSerializerModifier(new RecordGetters(application));
    context.appendAnnotationIntrospector(new TimeZones());
    context.addBeanSerializerModifier(new UtcTimes());
    var written = new WrittenFields(context.getOwner());
    context.insertAnnotationIntrospector(new MissingTypeIds(application.annotations(), written));
    RenamedFields.addTo(context, written);
    if (HAS_PCOLLECTIONS) {
      PersistentCollections.addTo(context, application);
    }
  }

  /**
   * Makes Jackson treat a sealed type as if it had the annotations for polymorphic types, so that a
   * value is normally written with the name of its subtype. The name is omitted for a property that
   * specifies its own serializer, deserializer or converter (see {@link #hasOwnFormat}).
   */
  private final class SealedTypes extends NopAnnotationIntrospector {
    @Override
    public @Nullable TypeResolverBuilder<?> findTypeResolver(
        MapperConfig<?> config, AnnotatedClass annotated, JavaType type) {
      if (!needsNames(type)) {
        return null;
      }
      return new StdTypeResolverBuilder()
          .init(JsonTypeInfo.Id.CUSTOM, new SealedTypeNames(config, type))
          .inclusion(JsonTypeInfo.As.PROPERTY)
          .typeProperty(SealedTypeNames.PROPERTY);
    }

    @Override
    public @Nullable TypeResolverBuilder<?> findPropertyTypeResolver(
        MapperConfig<?> config, AnnotatedMember property, JavaType type) {
      return hasOwnFormat(config, property, type)
          ? StdTypeResolverBuilder.noTypeInfoBuilder()
          : null;
    }

    /**
     * Replaces a sealed type with {@code Object} where a constructor parameter has its own
     * deserializer, serializer or converter (see {@link #hasOwnFormat}), so that Jackson does not
     * expect a subtype name in the data. {@link #findPropertyTypeResolver} already disables subtype
     * names for such a property, but that has no effect on a constructor parameter. A sealed
     * element type is normally replaced likewise if the property has its own deserializer or
     * deserialization converter for the elements.
     */
    @Override
    public JavaType refineDeserializationType(
        MapperConfig<?> config, Annotated annotated, JavaType type) {
      if (hasSealedContent(annotated, type) && hasOwnContentReader(config, annotated)) {
        // Carry the application's deserializer over to the new content type, because Jackson has
        // already attached it to the original content type.
        var reader = type.getContentType().getValueHandler();
        return type.withContentType(config.constructType(Object.class).withValueHandler(reader));
      }
      return annotated instanceof AnnotatedParameter && hasOwnFormat(config, annotated, type)
          ? config.constructType(Object.class)
          : type;
    }

    @Override
    public @Nullable TypeResolverBuilder<?> findPropertyContentTypeResolver(
        MapperConfig<?> config, AnnotatedMember property, JavaType type) {
      return hasOwnContentFormat(config, property, type)
          ? StdTypeResolverBuilder.noTypeInfoBuilder()
          : null;
    }

    /**
     * Replaces a sealed element type with {@code Object} where a property has its own serializer,
     * deserializer or converter for its elements, so that Jackson does not write subtype names. The
     * exceptions, such as arrays, are described at {@link #hasSealedContent}. {@link
     * #findPropertyContentTypeResolver} already disables subtype names, but that has no effect on
     * the serializer of a collection.
     */
    @Override
    public JavaType refineSerializationType(
        MapperConfig<?> config, Annotated annotated, JavaType type) {
      return hasOwnContentFormat(config, annotated, type)
          ? type.withContentType(config.constructType(Object.class))
          : type;
    }

    /**
     * Like {@link #hasOwnFormat}, but for the elements of a collection, the values of a map, or the
     * content of an {@code Optional}.
     */
    private boolean hasOwnContentFormat(MapperConfig<?> config, Annotated property, JavaType type) {
      var annotations = config.getAnnotationIntrospector();
      return hasSealedContent(property, type)
          && (annotations.findContentSerializer(property) != null
              || annotations.findSerializationContentConverter((AnnotatedMember) property) != null
              || hasOwnContentReader(config, property));
    }

    private boolean hasOwnContentReader(MapperConfig<?> config, Annotated property) {
      var annotations = config.getAnnotationIntrospector();
      return annotations.findContentDeserializer(property) != null
          || annotations.findDeserializationContentConverter((AnnotatedMember) property) != null;
    }

    /**
     * Returns true if the property has no {@code @JsonTypeInfo} and is a container whose elements
     * have a sealed type that needs subtype names. Arrays are excluded, because the class of an
     * array depends on its element type, which therefore cannot be replaced with {@code Object}.
     */
    private boolean hasSealedContent(Annotated property, JavaType type) {
      return property instanceof AnnotatedMember
          && !property.hasAnnotation(JsonTypeInfo.class)
          && !type.isArrayType()
          && type.getContentType() != null
          && needsNames(type.getContentType());
    }

    /**
     * Returns true if a property has a sealed type for which this module would write subtype names,
     * but specifies its own serializer, deserializer or converter in an annotation. Returns false
     * if the property has {@code @JsonTypeInfo}.
     */
    private boolean hasOwnFormat(MapperConfig<?> config, Annotated property, JavaType type) {
      var annotations = config.getAnnotationIntrospector();
      return needsNames(type)
          && !property.hasAnnotation(JsonTypeInfo.class)
          && (annotations.findSerializer(property) != null
              || annotations.findDeserializer(property) != null
              || annotations.findSerializationConverter(property) != null
              || annotations.findDeserializationConverter(property) != null);
    }

    /**
     * Returns the permitted subclasses of a sealed type that has an explicit {@code @JsonTypeInfo}
     * but no {@code @JsonSubTypes}. Returns null for anything else.
     */
    @Override
    public @Nullable List<NamedType> findSubtypes(Annotated annotated) {
      return annotated instanceof AnnotatedClass
              && annotated.hasAnnotation(JsonTypeInfo.class)
              && !annotated.hasAnnotation(JsonSubTypes.class)
              && SealedTypeNames.isSealed(annotated.getRawType())
          ? Arrays.stream(annotated.getRawType().getPermittedSubclasses())
              .map(NamedType::new)
              .toList()
          : null;
    }

    private boolean needsNames(JavaType type) {
      return SealedTypeNames.isSealed(type.getRawClass()) && !application.hasDeserializerFor(type);
    }
  }

  private final class OrderedCollections extends AbstractTypeResolver {
    @Override
    public @Nullable JavaType findTypeMapping(DeserializationConfig config, JavaType type) {
      var ordered = ORDERED_IMPLEMENTATIONS.get(type.getRawClass());
      return ordered == null || application.choosesImplementationOf(type)
          ? null
          : config.getTypeFactory().constructSpecializedType(type, ordered);
    }
  }
}
