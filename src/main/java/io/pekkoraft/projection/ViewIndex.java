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
 * A secondary index of a table in a {@link View}, which finds rows by values that are computed from
 * each. Many rows may have the same value, and a row whose value is null is left out. Immutable.
 *
 * <p>The store knows an index by its name and type. When you change how the value is computed, also
 * change the name, so that the index is filled again. Otherwise the projection refuses to start, if
 * the change affects one of the first or last rows of the table (about 128 KiB of each). The
 * function gets the row as its serializer reads it back, and must depend on nothing else.
 *
 * <p>A name has 1 to 64 ASCII letters, digits, dots, hyphens or underscores. A value may have 1024
 * bytes with all its parts, and a row may have 1000 values in one index.
 *
 * @param <R> the type of the rows
 * @param <V> the type of the values; {@code Object} for a compound index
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

  /** An index on a text. It sorts by code points, so case matters. */
  public static <R> ViewIndex<R, String> text(String name, Function<R, @Nullable String> value) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.TEXT, false, value)));
  }

  /**
   * An index on a finite number of any of Java's types. It compares decimal values, so {@code 5},
   * {@code 5L} and {@code new BigDecimal("5.00")} are equal.
   */
  public static <R> ViewIndex<R, Number> number(String name, Function<R, @Nullable Number> value) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.NUMBER, false, value)));
  }

  /** An index on an instant, to the nanosecond. */
  public static <R> ViewIndex<R, Instant> instant(
      String name, Function<R, @Nullable Instant> value) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.INSTANT, false, value)));
  }

  /**
   * An index with several texts for a row, such as its tags. A query delivers and counts a row
   * once, at the first of its values that the query selects. In Scala, pass {@code _.tags.asJava}.
   */
  public static <R> ViewIndex<R, String> texts(
      String name, Function<R, @Nullable Iterable<String>> values) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.TEXT, true, values)));
  }

  /** Like {@link #texts}, for numbers. */
  public static <R> ViewIndex<R, Number> numbers(
      String name, Function<R, @Nullable Iterable<? extends Number>> values) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.NUMBER, true, values)));
  }

  /** Like {@link #texts}, for instants. */
  public static <R> ViewIndex<R, Instant> instants(
      String name, Function<R, @Nullable Iterable<Instant>> values) {
    return new ViewIndex<>(name, List.of(new Part<>(ValueType.INSTANT, true, values)));
  }

  /**
   * An index on several columns. It sorts by the first, then by the second, and so on. A query
   * fixes its first parts with {@link ViewQuery#within}, and ranges over the next.
   *
   * <pre>{@code
   * ViewIndex.compound(
   *     "by-customer",
   *     ViewIndex.text("customer", Order::customer),
   *     ViewIndex.instant("placed-at", Order::placedAt))
   * }</pre>
   *
   * <p>A row is left out only if its first part is null. A later null sorts last and fulfills no
   * condition, as in PostgreSQL. If parts have several values, the row has each combination.
   *
   * @param parts 2 to 8. The table need not declare them, and their names are not stored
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

  /** The name, which is unique in its table. */
  public String name() {
    return name;
  }

  /** The name and the types, such as {@code email:text} or {@code by-tag:text[]+instant}. */
  public String id() {
    return id;
  }

  /** For the library: the values of a row for each part, without nulls. */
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
