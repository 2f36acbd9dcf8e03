package io.pekkoraft.internal.node.http;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.type.LogicalType;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Parses the JSON body of an admin request into a record. Parsing is strict: unknown fields,
 * duplicate fields, values of the wrong type and nulls in top-level fields are rejected, because
 * the request could otherwise do something that its sender did not intend. For example, a
 * misspelled optional field causes status 400 instead of being ignored.
 *
 * <p>An empty body is read as an object without fields, and a missing field of type {@code
 * SortedSet} is read as an empty set.
 */
final class JsonBody {
  static final int MAX_BYTES = 64 * 1024;

  private static final ObjectMapper STRICT =
      AdminJson.builder()
          .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
          .withCoercionConfig(
              LogicalType.Textual,
              text ->
                  Stream.of(
                          CoercionInputShape.Integer,
                          CoercionInputShape.Float,
                          CoercionInputShape.Boolean)
                      .forEach(shape -> text.setCoercion(shape, CoercionAction.Fail)))
          .build();

  private JsonBody() {}

  /**
   * Parses the body of the request as a record of the given type.
   *
   * @throws ProblemException with status 400 if the body does not match the type, or with status
   *     413 if the body exceeds {@link #MAX_BYTES}
   */
  static <T extends Record> T of(HttpRequest request, Class<T> type) {
    var object = parse(request);
    object.fieldNames().forEachRemaining(name -> requireNoNull(name, object.get(name)));
    for (var field : type.getRecordComponents()) {
      if (Set.class.isAssignableFrom(field.getType())) {
        requireDistinctValues(field.getName(), object.path(field.getName()));
      }
      if (field.getType() == SortedSet.class && !object.has(field.getName())) {
        object.putArray(field.getName());
      }
    }
    try {
      return STRICT.convertValue(object, type);
    } catch (IllegalArgumentException e) {
      throw ProblemException.badRequest(
          e.getCause() instanceof JsonMappingException mismatch && !mismatch.getPath().isEmpty()
              ? describe(mismatch, object)
              : ExceptionCauses.root(e).getMessage());
    }
  }

  private static ObjectNode parse(HttpRequest request) {
    // The cast is safe, because RequestBodyLimit has already read the body into memory.
    var bytes = ((HttpEntity.Strict) request.entity()).getData().toArray();
    if (bytes.length > MAX_BYTES) {
      throw new ProblemException(
          HttpProblem.CONTENT_TOO_LARGE,
          String.format(
              Locale.ROOT,
              "The body may have at most %s bytes, but has %s.",
              MAX_BYTES,
              bytes.length));
    }
    try {
      var json = bytes.length == 0 ? STRICT.createObjectNode() : STRICT.readTree(bytes);
      if (!json.isObject()) {
        throw ProblemException.badRequest("The body is not a JSON object.");
      }
      return (ObjectNode) json;
    } catch (IOException | NumberFormatException e) {
      var reason =
          e instanceof JsonProcessingException syntax
              ? syntax.getOriginalMessage()
              : e.getMessage();
      throw ProblemException.badRequest("The body is not JSON: " + reason);
    }
  }

  private static void requireNoNull(String name, JsonNode field) {
    for (var value : field.isArray() ? field : List.of(field)) {
      if (value.isNull()) {
        throw ProblemException.badRequest("\"" + name + "\" must not be null or contain null.");
      }
    }
  }

  private static void requireDistinctValues(String name, JsonNode field) {
    var seen = new HashSet<JsonNode>();
    for (var value : field) {
      if (!seen.add(value)) {
        throw ProblemException.badRequest("\"" + name + "\" must not contain duplicate values.");
      }
    }
  }

  private static String describe(JsonMappingException mismatch, JsonNode object) {
    var name = mismatch.getPath().get(0).getFieldName();
    if (mismatch instanceof UnrecognizedPropertyException unknown) {
      return String.format(
          Locale.ROOT,
          "Unknown field \"%s\". The known fields are %s.",
          name,
          unknown.getKnownPropertyIds());
    }
    if (mismatch.getCause() instanceof IllegalArgumentException invalid) {
      return "\"" + name + "\": " + invalid.getMessage();
    }
    return "\""
        + name
        + (object.has(name) ? "\" has the wrong type, or is out of range." : "\" is missing.");
  }
}
