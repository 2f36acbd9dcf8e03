package io.pekkoraft.internal.store.client;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.store.Payload;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Comparator;
import java.util.zip.GZIPInputStream;
import net.jpountz.lz4.LZ4Factory;

/**
 * Parses payloads that Pekko's Jackson serializers have written, in JSON or CBOR and possibly
 * compressed, into JSON trees that keep the full precision of numbers. This requires neither an
 * actor system nor the application's classes.
 */
public final class PayloadJson {
  /**
   * The maximum uncompressed size of a payload that is parsed, in bytes. The resulting tree needs
   * several times as much heap.
   */
  private static final int MAX_BYTES = 32 << 20;

  private static final byte GZIP_FIRST_BYTE = 0x1f;

  /**
   * The size of the header that Pekko writes before LZ4 data. The header consists of a magic number
   * and the uncompressed size.
   */
  private static final int LZ4_HEADER_BYTES = 2 * Integer.BYTES;

  private PayloadJson() {}

  /**
   * Parses a payload into a tree in which all fractional numbers are decimals. Throws an unchecked
   * exception if the payload is malformed or too large.
   */
  static JsonNode read(ObjectMapper mapper, Payload payload) {
    return read(mapper.reader(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS), payload);
  }

  /**
   * Parses a payload into a tree that is meant to be written back. For CBOR, the tree therefore
   * distinguishes binary floating-point numbers from decimals. Returns a missing node if the
   * payload is malformed or too large.
   */
  public static JsonNode readExactly(ObjectMapper mapper, Payload payload) {
    try {
      return isBinary(mapper)
          ? read(
              mapper.reader().without(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS), payload)
          : read(mapper, payload);
    } catch (RuntimeException malformed) {
      return MissingNode.getInstance();
    }
  }

  static boolean isBinary(ObjectMapper mapper) {
    return mapper.getFactory().canHandleBinaryNatively();
  }

  /**
   * Returns true if two payloads have the same fields, and their values have the same types and
   * digits. Also returns true if neither payload can be parsed.
   */
  static boolean isSame(ObjectMapper mapper, Payload one, Payload other) {
    Comparator<JsonNode> exactly = (a, b) -> a.equals(b) && a.asText().equals(b.asText()) ? 0 : 1;
    return readExactly(mapper, one).equals(exactly, readExactly(mapper, other));
  }

  private static JsonNode read(ObjectReader reader, Payload payload) {
    try {
      var bytes = uncompressed(payload.bytes().toArray(), MAX_BYTES);
      requireSmall(bytes.length, MAX_BYTES);
      return reader
          .forType(JsonNode.class)
          .with(new JsonNodeFactory(/* bigDecimalExact= */ true))
          .readValue(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the size of a payload before compression, in bytes. For a compressed payload, this is
   * the size that the payload itself declares, which is not verified. For zstd, which {@link
   * #uncompressed} rejects, it is the compressed size.
   */
  public static int uncompressedSize(byte[] bytes) {
    if (bytes.length < LZ4_HEADER_BYTES
        || !JacksonSerializers.isCompressed(bytes)
        || JacksonSerializers.isZstd(bytes)) {
      return bytes.length;
    }
    var buffer = ByteBuffer.wrap(bytes);
    return bytes[0] == GZIP_FIRST_BYTE
        ? buffer.order(ByteOrder.LITTLE_ENDIAN).getInt(bytes.length - Integer.BYTES)
        : buffer.getInt(Integer.BYTES);
  }

  /**
   * Decompresses a payload that was compressed with gzip or LZ4. An uncompressed payload is
   * returned unchanged.
   *
   * @throws IOException if decompression would produce more than {@code maxBytes} bytes, or if the
   *     gzip data is malformed, or if the payload was compressed with zstd
   */
  public static byte[] uncompressed(byte[] bytes, int maxBytes) throws IOException {
    if (!JacksonSerializers.isCompressed(bytes)) {
      return bytes;
    } else if (JacksonSerializers.isZstd(bytes)) {
      throw new IOException("A payload that is compressed with zstd is not converted to JSON.");
    } else if (bytes[0] == GZIP_FIRST_BYTE) {
      try (var in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
        var plain = in.readNBytes(maxBytes + 1);
        requireSmall(plain.length, maxBytes);
        return plain;
      }
    }
    var size = uncompressedSize(bytes);
    requireSmall(size, maxBytes);
    var lz4 = LZ4Factory.safeInstance().safeDecompressor();
    return lz4.decompress(bytes, LZ4_HEADER_BYTES, bytes.length - LZ4_HEADER_BYTES, size);
  }

  private static void requireSmall(int size, int maxBytes) throws IOException {
    if (size > maxBytes) {
      throw new IOException(
          "A payload above " + (maxBytes >> 20) + " MiB is not converted to JSON.");
    }
  }
}
