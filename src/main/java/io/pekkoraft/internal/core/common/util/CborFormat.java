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
 * Encodes and decodes a Java record for storage on disk and for the network. The encoding is one
 * byte with the format version, followed by the record in CBOR. Every change of the record requires
 * a new format version.
 *
 * @param name the name of the record in error messages, such as {@code session table}
 * @param version the format version, from 1 to 127
 */
public record CborFormat<T extends Record>(String name, int version, Class<T> type) {
  private static final CBORMapper CBOR =
      strictMapper()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .defaultSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL))
          .build();

  /**
   * Returns a builder for a mapper that rejects missing or null fields of a record, trailing bytes,
   * and coercions such as from a string to a number.
   */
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
   * Decodes a record from {@code size} bytes that start at {@code offset}.
   *
   * @throws IllegalArgumentException if the bytes have a different format version or are so corrupt
   *     that they cannot be decoded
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
      // Do not keep the IOException as the cause, because the failure results from the content of
      // the bytes and is not an I/O error.
      var reason =
          e instanceof JacksonException jackson ? jackson.getOriginalMessage() : e.toString();
      throw malformed(
          "of " + size + " bytes is truncated or damaged: " + PrintableText.line(reason));
    }
  }

  /**
   * Returns an exception that reports an invalid record. {@code problem} completes the sentence
   * that starts with the record's name, for example {@code has a negative clock}.
   */
  public IllegalArgumentException malformed(String problem) {
    return new IllegalArgumentException("The " + name + " " + problem + ".");
  }
}
