package io.pekkoraft.internal.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.ops.adminapi.EntityApi.Item;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ShownPayload;
import io.pekkoraft.internal.store.client.PayloadJson;
import io.pekkoraft.internal.store.client.StoredEvent;
import io.pekkoraft.internal.store.client.StoredPayload;
import io.pekkoraft.internal.store.client.StoredSnapshot;
import io.pekkoraft.internal.store.client.StoredState;
import io.pekkoraft.internal.store.client.StoredValues;
import java.util.List;
import java.util.Optional;

/**
 * Converts stored events, snapshots and durable states to the readable form that {@link
 * EntitiesRoute} sends to an operator. If possible, a payload is shown as JSON or as the text of
 * the deserialized object. The conversion may therefore run the application's serializers.
 */
final class StoredItems {
  /**
   * The maximum size of a payload that is included in a response. Without this limit, displaying a
   * large snapshot, such as one of 72 MiB, could exhaust the heap of a node that is serving the
   * application.
   */
  private static final int MAX_SHOWN_BYTES = 4 << 20;

  private StoredItems() {}

  static List<Item> of(List<StoredEvent> events, EntityReader entities) {
    return events.stream().map(event -> of(event, entities)).toList();
  }

  static Item of(StoredEvent event, EntityReader entities) {
    return new Item(
        event.persistenceId(),
        Optional.of(event.sequenceNr()),
        Optional.empty(),
        Optional.of(Long.toString(event.offset())),
        event.timestamp(),
        Optional.of(event.adapterManifest()),
        event.tags().stream().sorted().toList(),
        payload(event, entities));
  }

  static Item of(String id, StoredSnapshot snapshot, EntityReader entities) {
    return new Item(
        id,
        Optional.of(snapshot.sequenceNr()),
        Optional.empty(),
        Optional.empty(),
        snapshot.timestamp(),
        Optional.empty(),
        List.of(),
        payload(snapshot, entities));
  }

  static Item of(String id, StoredState state, EntityReader entities) {
    return new Item(
        id,
        Optional.empty(),
        Optional.of(state.revision()),
        Optional.empty(),
        state.timestamp(),
        Optional.empty(),
        state.tag().stream().toList(),
        payload(state, entities));
  }

  static ShownPayload payload(StoredPayload stored, EntityReader entities) {
    var bytes = StoredValues.payloadOf(stored).bytes();
    var base64 = Optional.of(bytes).filter(it -> it.size() <= MAX_SHOWN_BYTES).map(Bytes::toArray);
    var json = Optional.<JsonNode>empty();
    var text = Optional.<String>empty();
    var unreadable = Optional.<String>empty();
    if (base64.isEmpty() || PayloadJson.uncompressedSize(base64.get()) > MAX_SHOWN_BYTES) {
      unreadable =
          Optional.of(
              "The payload exceeds 4 MiB, so it is not decoded. To read it, use `pekko-raft ctl"
                  + " export`.");
    } else {
      try {
        json = ApplicationCode.call(() -> entities.json(stored));
        if (json.isEmpty()) {
          text =
              Optional.of(
                  ApplicationCode.call(() -> PrintableText.of(entities.deserialize(stored))));
        }
      } catch (ApplicationFailure e) {
        unreadable = Optional.of(e.getMessage());
      }
    }
    return new ShownPayload(
        stored.serializerId(), stored.manifest(), bytes.size(), base64, json, text, unreadable);
  }
}
