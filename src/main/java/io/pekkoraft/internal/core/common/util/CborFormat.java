package io.pekkoraft.internal.core.common.util;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * The format of a record on disk and on the wire: one byte with the format version, and the record
 * in CBOR. Every change of the record needs a new format version.
 *
 * @param name what error messages call the record, such as {@code session table}
 * @param version the format version, from 1 to 127
 */
public record CborFormat<T extends Record>(String name, int version, Class<T> type) {
  private static final CBORMapper CBOR =
      strictMapper()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .defaultSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL))
          .build();

  /** Begins a mapper that rejects missing fields, nulls, coercions and trailing bytes. */
  public static CBORMapper.Builder strictMapper() {
    return CBORMapper.builder()
        .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
        .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
        .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS);
  }

  public byte[] encode(T value) {
    var out = new ByteArrayOutputStream();
    out.write(version);
    try {
      CBOR.writeValue(out, value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  /**
   * @throws IllegalArgumentException if the bytes have another format version or are damaged
   */
  public T decode(byte[] bytes, int offset, int size) {
    if (size == 0) {
      throw malformed("is empty");
    }
    if (bytes[offset] != version) {
      throw malformed(
          "has the format version "
              + bytes[offset]
              + ", but this peer supports only "
              + version
              + ". Run this peer with the version of Pekko Raft that wrote it");
    }
    try {
      var value = CBOR.readValue(bytes, offset + 1, size - 1, type);
      if (value == null) {
        throw malformed("is empty");
      }
      return value;
    } catch (IOException e) {
      // Not kept as the cause: damaged bytes fail in the same way on every peer, unlike I/O.
      var reason =
          e instanceof JacksonException jackson ? jackson.getOriginalMessage() : e.toString();
      throw malformed(
          "of " + size + " bytes is truncated or damaged: " + PrintableText.line(reason));
    }
  }

  /** The exception for a record with a problem, such as {@code has a negative clock}. */
  public IllegalArgumentException malformed(String problem) {
    return new IllegalArgumentException("The " + name + " " + problem + ".");
  }
}
