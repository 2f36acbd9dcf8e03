package io.pekkoraft.tool.migration.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.store.client.PayloadJson;
import java.io.IOException;
import java.io.StringWriter;
import java.util.Optional;

/**
 * Renders a serialized payload as JSON, without using the application's classes or settings.
 * Because the result depends only on the stored payload, an import computes the same JSON as the
 * export did, and can detect whether a user has edited the JSON in the export file.
 */
public final class ReadablePayload {
  /**
   * The identifier of Pekko's serializer for strings. The next three constants are also identifiers
   * of Pekko's serializers.
   */
  private static final int STRING = 20;

  static final int JACKSON_JSON = 31;
  static final int JACKSON_CBOR = 33;
  private static final int QUERY_OFFSET = 39;

  /**
   * The first byte of an object that Jackson has encoded as CBOR. An application may register
   * Jackson serializers under additional identifiers, so their payloads are recognized by the first
   * byte.
   */
  private static final byte CBOR_OBJECT = (byte) 0xbf;

  /**
   * The maximum size of a payload after decompression. The limit bounds the memory that a highly
   * compressed payload can consume.
   */
  private static final int MAX_BYTES = 128 << 20;

  /**
   * The limits for parsing a payload. The nesting depth is restricted because jq 1.6 rejects a
   * whole file if the objects in one line are nested more than 128 levels deep.
   */
  private static final StreamReadConstraints LIMITS =
      StreamReadConstraints.builder().maxStringLength(MAX_BYTES).maxNestingDepth(100).build();

  private static final JsonFactory JSON =
      JsonFactory.builder().streamReadConstraints(LIMITS).build();
  private static final JsonFactory CBOR =
      CBORFactory.builder().streamReadConstraints(LIMITS).build();

  private ReadablePayload() {}

  static boolean isText(int serializerId, String manifest) {
    return serializerId == STRING || isSequence(serializerId, manifest);
  }

  static boolean isSequence(int serializerId, String manifest) {
    return serializerId == QUERY_OFFSET && manifest.equals("SEQ");
  }

  /**
   * Returns the payload as JSON on one line, with numbers in full precision. Returns empty if the
   * payload is not recognized as a string, a sequence offset, JSON or CBOR, or if it cannot be
   * decoded, for example because of the limits on size and nesting.
   */
  public static Optional<String> of(int serializerId, String manifest, byte[] bytes) {
    if (isText(serializerId, manifest)) {
      return Optional.of(TextNode.valueOf(new String(bytes, UTF_8)).toString());
    }
    try {
      var plain = PayloadJson.uncompressed(bytes, MAX_BYTES);
      if (plain.length == 0) {
        return Optional.empty();
      } else if (serializerId == JACKSON_CBOR
          || serializerId == CborValueSerializer.IDENTIFIER
          || plain[0] == CBOR_OBJECT) {
        return copy(CBOR, plain);
      }
      return serializerId == JACKSON_JSON || plain[0] == '{' ? copy(JSON, plain) : Optional.empty();
    } catch (IOException | RuntimeException notOfJackson) {
      return Optional.empty();
    }
  }

  private static Optional<String> copy(JsonFactory format, byte[] bytes) throws IOException {
    var text = new StringWriter();
    try (var in = format.createParser(bytes);
        var out = JSON.createGenerator(text)) {
      do {
        in.nextToken();
        out.copyCurrentEventExact(in);
      } while (!in.getParsingContext().inRoot());
      if (in.nextToken() != null) {
        return Optional.empty();
      }
    }
    // Encode and decode the text, so that an unpaired surrogate becomes a question mark. The export
    // file is written in UTF-8, which cannot represent an unpaired surrogate.
    return Optional.of(new String(text.toString().getBytes(UTF_8), UTF_8));
  }
}
