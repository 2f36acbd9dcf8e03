package io.pekkoraft.internal.core.raft.serialization;

import com.fasterxml.jackson.databind.ObjectReader;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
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
 * Deserializes the application's values, with the results and errors of Pekko Serialization.
 * Thread-safe.
 *
 * <p>For each value, Pekko's Jackson serializers look up its class by name and check that the class
 * is allowed, which takes longer than parsing a small value. Both depend only on the manifest. So
 * once Pekko has accepted a manifest that needs no migration, later values with that manifest are
 * parsed directly with the serializer's {@code ObjectMapper}.
 */
public final class Deserializer implements Extension {
  private static final ExtensionKey<Deserializer> KEY = new ExtensionKey<>(Deserializer::new);

  private final Serialization serialization;
  private final CborValueSerializer valueSerializer;
  private final DeclaredResults declaredResults;
  private final ChangedValueWarning changedValues = new ChangedValueWarning();

  /** At most one for each serializer and class, whatever manifests arrive. Copied on write. */
  private volatile Map<Format, ObjectReader> readers = Map.of();

  private record Format(int serializerId, String manifest) {}

  private Deserializer(ActorSystem<?> system) {
    this.serialization = SerializationExtension.get(system);
    this.valueSerializer = CborValueSerializer.of(serialization);
    this.declaredResults = new DeclaredResults(serialization);
  }

  DeclaredResults declaredResults() {
    return declaredResults;
  }

  public static Deserializer of(Serialization serialization) {
    return KEY.apply(Adapter.toTyped(serialization.system()));
  }

  /**
   * Like {@link #read}, but also accepts a value of the type that a command or query declares as
   * its result. Such a type needs no serializer binding, so no other payload may use it.
   */
  Object readResult(byte[] bytes, int serializerId, String manifest) {
    return DeclaredResults.hasWritten(serializerId, manifest)
        ? declaredResults.read(bytes, manifest)
        : read(bytes, serializerId, manifest);
  }

  /** Returns the value, or throws the exception of its serializer, even a checked one. */
  public Object read(byte[] bytes, int serializerId, String manifest) {
    var format = new Format(serializerId, manifest);
    var reader = readers.get(format);
    if (reader == null || JacksonSerializers.isCompressed(bytes)) {
      return readWithPekko(bytes, format);
    }
    return Serialization$.MODULE$
        .withTransportInformation(serialization.system(), () -> parse(reader, bytes))
        .orElseGet(() -> readWithPekko(bytes, format));
  }

  /**
   * Throws the serializer's exception if it can't read its own output.
   *
   * @return the value that was read; null for the library's own types, which tests cover
   */
  public @Nullable Object requireReadable(byte[] bytes, Serializer serializer, String manifest) {
    return serializer instanceof ManifestSerializer
        ? null
        : read(bytes, serializer.identifier(), manifest);
  }

  /** Like {@link #requireReadable}, but fails for all that version 0.3.0 could not read. */
  @Nullable Object requireReadableInRelease030(
      byte[] bytes, Serializer serializer, String manifest) {
    return serializer instanceof ManifestSerializer
        ? null
        : serialization.deserialize(bytes, serializer.identifier(), manifest).get();
  }

  /**
   * Compares every value that this actor system encodes with its copy, and passes each change to
   * {@code listener}. The simulator uses this to fail a run, where a real node logs a warning.
   */
  public void reportChangedValuesTo(Consumer<RoundTripException> listener) {
    changedValues.reportAllTo(listener);
  }

  /** See {@link ChangedValueWarning}. */
  void warnIfChanged(Object written, byte[] bytes, Serializer serializer, String manifest) {
    if (JacksonSerializers.mapperOf(serializer).isPresent()) {
      changedValues.sample(
          serializer, written, () -> readResult(bytes, serializer.identifier(), manifest));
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
    var value = valueSerializer.deserialize(bytes, format.serializerId(), format.manifest()).get();
    if (value != null && namesClassOf(value, format.manifest()) && !readers.containsKey(format)) {
      var serializer = valueSerializer.readerOf(format.serializerId(), value);
      JacksonSerializers.mapperOf(serializer)
          // A manifest of another version than the current one needs a migration.
          .filter(mapper -> Serializers.manifestFor(serializer, value).equals(format.manifest()))
          .ifPresent(mapper -> remember(format, mapper.readerFor(value.getClass())));
    }
    return value;
  }

  private synchronized void remember(Format format, ObjectReader reader) {
    var extended = new LinkedHashMap<>(readers);
    extended.put(format, reader);
    readers = extended;
  }

  /** False for a Scala object, which Pekko looks up instead of parsing it. */
  private static boolean namesClassOf(Object value, String manifest) {
    var name = value.getClass().getName();
    return manifest.startsWith(name)
        && (manifest.length() == name.length() || manifest.charAt(name.length()) == '#')
        && !name.endsWith("$");
  }
}
