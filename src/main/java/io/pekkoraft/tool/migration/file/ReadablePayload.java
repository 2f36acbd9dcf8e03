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
 * Shows a payload as JSON, without the application's classes and settings. So an import gets the
 * same JSON from the same bytes as the export did, and can tell whether it was edited.
 */
public final class ReadablePayload {
  /** The ids of Pekko's serializers. */
  private static final int STRING = 20;

  static final int JACKSON_JSON = 31;
  static final int JACKSON_CBOR = 33;
  private static final int QUERY_OFFSET = 39;

  /** An application may give Jackson further ids. Their payloads begin like any object of it. */
  private static final byte CBOR_OBJECT = (byte) 0xbf;

  /** Bounds the memory for a payload that was compressed very well. */
  private static final int MAX_BYTES = 128 << 20;

  /** jq 1.6 refuses a whole file if one line has objects within objects, 128 deep. */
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

  /** JSON on one line, with all digits of its numbers; empty for bytes of any other kind. */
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
    // Half of a surrogate pair becomes a question mark, as it would in the file.
    return Optional.of(new String(text.toString().getBytes(UTF_8), UTF_8));
  }
}
