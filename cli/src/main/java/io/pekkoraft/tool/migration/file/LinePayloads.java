package io.pekkoraft.tool.migration.file;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.recovery.export.ExportLine;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.client.JsonEdit;
import io.pekkoraft.internal.store.client.PayloadJson;
import io.pekkoraft.tool.migration.CopyFailures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/**
 * Determines the bytes to store for a payload in an export file (see {@link ExportLine}). A line of
 * that file may give the payload as exact bytes ({@code base64}), in an editable form ({@code
 * json}), or in both forms.
 *
 * <p>To edit a payload, the user changes the JSON and renames {@code base64} to {@code original},
 * from which the unchanged values are then taken (see {@link JsonEdit}). JSON without these bytes
 * is rejected if it has a number, because a rounded number can look like any other. If {@code json}
 * differs from {@code base64}, using either could silently ignore an edit, so the line is rejected
 * too.
 */
final class LinePayloads {
  private static final ObjectMapper CBOR = new ObjectMapper(new CBORFactory());

  private LinePayloads() {}

  /**
   * Returns the payload to store.
   *
   * @param isExported false if the user has added the line, or converted the file from another
   *     journal. Such a payload has no {@code original} bytes, so only a number from 2^53 on that
   *     looks rounded is rejected
   */
  static Payload of(ExportLine.Value value, boolean isExported) {
    var json = value.json().filter(it -> !it.isNull());
    CopyFailures.require(
        json.isPresent() || !isEdited(value), "A payload needs `base64` or `json`.");
    try {
      var bytes =
          isEdited(value) ? encode(value, json.get(), isExported) : value.base64().orElseThrow();
      CopyFailures.require(
          isEdited(value) || json.isEmpty() || isShownBy(value, bytes, json.get()),
          "The `json` of a payload differs from its `base64`. To store the JSON, rename `base64` to"
              + " `original`. To store the bytes, delete `json`.");
      return new Payload(value.serializerId(), value.manifest(), Bytes.wrap(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns true if the payload has no {@code base64} value. An export contains the bytes of every
   * payload, so a user must have edited or written such a payload.
   */
  static boolean isEdited(ExportLine.Value value) {
    return value.base64().isEmpty();
  }

  private static byte[] encode(ExportLine.Value value, JsonNode json, boolean isExported)
      throws IOException {
    if (json.isTextual() && ReadablePayload.isText(value.serializerId(), value.manifest())) {
      return RecordOutput.utf8(json.textValue());
    }
    return switch (value.serializerId()) {
      case ReadablePayload.JACKSON_JSON -> edit(ExportFile.JSON, value, json, isExported);
      case ReadablePayload.JACKSON_CBOR, CborValueSerializer.IDENTIFIER ->
          edit(CBOR, value, json, isExported);
      default ->
          throw new IllegalStateException(
              "This payload of serializer " + value.serializerId() + " needs `base64`.");
    };
  }

  private static byte[] edit(
      ObjectMapper format, ExportLine.Value value, JsonNode json, boolean isExported)
      throws IOException {
    JsonNode stored = MissingNode.getInstance();
    if (value.original().isPresent()) {
      var bytes = Bytes.wrap(value.original().get());
      stored =
          PayloadJson.readExactly(
              format, new Payload(value.serializerId(), value.manifest(), bytes));
      CopyFailures.require(
          !stored.isMissingNode(),
          "The `original` of a payload can't be read with its serializer.");
    } else if (firstUnverifiable(json, isExported).orElse(null) instanceof JsonNode number) {
      throw new IllegalStateException(
          "The number "
              + number.asText()
              + " may have been rounded, as jq 1.6 does. To edit an exported payload, rename its"
              + " `base64` to `original` instead of deleting it. For any other payload, give the"
              + " bytes in `base64`.");
    }
    return format.writeValueAsBytes(JsonEdit.apply(stored, json, /* isBinary= */ format == CBOR));
  }

  private static Optional<JsonNode> firstUnverifiable(JsonNode json, boolean isExported) {
    return isExported ? JsonEdit.numbersIn(json).findFirst() : JsonEdit.firstPossiblyRounded(json);
  }

  private static boolean isShownBy(ExportLine.Value value, byte[] bytes, JsonNode json)
      throws IOException {
    var shown = ReadablePayload.of(value.serializerId(), value.manifest(), bytes);
    return shown.isPresent() && JsonEdit.isUnchanged(ExportFile.JSON.readTree(shown.get()), json);
  }
}
