package io.pekkoraft.projection;

import io.pekkoraft.internal.core.common.util.NameRule;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.core.common.values.ValueType;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.annotation.InternalApi;
import org.jspecify.annotations.Nullable;

/**
 * Declares a secondary index for a table of a {@link View} (a read model in the event store). The
 * index finds rows by a value that a function computes from each row. Many rows may have the same
 * value, and a row whose value is null is not indexed. This class is immutable.
 *
 * <p>The function receives the row as it is after serialization and deserialization, and must not
 * depend on anything except the row.
 *
 * <p>The event store identifies an index by its name and value type. When you change how the value
 * is computed, also change the name, so that the index is filled again from the existing rows. When
 * the view's projection starts, it normally checks the index against a sample of the rows, and
 * fails if they do not match. The sample is only about 128 KiB at the start of the table and about
 * 128 KiB at its end, so a forgotten change of the name may go unnoticed.
 *
 * <p>The name of an index consists of 1 to 64 ASCII letters, digits, dots, hyphens or underscores.
 * An indexed value may be up to 1024 bytes long, including all parts of a compound value. A row may
 * have up to 1000 values in one index.
 *
 * @param <R> the type of the rows
 * @param <V> the type of the indexed values, or {@code Object} for a compound index
 */
public final class ViewIndex<R, V> {
  private final String name;
  private final String id;
  private final List<Part<R>> parts;

  private record Part<R>(
      ValueType type, boolean hasSeveral, Function<R, ? extends @Nullable Object> value) {
    Part {
      Objects.requireNonNull(value, "The function of an index must not be null");
    }

    List<Object> valuesOf(R row) {
      var result = value.apply(row);
      var values = new ArrayList<Object>();
      if (hasSeveral && result != null) {
        ((Iterable<?>) result).forEach(values::add);
      } else {
        values.add(result);
      }
      values.removeIf(Objects::isNull);
      return values;
    }

    @Override
    public String toString() {
      return type + (hasSeveral ? "[]" : "");
    }
  }

  private ViewIndex(String name, List<Part<R>> parts) {
    new NameRule("The name of an index", 64).require(name);
    this.name = name;
    this.id = name + ":" + parts.stream().map(Part::toString).collect(Collectors.joining("+"));
    this.parts = parts;
  }

  /**
   * Declares an index on a string. Strings are sorted by Unicode code point, so the index is
   * case-sensitive.
   */
  public static <R> ViewIndex<R, String> text(String name, Function<R, @Nullable String> value) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.TEXT, false, value)));
  }

  /**
   * Declares an index on a number, which may have any of Java's numeric types and must be finite.
   * Numbers are compared by their decimal value, so {@code 5}, {@code 5L} and {@code new
   * BigDecimal("5.00")} are equal.
   */
  public static <R> ViewIndex<R, Number> number(String name, Function<R, @Nullable Number> value) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.NUMBER, false, value)));
  }

  /** Declares an index on an instant, with nanosecond precision. */
  public static <R> ViewIndex<R, Instant> instant(
      String name, Function<R, @Nullable Instant> value) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.INSTANT, false, value)));
  }

  /**
   * Declares an index in which a row can have several strings, such as its tags. A query returns
   * and counts such a row only once, at the position of the first of its values that the query
   * selects. In Scala, pass a function such as {@code _.tags.asJava}.
   */
  public static <R> ViewIndex<R, String> texts(
      String name, Function<R, @Nullable Iterable<String>> values) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.TEXT, true, values)));
  }

  /**
   * Declares an index in which a row can have several numbers. Queries behave as described for
   * {@link #texts}.
   */
  public static <R> ViewIndex<R, Number> numbers(
      String name, Function<R, @Nullable Iterable<? extends Number>> values) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.NUMBER, true, values)));
  }

  /**
   * Declares an index in which a row can have several instants. Queries behave as described for
   * {@link #texts}.
   */
  public static <R> ViewIndex<R, Instant> instants(
      String name, Function<R, @Nullable Iterable<Instant>> values) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.INSTANT, true, values)));
  }

  /**
   * Declares an index on several columns, called its <em>parts</em>. The index is sorted by the
   * first part, then by the second, and so on. A query gives exact values for the leading parts
   * with {@link ViewQuery#within}, and can select a range of the next part.
   *
   * <pre>{@code
   * ViewIndex.compound(
   *     "by-customer",
   *     ViewIndex.text("customer", Order::customer),
   *     ViewIndex.instant("placed-at", Order::placedAt))
   * }</pre>
   *
   * A row is omitted from the index only if its first part is null or has no values. A null in a
   * later part sorts last and matches no condition, as in PostgreSQL. If parts have several values,
   * the row is indexed under each combination of them.
   *
   * @param parts 2 to 8 indexes that define the parts. They do not have to be added to the table,
   *     and their names are not stored
   * @throws IllegalArgumentException if the number of parts is out of range
   */
  @SafeVarargs
  public static <R> ViewIndex<R, Object> compound(String name, ViewIndex<R, ?>... parts) {
    var all = new ArrayList<Part<R>>();
    for (var part : parts) {
      all.addAll(part.parts);
    }
    if (all.size() < 2 || all.size() > KeyType.MAX_PARTS) {
      throw new IllegalArgumentException(
          "The compound index " + name + " must have 2 to " + KeyType.MAX_PARTS + " parts.");
    }
    return new ViewIndex<>(name, Collections.unmodifiableList(all));
  }

  /** Returns the name of the index, which is unique within its table. */
  public String name() {
    return name;
  }

  /**
   * Returns the id of the index, which consists of its name and the types of its parts, such as
   * {@code email:text} or {@code by-tag:text[]+instant}.
   */
  public String id() {
    return id;
  }

  /**
   * Returns one list for each part of the index, with the row's non-null values for that part. This
   * method is for internal use by the library.
   */
  @InternalApi
  public List<List<Object>> valuesOf(R row) {
    return parts.stream().map(part -> part.valuesOf(row)).toList();
  }

  List<ValueType> types() {
    return parts.stream().map(Part::type).toList();
  }

  @Override
  public String toString() {
    return id;
  }
}
