package io.pekkoraft.internal.core.common.pekko;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import io.pekkoraft.internal.core.common.jackson.DeclaredType;
import io.pekkoraft.internal.core.common.jackson.PlainValuesModule;
import java.io.IOException;
import java.io.NotSerializableException;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.DisabledJavaSerializer;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serialization$;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.jackson.JacksonObjectMapperProvider;
import org.apache.pekko.serialization.jackson.JacksonSerializer;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;
import scala.util.Try;

/**
 * The serializer of {@code CborSerializable}: Pekko's {@code jackson-cbor} with {@link
 * PlainValuesModule}.
 *
 * <p>Adding that module to {@code jackson-cbor} itself would change how the application's other
 * classes are stored. So this serializer has its own identifier and its own copy of the mapper. It
 * takes all its settings from {@code jackson-cbor}, including the application's modules, features,
 * migrations, compression and allowed classes.
 *
 * <p>Version 0.3.0 bound the marker to {@code jackson-cbor}, which still reads that data. Pekko
 * allows this because the classes are bound to a subclass of its {@code JacksonSerializer}.
 */
public final class CborValueSerializer extends JacksonSerializer {
  /** The identifier is stored with each value, so it must never change. */
  public static final int IDENTIFIER = 47005;

  private static final String JACKSON_CBOR = "jackson-cbor";
  private static final int LARGE_VALUE_BYTES = 1 << 20;

