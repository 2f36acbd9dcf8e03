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

/**
 * The JSON bodies of the HTTP requests and responses with which an operator manages one projection.
 * The name of the projection is part of the URL, so the requests do not contain it. {@code
 * ProjectionAdmin} describes the effect of {@code force} on each change, and {@link
 * ProjectionReader#rows} describes the fields of a {@link RowsRequest}.
 *
 * <p>An <em>instance</em> is the part of a projection that has one {@code ProjectionId}. A
 * <em>view</em> is a set of tables in the event store that a projection fills.
 */
public interface ProjectionApi {
  record NoFields() {}

  /**
   * The request to pause or resume a projection.
   *
   * @param instance the key of the instance's {@code ProjectionId}, or empty for all instances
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
   * The request to read or delete one row of a view.
   *
   * @param key the parts of the row's key. In JSON, a simple key is a string, and a compound key is
   *     an array
   */
  @JsonInclude(NON_ABSENT)
  record RowRequest(
      Optional<String> table,
      @JsonFormat(with = {ACCEPT_SINGLE_VALUE_AS_ARRAY, WRITE_SINGLE_ELEM_ARRAYS_UNWRAPPED})
          List<String> key) {}

  record RetireRequest(String instance, boolean force) {}

  record SkipRequest(String instance, String offset) {}

  /**
   * The request to set the offset of an instance. Exactly one of {@code after} (an offset) and
   * {@code from} (a time) must be present.
   */
  @JsonInclude(NON_ABSENT)
  record SetOffsetRequest(
      String instance, Optional<Long> after, Optional<Instant> from, boolean force) {}

  /**
   * The response that lists the events that a projection has skipped (passed without processing
   * them).
   *
   * @param count the total number of recorded skips, including those that did not fit into the
   *     size-limited list
   */
  record SkippedEvents(long count, List<SkippedEvent> events) {}

  /** The response to a request that changes a projection. */
  record Changed(String projection) {}

  /**
   * A row of a view in human-readable form. An application reads rows as objects through a {@code
   * ViewReader} instead.
   *
   * @param key the key of the row. A compound key is written as in {@code (order-7, 3)}
   * @param value the JSON of the row if a Jackson serializer wrote it, and otherwise the row's
   *     {@code toString} as a JSON string
   * @param unreadable the reason why this node cannot deserialize the row. If a reason is present,
   *     {@code value} is JSON's null
   */
  record Row(String key, JsonNode value, Optional<String> unreadable) {}

  /**
   * A page of consecutive rows of a view.
   *
   * @param next the token with which to request the next page, or empty on the last page. The token
   *     contains a row key
   */
  record RowPage(List<Row> rows, Optional<String> next) {}
}
