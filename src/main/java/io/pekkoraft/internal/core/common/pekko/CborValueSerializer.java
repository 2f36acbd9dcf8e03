package io.pekkoraft.internal.core.common.pekko;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import io.pekkoraft.internal.core.common.jackson.AmbiguousDataException;
import io.pekkoraft.internal.core.common.jackson.DeclaredType;
import io.pekkoraft.internal.core.common.jackson.LosslessTypes;
import io.pekkoraft.internal.core.common.jackson.MissingTypeIds;
import io.pekkoraft.internal.core.common.jackson.NoActorRefs;
import io.pekkoraft.internal.core.common.jackson.PlainValuesModule;
import io.pekkoraft.internal.core.common.jackson.RenamedFields;
import io.pekkoraft.internal.core.common.jackson.TimeZones;
import java.io.IOException;
import java.io.NotSerializableException;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.Supplier;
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
 * The Pekko serializer for classes that implement the marker interface {@code CborSerializable}. It
 * is Pekko's {@code jackson-cbor} serializer plus {@link PlainValuesModule}, which lets sealed
 * types and ordered collections survive serialization without annotations.
 *
 * <p>Adding that module to {@code jackson-cbor} itself would change how the application's other
 * classes are stored, so this serializer has its own identifier and its own copy of the mapper. It
 * inherits all settings from {@code jackson-cbor}, including the application's modules, features,
 * migrations, compression and allowed classes.
 *
 * <p>Version 0.3.0 of this library bound {@code CborSerializable} directly to {@code jackson-cbor},
 * and data from that version is still read by {@code jackson-cbor}. For security, {@code
 * jackson-cbor} checks that the class of a stored value is explicitly allowed or is bound to a
 * {@code JacksonSerializer}. This serializer extends {@code JacksonSerializer}, so the {@code
 * CborSerializable} classes still pass that check.
 */
public final class CborValueSerializer extends JacksonSerializer {
  /**
   * The Pekko serializer id of this serializer. The id is stored with each value, so it must never
   * change.
   */
  public static final int IDENTIFIER = 47005;

  private static final String JACKSON_CBOR = "jackson-cbor";
  private static final int LARGE_VALUE_BYTES = 1 << 20;

  /**
   * A cache that maps each {@code jackson-cbor} mapper to the extended copy that this serializer
   * uses. The nodes of a simulation (a test that runs a whole cluster in one JVM) share one
   * original mapper, and without the cache, Jackson would analyze the application's classes again
   * each time a node restarts.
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

  private final LosslessTypes losslessTypes = new LosslessTypes(objectMapper());

  /** Reads the data that version 0.3.0 of this library wrote. */
  private final Variant oldData =
      new Variant(() -> PlainValuesModule.forOldDataOf(originalMapperOf(system())));

  private final Variant largeValues = new Variant(this::mapperWithoutInterning);
  private final Variant checking = new Variant(() -> RenamedFields.checkingCopyOf(objectMapper()));
  private final Variant checkingOldData =
      new Variant(() -> RenamedFields.checkingCopyOf(oldData.get().objectMapper()));

  /**
   * A variant of {@code jackson-cbor} with another mapper, which is created on first use. Two
   * threads may each create an instance, which is harmless.
   */
  private final class Variant {
    private final Supplier<ObjectMapper> mapper;
    private volatile @Nullable JacksonSerializer serializer;

    Variant(Supplier<ObjectMapper> mapper) {
      this.mapper = mapper;
    }

    JacksonSerializer get() {
      var result = serializer;
      if (result == null) {
        result = new JacksonSerializer(system(), JACKSON_CBOR, mapper.get()) {};
        serializer = result;
      }
      return result;
    }
  }

  public CborValueSerializer(ExtendedActorSystem system) {
    super(system, JACKSON_CBOR, mapperOf(system));
  }

  public static CborValueSerializer of(Serialization serialization) {
    return (CborValueSerializer) serialization.serializerByIdentity().apply(IDENTIFIER);
  }

  private static ObjectMapper mapperOf(ExtendedActorSystem system) {
    return COPIES.computeIfAbsent(
        originalMapperOf(system),
        it -> {
          var mapper = keepingTimeZones(PlainValuesModule.addedToCopyOf(it), system);
          return NoActorRefs.appliesTo(system.settings().config())
              ? mapper.registerModule(new NoActorRefs())
              : mapper;
        });
  }

  private static ObjectMapper originalMapperOf(ExtendedActorSystem system) {
    return JacksonObjectMapperProvider.get(system)
        .getOrCreate(JACKSON_CBOR, Optional.of(new CBORFactory()));
  }

  /**
   * Configures the mapper to preserve time zones, unless the application has set the relevant
   * Jackson features in its configuration. By default, Jackson reads a {@code ZonedDateTime} or an
   * {@code OffsetDateTime} back in UTC.
   */
  private static ObjectMapper keepingTimeZones(ObjectMapper mapper, ExtendedActorSystem system) {
    var settings =
        JacksonObjectMapperProvider.configForBinding(JACKSON_CBOR, system.settings().config());
    var adjust = DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE;
    if (!settings.hasPath("deserialization-features." + adjust)) {
      mapper.disable(adjust);
    }
    var writeZone = SerializationFeature.WRITE_DATES_WITH_ZONE_ID;
    if (!settings.hasPath("serialization-features." + writeZone)) {
      TimeZones.writeZoneIds(mapper);
    }
    return mapper;
  }

  @Override
  public int identifier() {
    return IDENTIFIER;
  }

