package io.pekkoraft.projection;

import io.pekkoraft.internal.core.common.values.ValueType;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The key of a row in a table that declares the types of its keys with {@link ViewTable#withKey},
 * like a primary key of several columns. Keys sort by their first part, then by the second, and so
 * on. No part needs padding or a separator.
 *
 * <pre>{@code
 * lines.put(ViewKey.of(orderId, 3), line);
 * }</pre>
 *
 * @param parts each is a {@code String}, a finite {@code Number} or an {@code Instant}. A number
 *     becomes a {@code BigDecimal}, so that {@code 5}, {@code 5L} and {@code 5.0} are the same key
 */
public record ViewKey(List<Object> parts) {
  /**
   * @throws IllegalArgumentException if a part has another type
   */
  public ViewKey {
    var normalized = parts.toArray();
    for (var at = 0; at < normalized.length; at++) {
      Objects.requireNonNull(normalized[at], "A part of a key must not be null");
      normalized[at] = ValueType.normalized(normalized[at]);
    }
    parts = List.of(normalized);
  }

  /** The key with these parts. */
  public static ViewKey of(Object... parts) {
    return new ViewKey(Arrays.asList(parts));
  }

  /** The part at a position from 0, which must be a text. */
  public String text(int position) {
    return (String) parts.get(position);
  }

  /** The part at a position from 0, which must be a number. */
  public BigDecimal number(int position) {
    return (BigDecimal) parts.get(position);
  }

  /** The part at a position from 0, which must be an instant. */
  public Instant instant(int position) {
    return (Instant) parts.get(position);
  }

  /** The only part, or all of them as in {@code (order-7, 3)}. */
  @Override
  public String toString() {
    return parts.size() == 1
        ? parts.get(0).toString()
        : parts.stream().map(Object::toString).collect(Collectors.joining(", ", "(", ")"));
  }
}
