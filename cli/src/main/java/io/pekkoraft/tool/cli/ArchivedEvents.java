package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.ops.adminapi.EntityApi.Item;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ShownPayload;
import io.pekkoraft.internal.store.client.StoredEvent;
import io.pekkoraft.tool.migration.file.ReadablePayload;
import java.util.Optional;

/**
 * Converts events that the command-line tool has read from the archive (the continuous backup) into
 * the form that {@code ctl events} prints. Unlike a node, the tool does not have the application's
 * serializers, so it can decode only payloads in generic formats such as JSON, CBOR and plain
 * strings.
 */
final class ArchivedEvents {
  private static final ObjectReader JSON =
      new ObjectMapper()
          .reader(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .with(new JsonNodeFactory(/* bigDecimalExact= */ true));

  private ArchivedEvents() {}

  static Item itemOf(StoredEvent event) {
    return new Item(
        event.persistenceId(),
        Optional.of(event.sequenceNr()),
        Optional.empty(),
        Optional.of(Long.toString(event.offset())),
        event.timestamp(),
        Optional.of(event.adapterManifest()),
        event.tags().stream().sorted().toList(),
        payloadOf(event));
  }

  private static ShownPayload payloadOf(StoredEvent event) {
    var bytes = event.bytes().toArray();
    var value =
        ReadablePayload.of(event.serializerId(), event.manifest(), bytes)
            .flatMap(ArchivedEvents::parse);
    return new ShownPayload(
        event.serializerId(),
        event.manifest(),
        bytes.length,
        Optional.of(bytes),
        value.filter(it -> !it.isTextual()),
        value.filter(JsonNode::isTextual).map(it -> PrintableText.of(it.asText())),
        value.isPresent()
            ? Optional.empty()
            : Optional.of(
                "Only the application can decode the payload. With --json, the output includes the"
                    + " serialized bytes."));
  }

  private static Optional<JsonNode> parse(String json) {
    try {
      return Optional.of(JSON.readTree(json));
    } catch (JsonProcessingException tooLarge) {
      return Optional.empty();
    }
  }
}
