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
 * A query for the rows of one table of a {@link View}. It selects a range of the table's keys or of
 * one secondary index, in ascending or descending order. Start with {@link ViewTable#byKey} or
 * {@link ViewTable#by}, which select all rows of the table or the index, and add conditions to
 * narrow the range. Run the query with a {@code ViewReader} or a {@code ViewTransaction}. This
 * class is immutable.
 *
 * <pre>{@code
 * ORDERS.by(PLACED_AT).atLeast(monday).below(saturday)
 * ORDERS.by(CUSTOMER_AND_TIME).within("ann").atLeast(monday).descending()
 * LINES.byKey().within("order-7")
 * }</pre>
 *
 * <p>A compound key or index has several parts (columns). A condition applies to the first part for
 * which {@link #within} has not given a value. A method throws an {@link IllegalArgumentException}
 * if its value does not have the type of that part.
 *
 * @param <R> the type of the rows
 * @param <V> the type of the values in the query's conditions
 */
public final class ViewQuery<R, V> {
  private final Parts<R> parts;
  private final List<ValueType> types;

  /**
   * The components of a query, for internal use by the library.
   *
   * @param index the id of the queried index, or empty for a query by key
   * @param fixed the values that were passed to {@link ViewQuery#within}, where an empty element
   *     stands for null
   */
  @InternalApi
  @ApiMayChange
  public record Parts<R>(
      ViewTable<R> table,
      Optional<String> index,
      List<Optional<Object>> fixed,
      List<Map.Entry<Operator, Object>> conditions,
      boolean isDescending,
      Optional<String> pageToken) {}

  /** The comparison operator of a condition, for internal use by the library. */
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
   * Selects the rows whose compound key or compound index value starts with the given parts.
   * Conditions that are added afterward apply to the next part.
   *
   * @param firstParts the values of the leading parts. In a query by index, any part except the
   *     first may be null, which selects the rows that have no value for that part
   * @throws IllegalStateException if the query already has a condition
   */
  public ViewQuery<R, Object> within(@Nullable Object... firstParts) {
    if (!parts.conditions().isEmpty()) {
      throw new IllegalStateException(
          "Call within() before you add conditions, because the conditions apply to the first key"
              + " part that within() has not fixed.");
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

  /**
   * Selects the rows whose key or indexed value is equal to {@code value}. For a compound key or
   * index, the condition applies to the first part for which {@link #within} has not given a value.
   */
  public ViewQuery<R, V> equalTo(V value) {
    return atLeast(value).atMost(value);
  }

  /**
   * Selects the rows whose key or indexed value is greater than or equal to {@code value}. For a
   * compound key or index, the condition applies to the first part for which {@link #within} has
   * not given a value.
   */
  public ViewQuery<R, V> atLeast(V value) {
    return and(Operator.AT_LEAST, value);
  }

  /**
   * Selects the rows whose key or indexed value is greater than {@code value}. For a compound key
   * or index, the condition applies to the first part for which {@link #within} has not given a
   * value.
   */
  public ViewQuery<R, V> above(V value) {
    return and(Operator.ABOVE, value);
  }

  /**
   * Selects the rows whose key or indexed value is less than or equal to {@code value}. For a
   * compound key or index, the condition applies to the first part for which {@link #within} has
   * not given a value.
   */
  public ViewQuery<R, V> atMost(V value) {
    return and(Operator.AT_MOST, value);
  }

  /**
   * Selects the rows whose key or indexed value is less than {@code value}. For a compound key or
   * index, the condition applies to the first part for which {@link #within} has not given a value.
   */
  public ViewQuery<R, V> below(V value) {
    return and(Operator.BELOW, value);
  }

  /**
   * Selects the rows whose key or indexed value is a string that starts with {@code prefix}. For a
   * compound key or index, the condition applies to the first part for which {@link #within} has
   * not given a value.
   *
   * @throws IllegalArgumentException if the prefix, or the part with which it is compared, is not a
   *     string
   */
  public ViewQuery<R, V> startingWith(V prefix) {
    if (!(prefix instanceof String)) {
      throw new IllegalArgumentException(
          "startingWith() requires a String. Use atLeast() and below() to select a range of other"
              + " values, or within() to match the first parts of a compound key.");
    }
    return and(Operator.PREFIX, prefix);
  }

  /** Returns a query that delivers the same rows in descending order. */
  public ViewQuery<R, V> descending() {
    return with(parts.fixed(), parts.conditions(), true, parts.pageToken());
  }

  /**
   * Returns a query that continues after an earlier page of the same query. The token may come from
   * an untrusted client, because no token can select a row that the query's conditions exclude.
   *
   * @param pageToken the {@code nextPageToken} of the earlier page. The token needs no escaping in
   *     a URL, but it is not encrypted: anyone who has it can read the key and the indexed value of
   *     the last row of that page. If these are confidential, keep the token out of URLs and logs
   */
  public ViewQuery<R, V> after(String pageToken) {
    return with(parts.fixed(), parts.conditions(), parts.isDescending(), Optional.of(pageToken));
  }

  /** Returns the components of this query. This method is for internal use by the library. */
  @InternalApi
  public Parts<R> parts() {
    return parts;
  }

  private ViewQuery<R, V> and(Operator operator, Object value) {
    var conditions = new ArrayList<>(parts.conditions());
    conditions.add(Map.entry(operator, checked(parts.fixed().size(), value)));
    return with(parts.fixed(), List.copyOf(conditions), parts.isDescending(), parts.pageToken());
  }

  /**
   * Checks that a value has the type of the key or index part at {@code position}, and returns the
   * value in normalized form. Without this check, a value of the wrong type could silently select
   * no rows.
   */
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
              + ". Each value must have the type of its part. Pass the values of the first parts to"
              + " within(); conditions then apply to the next part.");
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
