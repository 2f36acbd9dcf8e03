package io.pekkoraft.projection;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.InternalApi;

/**
 * Selects a range of a view's keys or of one index, and a direction. {@link View#byKey} and {@link
 * View#by} select all rows, and each condition narrows that. Immutable.
 *
 * <pre>{@code
 * ORDERS.byKey().startingWith("customer-7/")
 * ORDERS.by(PLACED_AT).atLeast(monday).below(saturday).descending()
 * }</pre>
 *
 * @param <R> the type of the rows
 * @param <V> the type of the key or of the index's values
 */
public final class ViewQuery<R, V> {
  private final Parts parts;

  /** The query as the library reads it. */
  @InternalApi
  @ApiMayChange
  public record Parts(
      Optional<String> index,
      List<Map.Entry<Operator, Object>> conditions,
      boolean isDescending,
      Optional<String> pageToken) {}

  /** How a condition compares. */
  @InternalApi
  public enum Operator {
    AT_LEAST,
    ABOVE,
    AT_MOST,
    BELOW,
    PREFIX
  }

  ViewQuery(Optional<String> index) {
    this(new Parts(index, List.of(), false, Optional.empty()));
  }

  private ViewQuery(Parts parts) {
    this.parts = parts;
  }

  /** Selects the rows with this value. */
  public ViewQuery<R, V> equalTo(V value) {
    return atLeast(value).atMost(value);
  }

  /** Selects the rows with this value or a greater one. */
  public ViewQuery<R, V> atLeast(V value) {
    return and(Operator.AT_LEAST, value);
  }

  /** Selects the rows with a greater value. */
  public ViewQuery<R, V> above(V value) {
    return and(Operator.ABOVE, value);
  }

  /** Selects the rows with this value or a smaller one. */
  public ViewQuery<R, V> atMost(V value) {
    return and(Operator.AT_MOST, value);
  }

  /** Selects the rows with a smaller value. */
  public ViewQuery<R, V> below(V value) {
    return and(Operator.BELOW, value);
  }

  /**
   * Selects the rows whose key or text begins with a prefix.
   *
   * @throws IllegalArgumentException for an index on numbers or instants
   */
  public ViewQuery<R, V> startingWith(V prefix) {
    if (!(prefix instanceof String)) {
      throw new IllegalArgumentException(
          "Only a key or a text has a prefix. Use atLeast and below.");
    }
    return and(Operator.PREFIX, prefix);
  }

  /** Delivers the last row first. */
  public ViewQuery<R, V> descending() {
    return new ViewQuery<>(new Parts(parts.index(), parts.conditions(), true, parts.pageToken()));
  }

  /**
   * Continues after a page of the same query. The token may come from a client: no token selects a
   * row that the conditions exclude.
   *
   * @param pageToken from that page. It is safe in a URL, and has the key and indexed value of a
   *     row unencrypted
   */
  public ViewQuery<R, V> after(String pageToken) {
    return new ViewQuery<>(
        new Parts(parts.index(), parts.conditions(), parts.isDescending(), Optional.of(pageToken)));
  }

  /** For the library. */
  @InternalApi
  public Parts parts() {
    return parts;
  }

  private ViewQuery<R, V> and(Operator operator, Object value) {
    var conditions = new ArrayList<>(parts.conditions());
    conditions.add(
        Map.entry(
            operator, Objects.requireNonNull(value, "The value of a condition must not be null")));
    return new ViewQuery<>(
        new Parts(parts.index(), List.copyOf(conditions), parts.isDescending(), parts.pageToken()));
  }
}
