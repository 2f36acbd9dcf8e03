package io.pekkoraft.internal.core.raft.serialization;

import com.fasterxml.jackson.databind.ObjectReader;
import io.pekkoraft.internal.core.common.jackson.CborStreams;
import io.pekkoraft.internal.core.common.jackson.RenamedFields;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serialization$;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the payloads of the {@code CborSerializable} classes that Pekko has accepted
 * before. For each value, Pekko finds the serializer, checks the class against its lists and builds
 * the manifest, although the outcome depends only on the class. This class remembers the resulting
 * header of the {@linkplain PekkoCommandCodec payload}, and calls the mapper directly. Thread-safe.
 */
final class KnownClasses {
  private static final int MAJOR_TYPE = 0xE0;
  private static final int MAP = 0xA0;

  private final Serialization serialization;
  private final CborValueSerializer serializer;
  private final CborStreams streams;
  private final boolean isCompressing;

  // Both are copied on each change, and have at most one entry for each class.
  private volatile Map<Class<?>, byte[]> headers = Map.of();
  private volatile Reader[] readers = {};

  @SuppressWarnings("ArrayRecordComponent") // Readers are never compared.
  private record Reader(Class<?> type, String manifest, byte[] header, ObjectReader reader) {
    /** Requires a CBOR map after the header, which rules out each compression format. */
    boolean canRead(Bytes payload) {
      var body = payload.offset() + header.length;
      return payload.size() > header.length
          && (payload.array()[body] & MAJOR_TYPE) == MAP
          && Arrays.equals(header, 0, header.length, payload.array(), payload.offset(), body);
    }
  }

  KnownClasses(Serialization serialization) {
    this.serialization = serialization;
    this.serializer = CborValueSerializer.of(serialization);
    this.streams = new CborStreams(JacksonSerializers.mapperOf(serializer).orElseThrow());
    this.isCompressing = serializer.isCompressing();
  }

  /** Records the header with which the serializer for {@code CborSerializable} writes a class. */
  void written(Class<?> type, byte[] header) {
    if (!isCompressing) {
      addHeader(type, header);
    }
  }

  private synchronized void addHeader(Class<?> type, byte[] header) {
    var extended = new LinkedHashMap<>(headers);
    extended.put(type, header);
    headers = extended;
  }

  /** Records that Pekko has read a class from a manifest that needs no migration. */
  synchronized void read(Class<?> type, String manifest, ObjectReader reader) {
    if (!hasReader(type)) {
      var header = PekkoCommandCodec.header(CborValueSerializer.IDENTIFIER, manifest);
      var extended = Arrays.copyOf(readers, readers.length + 1);
      extended[readers.length] = new Reader(type, manifest, header, reader);
      readers = extended;
    }
  }

  /** Returns true if a value of the class has been both written and read. */
  boolean hasRoundTripped(Class<?> type) {
    return headers.containsKey(type) && hasReader(type);
  }

  private boolean hasReader(Class<?> type) {
    for (var reader : readers) {
      if (reader.type() == type) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the payload, or null if the value's class is not known. The caller must have set
   * Pekko's transport information.
   */
  @Nullable Bytes tryWrite(Object value) throws IOException {
    var header = headers.get(value.getClass());
    return header == null ? null : Bytes.wrap(streams.write(header, value));
  }

  /**
   * Returns the value, or null if its class is not known or it cannot be parsed. The caller then
   * reads the payload with Pekko, which reports any error.
   */
  @Nullable Object tryRead(Bytes payload) {
    for (var reader : readers) {
      if (reader.canRead(payload)) {
        return Serialization$.MODULE$.withTransportInformation(
            serialization.system(), () -> readChecked(reader, payload));
      }
    }
    return null;
  }

  private @Nullable Object readChecked(Reader reader, Bytes payload) {
    var start = payload.offset() + reader.header().length;
    var end = payload.offset() + payload.size();
    return RenamedFields.<@Nullable Object, RuntimeException>read(
        () -> parse(reader.reader(), payload.array(), start, end),
        () ->
            serializer.check(
                Arrays.copyOfRange(payload.array(), start, end),
                CborValueSerializer.IDENTIFIER,
                reader.manifest()));
  }

  private @Nullable Object parse(ObjectReader reader, byte[] bytes, int start, int end) {
    try {
      return streams.read(reader, bytes, start, end - start);
    } catch (IOException | RuntimeException reportedByPekko) {
      return null;
    }
  }
}
