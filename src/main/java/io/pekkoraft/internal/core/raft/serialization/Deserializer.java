package io.pekkoraft.internal.core.raft.serialization;

import com.fasterxml.jackson.databind.ObjectReader;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.jackson.NoActorRefs;
import io.pekkoraft.internal.core.common.jackson.RenamedFields;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serialization$;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;
import org.jspecify.annotations.Nullable;

/**
 * Deserializes the application's values, such as commands and events. {@link #read} returns the
 * same results and throws the same errors as Pekko Serialization, but it can also read PCollections
 * types from the {@code jackson-cbor} data of {@code CborSerializable} classes (see {@link
 * CborValueSerializer#deserialize}). There is one instance for each actor system. Thread-safe.
 *
 * <p>For each value, Pekko's Jackson serializers look up the value's class by name and check that
 * the class is allowed, which takes longer than parsing a small value. The outcome of both steps
 * depends only on the manifest. Once Pekko has accepted a manifest that needs no migration, this
 * class therefore parses later values with that manifest directly, using the serializer's {@code
 * ObjectMapper}.
 */
public final class Deserializer implements Extension {
  private static final ExtensionKey<Deserializer> KEY = new ExtensionKey<>(Deserializer::new);

  private final Serialization serialization;
  private final CborValueSerializer valueSerializer;
  private final DeclaredResults declaredResults;
  private final KnownClasses knownClasses;
  private final PrimitiveResults primitiveResults;
  private final boolean lacksRemoting;
  private final ChangedValueWarning changedValues = new ChangedValueWarning();

  /**
   * The cached Jackson readers for the manifests that Pekko has accepted. The map has at most one
   * reader for each serializer and class, so arbitrary incoming manifests cannot make it grow
   * without limit. The map is copied on each change.
   */
  private volatile Map<Format, ObjectReader> readers = Map.of();

  private record Format(int serializerId, String manifest) {}

  private Deserializer(ActorSystem<?> system) {
    this.serialization = SerializationExtension.get(system);
    this.valueSerializer = CborValueSerializer.of(serialization);
    this.declaredResults = new DeclaredResults(serialization);
    this.knownClasses = new KnownClasses(serialization);
    this.primitiveResults = new PrimitiveResults(serialization);
    this.lacksRemoting = NoActorRefs.appliesTo(system.settings().config());
  }

  /** Rejects a value with an {@code ActorRef} that other nodes would read as dead letters. */
  void requireUsableRefs(Object value) {
    if (lacksRemoting) {
      NoActorRefs.requireNoneIn(value);
    }
  }

  DeclaredResults declaredResults() {
    return declaredResults;
  }

  KnownClasses knownClasses() {
    return knownClasses;
  }

  PrimitiveResults primitiveResults() {
    return primitiveResults;
  }

  public static Deserializer of(Serialization serialization) {
    return KEY.apply(Adapter.toTyped(serialization.system()));
  }

  /**
   * Deserializes the result of a command or query. In addition to the values that {@link #read}
   * accepts, this method accepts a result that was serialized with its declared type (see {@link
   * DeclaredResults}). That format bypasses the serializer bindings, which otherwise restrict the
   * classes that may be deserialized, so it must not be accepted for any payload other than a
   * result.
   */
  Object readResult(byte[] bytes, int serializerId, String manifest) {
    return DeclaredResults.hasWritten(serializerId, manifest)
        ? declaredResults.read(bytes, manifest)
        : read(bytes, serializerId, manifest);
  }

  /**
   * Deserializes a value. If the serializer fails, its exception propagates, even if it is a
   * checked exception.
   */
  public Object read(byte[] bytes, int serializerId, String manifest) {
    var format = new Format(serializerId, manifest);
    var reader = readers.get(format);
    if (reader == null || JacksonSerializers.isCompressed(bytes)) {
      return readWithPekko(bytes, format);
    }
    return Serialization$.MODULE$
        .withTransportInformation(
            serialization.system(),
            () ->
                RenamedFields.read(
                    () -> parse(reader, bytes),
                    () -> valueSerializer.check(bytes, serializerId, manifest)))
        .orElseGet(() -> readWithPekko(bytes, format));
  }

