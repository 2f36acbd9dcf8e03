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
 * The requests and responses that concern stored entities. While a page has {@code next}, the
 * client repeats its request with that value as {@code after} or {@code from}, even after an empty
 * page. Ids, prefixes and tags are local to the {@code namespace}; without one, to the default
 * namespace. Offsets are strings, because JavaScript and jq would round the numbers.
 */
public interface EntityApi {
  /** The default and the maximum of a {@code limit}. */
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
   * @param from the first sequence number. Events ascend from it, and snapshots descend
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
   * An event, a snapshot or a durable state. A state has a revision instead of a sequence number,
   * and only an event has an offset and an adapter manifest.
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
   * Only one of the last three components is present.
   *
   * @param size in bytes
   * @param base64 absent if the payload is too large to be shown
   * @param json the value, if Jackson has serialized it
   * @param text the {@code toString} of any other value, or the content of an array
   * @param unreadable why the node can't show the value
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
      // Jackson reads a missing tree as a NullNode.
      json = json.filter(tree -> text.isEmpty() && unreadable.isEmpty());
    }
  }

  /**
   * @param after the {@code next} of the previous page
   */
  @JsonInclude(NON_ABSENT)
  record PreviewRequest(Optional<String> namespace, CleanupScope cleanup, Optional<String> after) {}

  /**
   * @param versions from the preview, by persistence id
   */
  @JsonInclude(NON_ABSENT)
  record CleanupRequest(
      Optional<String> namespace, CleanupScope cleanup, Map<String, String> versions) {}

  /**
   * @param sha256 of the bytes of the old payload, in hexadecimal digits
   * @param fromJson whether {@code base64} has JSON in UTF-8, which the node serializes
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
