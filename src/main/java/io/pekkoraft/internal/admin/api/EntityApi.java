package io.pekkoraft.internal.admin.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;

/**
 * The requests and responses that concern stored entities. While a page has {@code next}, the
 * client repeats its request with that value as {@code after} or {@code from}.
 */
public interface EntityApi {
  record TypeNames(Collection<String> types) {}

  @JsonInclude(NON_ABSENT)
  record IdsRequest(String type, Optional<String> after, Optional<Integer> limit) {}

  @JsonInclude(NON_ABSENT)
  record IdsPage(List<String> entities, Optional<String> next) {}

  @JsonInclude(NON_ABSENT)
  record EventsRequest(String type, String entity, Optional<Long> from, Optional<Integer> limit) {}

  @JsonInclude(NON_ABSENT)
  record EventsPage(String group, List<EventView> events, Optional<Long> next) {}

  /**
   * A stored event. Only one of the last three components is present.
   *
   * @param offset as a string, because JavaScript and jq would round the number
   * @param event the event, if Jackson has serialized it
   * @param text the {@code toString} of any other event
   * @param unreadable why the node can't deserialize the event
   */
  @JsonInclude(NON_ABSENT)
  record EventView(
      long sequenceNr,
      Optional<String> offset,
      Instant timestamp,
      int serializerId,
      String manifest,
      String adapterManifest,
      byte[] base64,
      SortedSet<String> tags,
      Optional<JsonNode> event,
      Optional<String> text,
      Optional<String> unreadable) {
    public EventView {
      // Jackson reads a missing tree as a NullNode.
      event = event.filter(tree -> text.isEmpty() && unreadable.isEmpty());
    }
  }

  record DeleteRequest(String type, String entity) {}

  record DeletedEntity(String deleted) {}

  @JsonInclude(NON_ABSENT)
  record RemovalRequest(String type, Optional<String> after, Optional<Long> minIdleSeconds) {}

  @JsonInclude(NON_ABSENT)
  record RemovalPage(@JsonProperty(required = true) long removed, Optional<String> next) {}
}
