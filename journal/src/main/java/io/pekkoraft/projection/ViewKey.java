package io.pekkoraft.projection;

import io.pekkoraft.internal.core.common.values.ValueType;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The key of a row in a table of a {@link View} (a read model), if the table declares its key types
 * with {@link ViewTable#withKey}. A key consists of one or more parts, like a primary key with
 * several columns. Keys are sorted by their first part, then by the second, and so on, so you do
 * not need to pad the parts or join them with a separator.
 *
 * <pre>{@code
 * lines.put(ViewKey.of(orderId, 3), line);
 * }</pre>
 *
 * @param parts the parts of the key, each of which is a {@code String}, a finite {@code Number} or
 *     an {@code Instant}. A number is converted to a {@code BigDecimal}, so that {@code 5}, {@code
 *     5L} and {@code 5.0} are the same key
 */
public record ViewKey(List<Object> parts) {
  /**
   * Creates a key, and converts its numbers to {@code BigDecimal}.
   *
   * @throws IllegalArgumentException if a part is not a {@code String}, a finite {@code Number} or
   *     an {@code Instant}
   */
  public ViewKey {
    var normalized = parts.toArray();
    for (var at = 0; at < normalized.length; at++) {
      Objects.requireNonNull(normalized[at], "A part of a key must not be null");
      normalized[at] = ValueType.normalized(normalized[at]);
    }
    parts = List.of(normalized);
  }

  /** Creates a key with the given parts. */
  public static ViewKey of(Object... parts) {
    return new ViewKey(Arrays.asList(parts));
  }

  /** Returns the part at a zero-based position. The part must be a string. */
  public String text(int position) {
    return (String) parts.get(position);
  }

  /** Returns the part at a zero-based position. The part must be a number. */
  public BigDecimal number(int position) {
    return (BigDecimal) parts.get(position);
  }

  /** Returns the part at a zero-based position. The part must be an instant. */
  public Instant instant(int position) {
    return (Instant) parts.get(position);
  }

  /**
   * Returns the text of the part if the key has only one part, and otherwise all parts in the form
   * {@code (order-7, 3)}.
   */
  @Override
  public String toString() {
    return parts.size() == 1
        ? parts.get(0).toString()
        : parts.stream().map(Object::toString).collect(Collectors.joining(", ", "(", ")"));
  }
}