  /**
   * The copy of each mapper of {@code jackson-cbor}. The nodes of a simulation share that mapper,
   * and would otherwise analyze the application's classes again at each restart.
   */
  private static final Map<ObjectMapper, ObjectMapper> COPIES =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final ClassValue<Boolean> bindings =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return isBound(type);
        }
      };

  /** Created when it is first needed; see {@link #readerOfOldData}. */
  private volatile @Nullable JacksonSerializer readerOfOldData;

  /** Created when it is first needed; see {@link #fromBinary(byte[], String)}. */
  private volatile @Nullable JacksonSerializer readerOfLargeValues;

  public CborValueSerializer(ExtendedActorSystem system) {
    super(system, JACKSON_CBOR, mapperOf(system));
  }

  public static CborValueSerializer of(Serialization serialization) {
    return (CborValueSerializer) serialization.serializerByIdentity().apply(IDENTIFIER);
  }

  private static ObjectMapper mapperOf(ExtendedActorSystem system) {
    return COPIES.computeIfAbsent(
        originalMapperOf(system),
        it -> keepingTimeZones(PlainValuesModule.addedToCopyOf(it), system));
  }

  private static ObjectMapper originalMapperOf(ExtendedActorSystem system) {
    return JacksonObjectMapperProvider.get(system)
        .getOrCreate(JACKSON_CBOR, Optional.of(new CBORFactory()));
  }

  /** By default, Jackson reads a {@code ZonedDateTime} or {@code OffsetDateTime} back in UTC. */
  private static ObjectMapper keepingTimeZones(ObjectMapper mapper, ExtendedActorSystem system) {
    var settings =
        JacksonObjectMapperProvider.configForBinding(JACKSON_CBOR, system.settings().config());
    var adjust = DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE;
    if (!settings.hasPath("deserialization-features." + adjust)) {
      mapper.disable(adjust);
    }
    var writeZone = SerializationFeature.WRITE_DATES_WITH_ZONE_ID;
    if (!settings.hasPath("serialization-features." + writeZone)) {
      mapper.enable(writeZone);
    }
    return mapper;
  }

  @Override
  public int identifier() {
    return IDENTIFIER;
  }

  /**
   * Jackson interns the names of fields, which makes small values faster to read. However, the keys
   * of a map count as names too, and interning a million of them takes a third of the time in which
   * a snapshot is read. Large values are therefore read without that feature.
   */
  @Override
  @SuppressWarnings("deprecation") // The builder that replaces disable() can't change a mapper.
  public Object fromBinary(byte[] bytes, String manifest) {
    if (bytes.length < LARGE_VALUE_BYTES) {
      return super.fromBinary(bytes, manifest);
    }
    var reader = readerOfLargeValues;
    if (reader == null) {
      var mapper = objectMapper().copy();
      mapper.getFactory().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES);
      reader = new JacksonSerializer(system(), JACKSON_CBOR, mapper) {};
      readerOfLargeValues = reader;
    }
    return reader.fromBinary(bytes, manifest);
  }

  /** Pekko's {@code jackson-cbor}, to which version 0.3.0 bound the marker. */
  public Serializer predecessor(Serialization serialization) {
    return serialization.serializerByIdentity().apply(super.identifier());
  }

  /**
   * Like {@code Serialization.deserialize}, but also reads what version 0.3.0 wrote for a class
   * with the marker after a field of that class has changed to one of PCollections.
   *
   * <p>The class is known only after the data is read, because a migration may rename it.
   */
  public Try<Object> deserialize(byte[] bytes, int serializerId, String manifest) {
    var result = extension().deserialize(bytes, serializerId, manifest);
    if (result.isSuccess() || serializerId != super.identifier()) {
      return result;
    }
    Try<Object> second =
        Try.apply(
            () ->
                Serialization$.MODULE$.withTransportInformation(
                    system(), () -> readerOfOldData().fromBinary(bytes, manifest)));
    if (second.isFailure()) {
      result.failed().get().addSuppressed(second.failed().get());
      return result;
    }
    return hasMarker(second.get()) ? second : result;
  }

  /** The serializer whose mapper reads other data of the class that {@link #deserialize} read. */
  public Serializer readerOf(int serializerId, Object value) {
    return serializerId == super.identifier() && hasMarker(value)
        ? readerOfOldData()
        : extension().serializerByIdentity().apply(serializerId);
  }

  private boolean hasMarker(@Nullable Object value) {
    return value != null
        && bindings.get(value.getClass())
        && extension().findSerializerFor(value) == this;
  }

  private Serialization extension() {
    return SerializationExtension.get(system());
  }

  /** {@code jackson-cbor} with readers for PCollections. Two threads may each create one. */
  private JacksonSerializer readerOfOldData() {
    var reader = readerOfOldData;
    if (reader == null) {
      var mapper = PlainValuesModule.onlyPCollectionsAddedToCopyOf(originalMapperOf(system()));
      reader = new JacksonSerializer(system(), JACKSON_CBOR, mapper) {};
      readerOfOldData = reader;
    }
    return reader;
  }

  /** An enum constant with a body has an anonymous class, which Jackson can't read. */
  @Override
  public String manifest(Object value) {
    var manifest = super.manifest(value);
    return value instanceof Enum<?> constant
            && value.getClass() != constant.getDeclaringClass()
            && manifest.equals(value.getClass().getName())
        ? constant.getDeclaringClass().getName()
        : manifest;
  }

  /**
   * Whether Pekko has a usable serializer for a value. Pekko's serializer for an {@code Optional}
   * needs one for the content as well.
   */
  public boolean hasBinding(Object value) {
    if (value instanceof Optional<?> optional && !optional.map(this::hasBinding).orElse(true)
        || value instanceof scala.Some<?> some && !hasBinding(some.value())) {
      return false;
    }
    return bindings.get(value.getClass());
  }

  private boolean isBound(Class<?> type) {
    // For a class that is only Serializable, such as an enum or a list, serializerFor would log
    // that the Java serializer is in use, even if that serializer is disabled.
    var hasCandidate =
        CollectionConverters.asJava(extension().bindings()).stream()
            .filter(binding -> !(binding._2() instanceof DisabledJavaSerializer))
            .anyMatch(binding -> binding._1().isAssignableFrom(type));
    if (!hasCandidate) {
      return false;
    }
    try {
      var serializer = extension().serializerFor(type);
      return !(serializer instanceof DisabledJavaSerializer);
    } catch (NotSerializableException e) {
      return false;
    }
  }

  /** See {@link DeclaredType#DeclaredType}. */
  public DeclaredType declaredType(Class<?> owner, Class<?> generic) {
    return new DeclaredType(objectMapper(), owner, generic);
  }

  public byte[] write(Object value, DeclaredType type) throws IOException {
    return JacksonSerializers.withActorRefs(system(), () -> compress(type.write(value)));
  }

  public Object read(byte[] bytes, DeclaredType type) throws IOException {
    return JacksonSerializers.withActorRefs(system(), () -> type.read(decompress(bytes)));
  }
}