  /**
   * Checks that a serializer can deserialize the bytes that it has just produced, and throws the
   * serializer's exception if it cannot.
   *
   * @return the deserialized value, or null if {@code serializer} is a {@link ManifestSerializer}.
   *     These serializers belong to the library and are covered by its tests, so they are not
   *     checked
   */
  public @Nullable Object requireReadable(byte[] bytes, Serializer serializer, String manifest) {
    return serializer instanceof ManifestSerializer
        ? null
        : read(bytes, serializer.identifier(), manifest);
  }

  /**
   * Performs the same check as {@link #requireReadable}, but exactly as version 0.3.0 of this
   * library did: with plain Pekko Serialization, and so without the added support for PCollections.
   *
   * <p>A peer needs this variant when it replays a log entry that a leader of that version
   * accepted. While it applies the entry, the state machine may start a timer, which holds a
   * command to apply later. That command has to pass this check. A check that failed originally
   * must fail again, or the replay could produce a different state.
   */
  @Nullable Object requireReadableInRelease030(
      byte[] bytes, Serializer serializer, String manifest) {
    return serializer instanceof ManifestSerializer
        ? null
        : serialization.deserialize(bytes, serializer.identifier(), manifest).get();
  }

  /**
   * From now on, checks every value that a {@link PekkoCommandCodec} of this actor system passes
   * directly to one of Pekko's Jackson serializers. If the deserialized copy differs from the
   * value, {@code listener} receives the difference. The test kit's simulator uses this method to
   * fail a test where a real node would at most log a warning.
   */
  public void reportChangedValuesTo(Consumer<RoundTripException> listener) {
    changedValues.reportAllTo(listener);
  }

  /**
   * Checks whether {@code readBack} returns a value that differs from {@code written}. A difference
   * normally causes a warning in the log. The check applies only to Jackson serializers, and
   * normally only to a sample of their values; see {@link ChangedValueWarning}.
   */
  void warnIfChanged(Object written, Serializer serializer, Supplier<Object> readBack) {
    if (JacksonSerializers.mapperOf(serializer).isPresent()) {
      changedValues.sample(serializer, written, readBack);
    }
  }

  private static Optional<Object> parse(ObjectReader reader, byte[] bytes) {
    try {
      return Optional.ofNullable(reader.readValue(bytes));
    } catch (IOException | RuntimeException reportedByPekko) {
      return Optional.empty();
    }
  }

  private Object readWithPekko(byte[] bytes, Format format) {
    if (format.serializerId() == RemotingWrappers.SERIALIZER_ID
        && !serialization.serializerByIdentity().contains(RemotingWrappers.SERIALIZER_ID)) {
      return RemotingWrappers.read(bytes, format.manifest(), this);
    }
    var value = valueSerializer.deserialize(bytes, format.serializerId(), format.manifest()).get();
    if (value != null && namesClassOf(value, format.manifest()) && !readers.containsKey(format)) {
      var serializer = valueSerializer.readerOf(format.serializerId(), value);
      JacksonSerializers.mapperOf(serializer)
          // Cache a reader only for the serializer's current manifest, because a manifest of
          // another version needs a migration, which only Pekko performs.
          .filter(mapper -> Serializers.manifestFor(serializer, value).equals(format.manifest()))
          .ifPresent(mapper -> remember(format, mapper.readerFor(value.getClass())));
    }
    return value;
  }

  private synchronized void remember(Format format, ObjectReader reader) {
    var extended = new LinkedHashMap<>(readers);
    extended.put(format, reader);
    readers = extended;
    if (format.serializerId() == CborValueSerializer.IDENTIFIER) {
      knownClasses.read(reader.getValueType().getRawClass(), format.manifest(), reader);
    }
  }

  /**
   * Returns true if the manifest is the class name of {@code value}, optionally followed by {@code
   * #} and a version. Returns false for a Scala singleton object, which Pekko looks up instead of
   * parsing it.
   */
  private static boolean namesClassOf(Object value, String manifest) {
    var name = value.getClass().getName();
    return manifest.startsWith(name)
        && (manifest.length() == name.length() || manifest.charAt(name.length()) == '#')
        && !name.endsWith("$");
  }
}
