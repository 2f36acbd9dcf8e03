package io.pekkoraft.internal.core.raft.serialization;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Writes and reads the results that Pekko's serializers for numbers, booleans and strings handle.
 * Every peer serializes the result of each command of a session, and the lookups and checks of the
 * general path cost several times as much as these serializers. The bytes are the same.
 */
@NullMarked
final class PrimitiveResults {
  private final List<Binding> bindings;

  @SuppressWarnings("ArrayRecordComponent") // Bindings are never compared.
  private record Binding(Class<?> type, Serializer serializer, byte[] header) {}

  PrimitiveResults(Serialization serialization) {
    this.bindings =
        Stream.of(
                binding(serialization, Long.class, "LongSerializer"),
                binding(serialization, Integer.class, "IntSerializer"),
                binding(serialization, Boolean.class, "BooleanSerializer"),
                binding(serialization, String.class, "StringSerializer"))
            .flatMap(found -> found)
            .toList();
  }

  /** Returns no binding if the application has bound the class to a serializer of its own. */
  private static Stream<Binding> binding(Serialization serialization, Class<?> type, String name) {
    return CollectionConverters.asJava(serialization.bindings()).stream()
        .filter(binding -> binding._1() == type)
        .map(binding -> binding._2())
        .filter(it -> it.getClass().getName().equals("org.apache.pekko.serialization." + name))
        .map(it -> new Binding(type, it, PekkoCommandCodec.header(it.identifier(), "")));
  }

  /** Returns the {@linkplain PekkoCommandCodec payload}, or null for a value of another class. */
  @Nullable Bytes tryWrite(Object value) {
    for (var binding : bindings) {
      if (binding.type() == value.getClass()) {
        var header = binding.header();
        var body = binding.serializer().toBinary(value);
        var payload = Arrays.copyOf(header, header.length + body.length);
        System.arraycopy(body, 0, payload, header.length, body.length);
        return Bytes.wrap(payload);
      }
    }
    return null;
  }

  /** Returns the value, or null for a payload of another serializer. */
  @Nullable Object tryRead(Bytes payload) {
    var end = payload.offset() + payload.size();
    for (var binding : bindings) {
      var header = binding.header();
      var body = payload.offset() + header.length;
      if (body <= end
          && Arrays.equals(header, 0, header.length, payload.array(), payload.offset(), body)) {
        return binding.serializer().fromBinary(Arrays.copyOfRange(payload.array(), body, end));
      }
    }
    return null;
  }
}
