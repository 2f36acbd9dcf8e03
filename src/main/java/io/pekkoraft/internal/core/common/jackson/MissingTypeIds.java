package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.type.WritableTypeId;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.jsontype.impl.AsExistingPropertyTypeSerializer;
import com.fasterxml.jackson.databind.jsontype.impl.AsPropertyTypeDeserializer;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records that release 0.4.0 of this library stored without their type id. That release
 * omitted every unannotated getter of a record, even a {@code getType()} that {@code
 * EXISTING_PROPERTY} names. Jackson reads such a record as the {@code defaultImpl}, so a debit
 * would become a credit.
 *
 * <p>The subtype is therefore deduced from the stored fields. If the fields fit several subtypes,
 * the read fails. To keep new data unambiguous, the {@code defaultImpl} is written with its id even
 * if it has no such property, and with a null id even if {@code @JsonInclude} omits nulls.
 */
public final class MissingTypeIds extends NopAnnotationIntrospector {
  /** Set for each applied command, for which binding a {@code ScopedValue} would be too slow. */
  private static final ThreadLocal<boolean[]> MEANS_DEFAULT =
      ThreadLocal.withInitial(() -> new boolean[1]);

  private final AnnotationIntrospector application;
  private final WrittenFields written;

  MissingTypeIds(AnnotationIntrospector application, WrittenFields written) {
    this.application = application;
    this.written = written;
  }

  /**
   * Runs {@code read} for data in which a missing type id is known to mean the {@code defaultImpl}.
   * Release 0.4.0 applied the deserialized copy of a command, which a replay must reproduce, and it
   * stored a state machine's snapshot or a view's row only if it was read back unchanged.
   */
  public static <T, X extends Exception> T readAsDefault(ScopedValue.CallableOp<T, X> read)
      throws X {
    var meansDefault = MEANS_DEFAULT.get();
    var before = meansDefault[0];
    meansDefault[0] = true;
    try {
      return read.call();
    } finally {
      meansDefault[0] = before;
    }
  }

  @Override
  public @Nullable TypeResolverBuilder<?> findTypeResolver(
      MapperConfig<?> config, AnnotatedClass annotated, JavaType type) {
    return isAffected(annotated)
        ? wrap(application.findTypeResolver(config, annotated, type))
        : null;
  }

  @Override
  public @Nullable TypeResolverBuilder<?> findPropertyTypeResolver(
      MapperConfig<?> config, AnnotatedMember property, JavaType type) {
    return isAffected(property)
        ? wrap(application.findPropertyTypeResolver(config, property, type))
        : null;
  }

  @Override
  public @Nullable TypeResolverBuilder<?> findPropertyContentTypeResolver(
      MapperConfig<?> config, AnnotatedMember property, JavaType type) {
    return isAffected(property)
        ? wrap(application.findPropertyContentTypeResolver(config, property, type))
        : null;
  }

  private static boolean isAffected(Annotated annotated) {
    var info = annotated.getAnnotation(JsonTypeInfo.class);
    return info != null
        && info.include() == JsonTypeInfo.As.EXISTING_PROPERTY
        && info.defaultImpl() != JsonTypeInfo.class;
  }

  private @Nullable TypeResolverBuilder<?> wrap(@Nullable TypeResolverBuilder<?> original) {
    return original == null ? null : new Builder(original);
  }

  private final class Builder extends StdTypeResolverBuilder {
    private final TypeResolverBuilder<?> original;

    Builder(TypeResolverBuilder<?> original) {
      this.original = original;
    }

    @Override
    public @Nullable Class<?> getDefaultImpl() {
      return original.getDefaultImpl();
    }

    @Override
    public @Nullable TypeSerializer buildTypeSerializer(
        SerializationConfig config, JavaType type, Collection<NamedType> subtypes) {
      var writer = original.buildTypeSerializer(config, type, subtypes);
      return writer != null && writer.getClass() == AsExistingPropertyTypeSerializer.class
          ? new Writer(writer, getDefaultImpl(), subtypes)
          : writer;
    }

    @Override
    public @Nullable TypeDeserializer buildTypeDeserializer(
        DeserializationConfig config, JavaType type, Collection<NamedType> subtypes) {
      var reader = original.buildTypeDeserializer(config, type, subtypes);
      return reader != null && reader.getClass() == AsPropertyTypeDeserializer.class
          ? new Reader((AsPropertyTypeDeserializer) reader, null, subtypes)
          : reader;
    }
  }

  private final class Writer extends AsExistingPropertyTypeSerializer {
    private final @Nullable Class<?> defaultImpl;
    private final Collection<NamedType> subtypes;

    Writer(
        TypeSerializer original, @Nullable Class<?> defaultImpl, Collection<NamedType> subtypes) {
      super(original.getTypeIdResolver(), null, original.getPropertyName());
      this.defaultImpl = defaultImpl;
      this.subtypes = subtypes;
    }

    @Override
    public AsExistingPropertyTypeSerializer forProperty(@Nullable BeanProperty property) {
      return this;
    }

