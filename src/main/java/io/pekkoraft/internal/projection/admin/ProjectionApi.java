package io.pekkoraft.internal.projection.admin;

import static com.fasterxml.jackson.annotation.JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY;
import static com.fasterxml.jackson.annotation.JsonFormat.Feature.WRITE_SINGLE_ELEM_ARRAYS_UNWRAPPED;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The bodies of the requests that concern one projection. The URL has its name. */
public interface ProjectionApi {
  record NoFields() {}

  /**
   * @param instance empty for all
   */
  @JsonInclude(NON_ABSENT)
  record PauseRequest(Optional<String> instance) {}

  record RebuildRequest(boolean force) {}

  @JsonInclude(NON_ABSENT)
  record RowsRequest(
      Optional<String> table,
      Optional<List<String>> within,
      Optional<String> prefix,
      Optional<String> after,
      Optional<Integer> limit) {}

  /**
   * @param key a text, or the list of the parts of a compound key
   */
  @JsonInclude(NON_ABSENT)
  record RowRequest(
      Optional<String> table,
      @JsonFormat(with = {ACCEPT_SINGLE_VALUE_AS_ARRAY, WRITE_SINGLE_ELEM_ARRAYS_UNWRAPPED})
          List<String> key) {}

  record RetireRequest(String instance, boolean force) {}

  record SkipRequest(String instance, String offset) {}

  /** It has either {@code after} or {@code from}. */
  @JsonInclude(NON_ABSENT)
  record SetOffsetRequest(
      String instance, Optional<Long> after, Optional<Instant> from, boolean force) {}

  /**
   * @param count also of those that the list has no room for
   */
  record SkippedEvents(long count, List<SkippedEvent> events) {}

  /** The response to each change. */
  record Changed(String projection) {}

  /**
   * A row of a view, for a person to read. The application gets its objects from a {@code
   * ViewReader}.
   *
   * @param key a compound one is written as in {@code (order-7, 3)}
   * @param value the row, if one of Pekko's Jackson serializers has written it, and otherwise its
   *     {@code toString} as a JSON string
   * @param unreadable why this node can't deserialize it; the value is then JSON's null
   */
  record Row(String key, JsonNode value, Optional<String> unreadable) {}

  /**
   * Consecutive rows of a view.
   *
   * @param next the token of the next page, which contains a key; empty after the last page
   */
  record RowPage(List<Row> rows, Optional<String> next) {}
}
