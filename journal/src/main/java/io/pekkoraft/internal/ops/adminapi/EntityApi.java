package io.pekkoraft.internal.ops.adminapi;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.RepairOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The request and response bodies of the admin routes that read, delete and repair the entities in
 * the event store (the replicated journal).
 *
 * <p>Many results are returned in pages. As long as a page has a {@code next} value, the client
 * repeats its request with that value as {@code after} or {@code from}, even if the page was empty.
 *
 * <p>Ids, prefixes and tags are relative to the request's {@code namespace}, which separates the
 * entities of different tenants. A request without a namespace uses the default namespace.
 *
 * <p>The offset of an event is its position in the order of all writes to the event store. Offsets
 * are sent as strings, because JavaScript and jq would round such large numbers.
 */
public interface EntityApi {
  /** The default and maximum value of the {@code limit} of a request. */
  int PAGE_SIZE = 1000;

  record NamespaceNames(List<String> namespaces) {}

  @JsonInclude(NON_ABSENT)
  record IdsRequest(
      Optional<String> namespace,
      Optional<String> prefix,
      Optional<String> after,
      Optional<Integer> limit) {}

  @JsonInclude(NON_ABSENT)
  record IdsPage(List<String> ids, Optional<String> next) {}

  /**
   * A request for the events, the snapshots or the durable state of one entity.
   *
   * @param from the sequence number at which to start. Events are returned in ascending order from
   *     this number, and snapshots in descending order
   */
  @JsonInclude(NON_ABSENT)
  record ReadRequest(
      Optional<String> namespace, String id, Optional<Long> from, Optional<Integer> limit) {}

  @JsonInclude(NON_ABSENT)
  record ItemsPage(String group, List<Item> items, Optional<Long> next) {}

  @JsonInclude(NON_ABSENT)
  record FindRequest(
      Optional<String> namespace,
      Optional<String> tag,
      Optional<Instant> since,
      Optional<Instant> until,
      Optional<String> after,
      Optional<Integer> limit) {}

  @JsonInclude(NON_ABSENT)
  record FoundPage(List<Item> items, Optional<String> next) {}

  /**
   * A stored event, snapshot or durable state. A durable state has a revision instead of a sequence
   * number, and only an event has an offset and an adapter manifest.
   */
  @JsonInclude(NON_ABSENT)
  record Item(
      String id,
      Optional<Long> sequenceNr,
      Optional<Long> revision,
      Optional<String> offset,
      Instant timestamp,
      Optional<String> adapterManifest,
      List<String> tags,
      ShownPayload payload) {}

  /**
   * A stored payload in the forms in which it is shown to an operator. Exactly one of {@code json},
   * {@code text} and {@code unreadable} is present.
   *
   * @param size the size of the serialized payload in bytes
   * @param base64 the serialized bytes, or empty if they are too large to be included
   * @param json the value as JSON, if it was serialized by Jackson
   * @param text for other serializers, the {@code toString} of the deserialized value, or its
   *     elements if the value is an array
   * @param unreadable the reason why the node cannot show the value
   */
  @JsonInclude(NON_ABSENT)
  record ShownPayload(
      int serializerId,
      String manifest,
      int size,
      Optional<byte[]> base64,
      Optional<JsonNode> json,
      Optional<String> text,
      Optional<String> unreadable) {
    public ShownPayload {
      // Clear json if text or unreadable is present, because Jackson reads a missing json field as
      // a NullNode instead of an empty Optional.
      json = json.filter(tree -> text.isEmpty() && unreadable.isEmpty());
    }
  }

  /**
   * A request for one page of the preview of a cleanup (a deletion of stored data). The preview
   * reports what would be deleted, and changes nothing.
   *
   * @param after the {@code next} value of the previous page, or empty for the first page
   */
  @JsonInclude(NON_ABSENT)
  record PreviewRequest(Optional<String> namespace, CleanupScope cleanup, Optional<String> after) {}

  /**
   * A request to apply a cleanup (a deletion of stored data) that has been previewed.
   *
   * @param versions the version that the preview reported for each entity, by persistence id. A
   *     version is an opaque string that changes, for example, when the entity gets a new event. An
   *     entity whose version has changed since the preview is skipped
   */
  @JsonInclude(NON_ABSENT)
  record CleanupRequest(
      Optional<String> namespace, CleanupScope cleanup, Map<String, String> versions) {}

  /**
   * A request to replace the payload of one stored event, or to preview the replacement.
   *
   * @param sha256 the SHA-256 digest of the old payload's bytes, in hexadecimal digits. The event
   *     is replaced only if it still has this payload
   * @param fromJson true if {@code base64} contains JSON in UTF-8, which the node serializes into
   *     the new payload, and false if it contains the serialized payload itself
   */
  @JsonInclude(NON_ABSENT)
  record ReplaceRequest(
      Optional<String> namespace,
      String id,
      long sequenceNr,
      String offset,
      String sha256,
      int serializerId,
      String manifest,
      byte[] base64,
      boolean fromJson,
      Set<RepairOption> options) {}
}
