package io.pekkoraft.projection;

import io.pekkoraft.internal.common.util.NameRule;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A secondary index of a {@link View}, which finds rows by a value that is computed from each. Many
 * rows may have the same value, and a row whose value is null is left out. Immutable.
 *
 * <p>The store knows an index by its name and type. When you change how the value is computed, also
 * change the name, so that the index is filled again. Otherwise the projection refuses to start, if
 * the change affects one of the first or last rows of the view (about 128 KiB of each). The
 * function gets the row as its serializer reads it back, and must depend on nothing else.
 *
 * <p>A name has 1 to 64 ASCII letters, digits, dots, hyphens or underscores.
 *
 * @param <R> the type of the rows
 * @param <V> the type of the values
 */
public final class ViewIndex<R, V> {
  private final String name;
  private final String id;
  private final Function<R, ? extends @Nullable V> value;

  private ViewIndex(String name, String type, Function<R, ? extends @Nullable V> value) {
    new NameRule("The name of an index", 64).require(name);
    this.name = name;
    this.id = name + ":" + type;
    this.value = Objects.requireNonNull(value, "value must not be null");
  }

  /** An index on a text of up to 1024 bytes in UTF-8. It sorts by code points, so case matters. */
  public static <R> ViewIndex<R, String> text(String name, Function<R, @Nullable String> value) {
    return new ViewIndex<>(name, "text", value);
  }

  /**
   * An index on a finite number of any of Java's types. It compares decimal values, so {@code 5},
   * {@code 5L} and {@code new BigDecimal("5.00")} are equal.
   */
  public static <R> ViewIndex<R, Number> number(String name, Function<R, @Nullable Number> value) {
    return new ViewIndex<>(name, "number", value);
  }

  /** An index on an instant, to the nanosecond. */
  public static <R> ViewIndex<R, Instant> instant(
      String name, Function<R, @Nullable Instant> value) {
    return new ViewIndex<>(name, "instant", value);
  }

  /** The name, which is unique in its view. */
  public String name() {
    return name;
  }

  /** The name and the type, such as {@code email:text}. */
  public String id() {
    return id;
  }

  /** The value under which the index has a row; empty if it leaves the row out. */
  public Optional<V> valueOf(R row) {
    return Optional.ofNullable(value.apply(row));
  }

  @Override
  public String toString() {
    return id;
  }
}
