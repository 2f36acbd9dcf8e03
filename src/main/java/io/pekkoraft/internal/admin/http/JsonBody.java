package io.pekkoraft.internal.admin.http;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.PeerId;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/**
 * The body of an admin request: a JSON object with known fields. An empty body is an object without
 * fields. Unknown fields are rejected, because a misspelled one would otherwise be ignored.
 */
final class JsonBody {
  /** The maximum size of a body that {@link #of} accepts, in bytes. */
  static final int MAX_BYTES = 64 * 1024;

  private static final ObjectMapper JSON =
      new ObjectMapper()
          .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private final ObjectNode object;

  private JsonBody(ObjectNode object) {
    this.object = object;
  }

  /**
   * Parses the body of a request.
   *
   * @param fields the names of the fields that the object may have
   * @throws ProblemException 400 when the body is not a JSON object or has an unknown field, 413
   *     when it is larger than {@link #MAX_BYTES}
   */
  static JsonBody of(HttpRequest request, String... fields) {
    // RaftHttp has read the body into memory.
    var bytes = ((HttpEntity.Strict) request.entity()).getData().toArray();
    var size = bytes.length;
    if (size > MAX_BYTES) {
      throw new ProblemException(
          StatusCodes.CONTENT_TOO_LARGE,
          "The body of this request may have at most "
              + MAX_BYTES
              + " bytes, but has "
              + size
              + ".");
    }

    if (bytes.length == 0) {
      return new JsonBody(RaftJson.object());
    }
    if (!(parse(bytes) instanceof ObjectNode object)) {
      throw badRequest("The body is not a JSON object.");
    }
    object.fieldNames().forEachRemaining(name -> requireKnown(name, Arrays.asList(fields)));
    return new JsonBody(object);
  }

  private static JsonNode parse(byte[] bytes) {
    try {
      return JSON.readTree(bytes);
    } catch (JsonProcessingException e) {
      throw badRequest("The body is not JSON: " + e.getOriginalMessage());
    } catch (IOException e) {
      // Jackson throws a plain IOException if, for example, the body has an unsupported encoding.
      throw badRequest("The body is not JSON: " + e.getMessage());
    }
  }

  private static void requireKnown(String name, List<String> fields) {
    if (!fields.contains(name)) {
      throw badRequest("Unknown field \"" + name + "\". The known fields are " + fields + ".");
    }
  }

  Optional<PeerId> peer(String field) {
    return Optional.ofNullable(object.get(field)).map(value -> peer(field, value));
  }

  /**
   * The peer ids in a list field, which must not contain duplicates; empty when the field is
   * missing.
   */
  SortedSet<PeerId> peers(String field) {
    var peers = new TreeSet<PeerId>();
    var list = object.get(field);
    if (list == null) {
      return peers;
    }
    if (!list.isArray()) {
      throw badRequest("\"" + field + "\" must be a list of peer ids, as in [\"p4\"].");
    }
    for (var value : list) {
      if (!peers.add(peer(field, value))) {
        throw badRequest("\"" + field + "\" contains " + value + " twice.");
      }
    }
    return peers;
  }

  /** The strings of a required list field. */
  SortedSet<String> texts(String field) {
    var list = object.path(field);
    var texts = new TreeSet<String>();
    list.forEach(value -> texts.add(value.isTextual() ? value.textValue() : ""));
    if (!list.isArray() || texts.contains("")) {
      throw badRequest("\"" + field + "\" must be a list of names, as in [\"n4\"].");
    }
    return texts;
  }

  /** The text of a required field, which must not be blank. */
  String text(String field) {
    var value = object.get(field);
    if (value == null || !value.isTextual() || value.textValue().isBlank()) {
      throw badRequest("\"" + field + "\" is missing, blank, or not a string.");
    }
    return value.textValue();
  }

  /** A string, which may be empty; nothing if the field is missing. */
  Optional<String> optionalText(String field) {
    var value = Optional.ofNullable(object.get(field));
    if (value.isPresent() && !value.get().isTextual()) {
      throw badRequest("\"" + field + "\" must be a string.");
    }
    return value.map(JsonNode::textValue);
  }

  /** The value of a required integer field. */
  long requiredNumber(String field) {
    var value = object.path(field);
    if (!value.isIntegralNumber() || !value.canConvertToLong()) {
      throw badRequest("\"" + field + "\" is missing, or is not a 64-bit integer.");
    }
    return value.longValue();
  }

  private static PeerId peer(String field, JsonNode value) {
    if (!value.isTextual()) {
      throw badRequest("\"" + field + "\" must contain peer ids, which are strings.");
    }
    try {
      return PeerId.of(value.textValue());
    } catch (IllegalArgumentException e) {
      throw badRequest("\"" + field + "\": " + e.getMessage());
    }
  }

  /** The value of an optional integer field, which must not be negative. */
  OptionalLong optionalNumber(String field) {
    var value = object.get(field);
    if (value == null) {
      return OptionalLong.empty();
    }
    if (!value.isIntegralNumber() || !value.canConvertToLong() || value.longValue() < 0) {
      throw badRequest("\"" + field + "\" must be a 64-bit integer that is not negative.");
    }
    return OptionalLong.of(value.longValue());
  }

  private static ProblemException badRequest(String detail) {
    return new ProblemException(StatusCodes.BAD_REQUEST, detail);
  }
}