    @Override
    public WritableTypeId writeTypePrefix(JsonGenerator out, WritableTypeId id) throws IOException {
      var type = id.forValue.getClass();
      if (type != defaultImpl
          || subtypes.stream().noneMatch(it -> hasIdGetter(it.getType(), _typePropertyName))) {
        return super.writeTypePrefix(out, id);
      }
      var property = written.of(type).writers().get(_typePropertyName);
      if (property == null) {
        id.include = WritableTypeId.Inclusion.METADATA_PROPERTY;
      }
      var prefix = super.writeTypePrefix(out, id);
      if (property != null
          && property.willSuppressNulls()
          && property.getMember().getValue(id.forValue) == null) {
        out.writeNullField(_typePropertyName);
      }
      return prefix;
    }
  }

  private boolean hasIdGetter(Class<?> subtype, String property) {
    return written.of(subtype).recordGetters().contains(property);
  }

  private final class Reader extends AsPropertyTypeDeserializer {
    private final Collection<NamedType> subtypes;

    Reader(
        AsPropertyTypeDeserializer original,
        @Nullable BeanProperty property,
        Collection<NamedType> subtypes) {
      super(original, property);
      this.subtypes = subtypes;
    }

    @Override
    public TypeDeserializer forProperty(@Nullable BeanProperty property) {
      return new Reader(this, property, subtypes);
    }

    @Override
    protected @Nullable Object _deserializeTypedUsingDefaultImpl(
        JsonParser in, DeserializationContext context, @Nullable TokenBuffer fields, String problem)
        throws IOException {
      var isAtEndOfObject = in.hasToken(JsonToken.END_OBJECT);
      var candidates =
          MEANS_DEFAULT.get()[0] || !isAtEndOfObject ? Set.<Class<?>>of() : withoutId();
      if (candidates.stream().allMatch(it -> it == getDefaultImpl())) {
        return super._deserializeTypedUsingDefaultImpl(in, context, fields, problem);
      }
      var object = context.bufferForInputBuffering(in);
      object.writeStartObject();
      if (fields != null) {
        object.append(fields);
      }
      object.writeEndObject();
      var stored = namesIn(object);
      if (stored.contains(_typePropertyName)) {
        // The id was written, but is null.
        return super._deserializeTypedUsingDefaultImpl(in, context, fields, problem);
      }
      var subtype = context.constructSpecializedType(_baseType, choose(candidates, stored));
      return context
          .findContextualValueDeserializer(subtype, _property)
          .deserialize(object.asParserOnFirstToken(), context);
    }

    /** Returns the subtypes that stored data without a type id may have. */
    private Set<Class<?>> withoutId() {
      var candidates = new LinkedHashSet<Class<?>>();
      if (_defaultImpl != null) {
        candidates.add(_defaultImpl.getRawClass());
      }
      for (var subtype : subtypes) {
        if (hasIdGetter(subtype.getType(), _typePropertyName)) {
          candidates.add(subtype.getType());
        }
      }
      candidates.removeIf(it -> !_baseType.isTypeOrSuperTypeOf(it));
      return candidates;
    }

    private Class<?> choose(Set<Class<?>> candidates, Set<String> stored) {
      var fitting = candidates.stream().filter(it -> misfits(it, stored) == 0).toList();
      if (fitting.isEmpty()) {
        // The class has since gained or lost fields.
        fitting = candidates.stream().filter(it -> misfits(it, stored) == 1).toList();
      }
      if (fitting.size() == 1) {
        return fitting.getFirst();
      }
      throw ambiguous(fitting.isEmpty() ? List.copyOf(candidates) : fitting);
    }

    /** Counts 1 if the stored data has unknown fields, and 1 if it lacks declared fields. */
    private int misfits(Class<?> subtype, Set<String> stored) {
      var names = written.of(subtype);
      var lacksField =
          names.certain().stream()
              .anyMatch(it -> !stored.contains(it) && !it.equals(_typePropertyName));
      return (names.possible().containsAll(stored) ? 0 : 1) + (lacksField ? 1 : 0);
    }

    private AmbiguousDataException ambiguous(List<Class<?>> candidates) {
      return new AmbiguousDataException(
          String.format(
              Locale.ROOT,
              "A stored %s lacks its type id \"%s\", which Pekko Raft 0.4.0 did not write for"
                  + " records, and can be any of %s. Write a JacksonMigration that adds the field"
                  + " \"%2$s\" where it is missing. If a subtype was never stored without the id,"
                  + " annotate its getter for \"%2$s\" with @JsonProperty to rule it out.",
              _baseType.getRawClass().getName(),
              _typePropertyName,
              candidates.stream().map(Class::getSimpleName).toList()));
    }
  }

  private static Set<String> namesIn(TokenBuffer object) throws IOException {
    var names = new LinkedHashSet<String>();
    try (var in = object.asParserOnFirstToken()) {
      while (in.nextToken() == JsonToken.FIELD_NAME) {
        names.add(in.currentName());
        in.nextToken();
        in.skipChildren();
      }
    }
    return names;
  }
}
