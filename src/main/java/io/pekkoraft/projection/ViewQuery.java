package io.pekkoraft.projection;

import io.pekkoraft.internal.core.common.values.ValueType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.InternalApi;
import org.jspecify.annotations.Nullable;

/**
 * Selects a range of a table's keys or of one index, and a direction. {@code byKey} and {@code by}
 * select all rows, and each condition narrows that. Immutable.
 *
 * <pre>{@code
 * ORDERS.by(PLACED_AT).atLeast(monday).below(saturday)
 * ORDERS.by(CUSTOMER_AND_TIME).within("ann").atLeast(monday).descending()
 * LINES.byKey().within("order-7")
 * }</pre>
 *
 * <p>Of a compound key or index, a condition concerns the first part that {@link #within} has not
 * fixed. If a value does not have the type of its part, the method throws an {@link
 * IllegalArgumentException}.
 *
 * @param <R> the type of the rows
 * @param <V> the type of the values in its conditions
 */
public final class ViewQuery<R, V> {
  private final Parts<R> parts;
  private final List<ValueType> types;

  /** The query as the library reads it. */
  @InternalApi
  @ApiMayChange
  public record Parts<R>(
      ViewTable<R> table,
      Optional<String> index,
      List<Optional<Object>> fixed,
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

  ViewQuery(ViewTable<R> table, Optional<String> index, List<ValueType> types) {
    this(new Parts<>(table, index, List.of(), List.of(), false, Optional.empty()), types);
  }

  private ViewQuery(Parts<R> parts, List<ValueType> types) {
    this.parts = parts;
    this.types = types;
  }

  /**
   * Selects the rows whose compound key or value begins with these parts. Conditions that follow
   * concern the next part.
   *
   * @param firstParts in an index, a part after the first may be null, which selects the rows that
   *     lack it
   * @throws IllegalStateException if the query has a condition already
   */
  public ViewQuery<R, Object> within(@Nullable Object... firstParts) {
    if (!parts.conditions().isEmpty()) {
      throw new IllegalStateException(
          "Call within before the conditions, which concern the part after those that it fixes.");
    }
    var fixed = new ArrayList<>(parts.fixed());
    for (var value : firstParts) {
      var mayBeNull = parts.index().isPresent() && !fixed.isEmpty() && fixed.size() < types.size();
      fixed.add(
          value == null && mayBeNull
              ? Optional.empty()
              : Optional.of(checked(fixed.size(), value)));
    }
    return with(List.copyOf(fixed), parts.conditions(), parts.isDescending(), parts.pageToken());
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
   * Selects the rows whose text begins with a prefix.
   *
   * @throws IllegalArgumentException for a number or an instant
   */
  public ViewQuery<R, V> startingWith(V prefix) {
    if (!(prefix instanceof String)) {
      throw new IllegalArgumentException(
          "Only a text has a prefix. Use atLeast and below, or within for a compound key.");
    }
    return and(Operator.PREFIX, prefix);
  }

  /** Delivers the last row first. */
  public ViewQuery<R, V> descending() {
    return with(parts.fixed(), parts.conditions(), true, parts.pageToken());
  }

  /**
   * Continues after a page of the same query. The token may come from a client: no token selects a
   * row that the conditions exclude.
   *
   * @param pageToken from that page. It needs no escaping in a URL, but it is not encrypted: anyone
   *     who has it can read the key and the indexed value of the next row. If these are
   *     confidential, keep the token out of URLs and logs
   */
  public ViewQuery<R, V> after(String pageToken) {
    return with(parts.fixed(), parts.conditions(), parts.isDescending(), Optional.of(pageToken));
  }

  /** For the library. */
  @InternalApi
  public Parts<R> parts() {
    return parts;
  }

  private ViewQuery<R, V> and(Operator operator, Object value) {
    var conditions = new ArrayList<>(parts.conditions());
    conditions.add(Map.entry(operator, checked(parts.fixed().size(), value)));
    return with(parts.fixed(), List.copyOf(conditions), parts.isDescending(), parts.pageToken());
  }

  /** A value of another type would silently select no row. */
  private Object checked(int position, @Nullable Object value) {
    Objects.requireNonNull(value, "The value of a condition must not be null");
    if (position >= types.size() || !types.get(position).has(value)) {
      throw new IllegalArgumentException(
          parts.index().map("Index "::concat).orElse("The key")
              + " of "
              + parts.table()
              + " has the parts "
              + types
              + ", so part "
              + (position + 1)
              + " can't be compared with a "
              + value.getClass().getName()
              + ". Fix the first parts with within, and give conditions for the next.");
    }
    return ValueType.normalized(value);
  }

  private <W> ViewQuery<R, W> with(
      List<Optional<Object>> fixed,
      List<Map.Entry<Operator, Object>> conditions,
      boolean isDescending,
      Optional<String> pageToken) {
    return new ViewQuery<>(
        new Parts<>(parts.table(), parts.index(), fixed, conditions, isDescending, pageToken),
        types);
  }
}
