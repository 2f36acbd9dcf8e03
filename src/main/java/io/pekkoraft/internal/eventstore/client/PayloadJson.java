package io.pekkoraft.internal.eventstore.client;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.pekkoraft.internal.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.eventstore.Payload;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import net.jpountz.lz4.LZ4Factory;

/**
 * Reads the output of Pekko's Jackson serializers as JSON, with all digits of its numbers. It needs
 * neither an actor system nor the application's classes.
 */
public final class PayloadJson {
  /** By Pekko's serializer ids. Up to Akka 2.6.4, the CBOR serializer had id 32, and wrote JSON. */
  private static final Map<Integer, ObjectMapper> MAPPERS =
      Map.of(31, new ObjectMapper(), 32, new ObjectMapper(), 33, new CBORMapper());

  /** The tree takes several times as much heap. */
  private static final int MAX_BYTES = 32 << 20;

  private static final byte GZIP_FIRST_BYTE = 0x1f;

  /** Pekko writes a magic number, and then the uncompressed size. */
  private static final int LZ4_HEADER_BYTES = 2 * Integer.BYTES;

  private PayloadJson() {}

  /** Empty if the payload has another serializer, is malformed, or exceeds 32 MiB uncompressed. */
  public static Optional<JsonNode> of(Payload payload) {
    try {
      return Optional.ofNullable(MAPPERS.get(payload.serializerId()))
          .map(mapper -> read(mapper, payload));
    } catch (RuntimeException unreadable) {
      return Optional.empty();
    }
  }

  /** Throws if the payload is malformed or too large. */
  static JsonNode read(ObjectMapper mapper, Payload payload) {
    try {
      var bytes = uncompressed(payload.bytes().toArray());
      requireSmall(bytes.length);
      return mapper
          .readerFor(JsonNode.class)
          .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .with(new JsonNodeFactory(/* bigDecimalExact= */ true))
          .readValue(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] uncompressed(byte[] bytes) throws IOException {
    if (!JacksonSerializers.isCompressed(bytes)) {
      return bytes;
    } else if (bytes[0] == GZIP_FIRST_BYTE) {
      try (var in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
        return in.readNBytes(MAX_BYTES + 1);
      }
    }
    var size = ByteBuffer.wrap(bytes).getInt(Integer.BYTES);
    requireSmall(size);
    var lz4 = LZ4Factory.safeInstance().safeDecompressor();
    return lz4.decompress(bytes, LZ4_HEADER_BYTES, bytes.length - LZ4_HEADER_BYTES, size);
  }

  private static void requireSmall(int size) throws IOException {
    if (size > MAX_BYTES) {
      throw new IOException("A payload above 32 MiB is not converted to JSON.");
    }
  }
}