  /** Returns true if the settings make this serializer compress large values. */
  public boolean isCompressing() {
    return !JacksonObjectMapperProvider.configForBinding(JACKSON_CBOR, system().settings().config())
        .getString("compression.algorithm")
        .equalsIgnoreCase("off");
  }

  public LosslessTypes losslessTypes() {
    return losslessTypes;
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) {
    return RenamedFields.read(
        () ->
            bytes.length < LARGE_VALUE_BYTES
                ? super.fromBinary(bytes, manifest)
                : largeValues.get().fromBinary(bytes, manifest),
        () -> check(bytes, IDENTIFIER, manifest));
  }

  /**
   * Reads data of this serializer or of {@link #predecessor} with the checking mapper of {@link
   * RenamedFields}.
   */
  public Object check(byte[] bytes, int serializerId, String manifest) {
    var reader = serializerId == IDENTIFIER ? checking : checkingOldData;
    return reader.get().fromBinary(bytes, manifest);
  }

  /**
   * Returns a mapper for large values. Jackson interns field names by default, which makes small
   * values faster to read. However, the keys of a map also count as field names, and interning a
   * million keys accounts for a third of the time needed to read a snapshot.
   */
  // The deprecated Jackson method is needed, because its replacement, a builder, cannot modify an
  // existing mapper.
  @SuppressWarnings("deprecation")
  private ObjectMapper mapperWithoutInterning() {
    var mapper = objectMapper().copy();
    mapper.getFactory().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES);
    return mapper;
  }

  /**
   * Returns Pekko's {@code jackson-cbor} serializer, to which version 0.3.0 of this library bound
   * {@code CborSerializable}.
   */
  public Serializer predecessor(Serialization serialization) {
    return serialization.serializerByIdentity().apply(super.identifier());
  }

  /**
   * Deserializes a value like {@code Serialization.deserialize}, with a fallback for data that
   * version 0.3.0 of this library wrote with {@code jackson-cbor}. That serializer normally cannot
   * read the data if the application has since changed a field to a PCollections type, and does not
   * notice a renamed field, so the read is repeated with a mapper that does both.
   *
   * <p>The fallback must not change how the application's other classes are read. The result of the
   * retry is therefore used only if its class is bound to this serializer, as {@code
   * CborSerializable} classes are by default. The binding can be checked only after the data has
   * been read, because a Jackson migration may rename the class.
   */
  public Try<Object> deserialize(byte[] bytes, int serializerId, String manifest) {
    var result = extension().deserialize(bytes, serializerId, manifest);
    if (serializerId != super.identifier() || result.isSuccess() && !hasMarker(result.get())) {
      return result;
    }
    Try<Object> second =
        Try.apply(() ->
            Serialization$.MODULE$.withTransportInformation(
                system(),
                () ->
                    RenamedFields.read(
                        () -> oldData.get().fromBinary(bytes, manifest),
                        () -> check(bytes, serializerId, manifest))));
    if (second.isSuccess()) {
      return hasMarker(second.get()) ? second : result;
    } else if (result.isSuccess() || second.failed().get() instanceof AmbiguousDataException) {
      return second;
    }
    result.failed().get().addSuppressed(second.failed().get());
    return result;
  }

  /**
   * Returns the serializer with which to read further data that has the same serializer id and
   * class as {@code value}. The value must be a result of {@link #deserialize}. For a value that
   * {@code jackson-cbor} wrote but whose class is now bound to this serializer, the result is the
   * variant of {@code jackson-cbor} that can also read PCollections.
   */
  public Serializer readerOf(int serializerId, Object value) {
    return serializerId == super.identifier() && hasMarker(value)
        ? oldData.get()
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

  /**
   * Returns the manifest of a value. For an enum constant with a body, the manifest normally names
   * the enum class, because Jackson cannot read the constant's anonymous class.
   */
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
   * Returns true if Pekko has a usable serializer for a value. For an {@code Optional} or a Scala
   * {@code Some}, the content must have a serializer as well, because Pekko's serializer for the
   * wrapper delegates to it.
   */
  public boolean hasBinding(Object value) {
    if (value instanceof Optional<?> optional && !optional.map(this::hasBinding).orElse(true)
        || value instanceof scala.Some<?> some && !hasBinding(some.value())) {
      return false;
    }
    return bindings.get(value.getClass());
  }

  public boolean hasBindingForClass(Class<?> type) {
    return bindings.get(type);
  }

  private boolean isBound(Class<?> type) {
    // Check the bindings before calling serializerFor. For a class that is only Serializable, such
    // as an enum or a list, serializerFor would log that the Java serializer is in use, even if
    // that serializer is disabled.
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

  /**
   * Returns a {@link DeclaredType}, which uses this serializer's mapper to read and write values of
   * one type. That type is the type argument that the class {@code owner} passes to its supertype
   * {@code generic}. For example, it is {@code List<String>} if {@code owner} implements {@code
   * Command<List<String>>} and {@code generic} is {@code Command}.
   */
  public DeclaredType declaredType(Class<?> owner, Class<?> generic) {
    return new DeclaredType(objectMapper(), owner, generic);
  }

  public byte[] write(Object value, DeclaredType type) throws IOException {
    return JacksonSerializers.withActorRefs(system(), () -> compress(type.write(value)));
  }

  public Object read(byte[] bytes, DeclaredType type) throws IOException {
    var plain = decompress(bytes);
    return JacksonSerializers.withActorRefs(
        system(),
        () ->
            RenamedFields.read(
                () -> MissingTypeIds.readAsDefault(() -> type.read(plain)),
                () ->
                    MissingTypeIds.readAsDefault(
                        () -> type.read(plain, checking.get().objectMapper()))));
  }
}
