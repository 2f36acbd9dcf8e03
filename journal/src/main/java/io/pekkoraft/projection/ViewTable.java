package io.pekkoraft.projection;

import io.pekkoraft.internal.core.common.util.NameRule;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.core.common.values.ValueType;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Declares one table of a {@link View} (a read model in the event store). Each table has its own
 * row type, key types and secondary indexes. This object is only the declaration and holds no rows,
 * so it is usually a constant. This class is immutable.
 *
 * <pre>{@code
 * static final ViewTable<Order> ORDERS = ViewTable.of("orders", Order.class).withIndex(BY_CUSTOMER);
 * static final ViewTable<Line> LINES =
 *     ViewTable.of("lines", Line.class).withKey(String.class, Integer.class);
 * static final View<Void> SHOP = View.of("shop").withTable(ORDERS).withTable(LINES);
 * }</pre>
 *
 * @param <R> the type of the rows
 */
public final class ViewTable<R> {
  private static final int MAX_INDEXES = 16;

  private final String name;
  private final Class<R> rowType;
  private final KeyType keyType;
  private final List<ViewIndex<R, ?>> indexes;

  private ViewTable(String name, Class<R> rowType, KeyType keyType, List<ViewIndex<R, ?>> indexes) {
    this.name = name;
    this.rowType = Objects.requireNonNull(rowType, "rowType must not be null");
    this.keyType = keyType;
    this.indexes = indexes;
  }

  /**
   * Declares a table that has string keys and no secondary index.
   *
   * @param name the name of the table, which consists of 1 to 64 ASCII letters, digits, dots,
   *     hyphens or underscores
   * @throws IllegalArgumentException if the name is invalid
   */
  public static <R> ViewTable<R> of(String name, Class<R> rowType) {
    new NameRule("The name of a table", 64).require(name);
    return new ViewTable<>(name, rowType, KeyType.TEXT, List.of());
  }

  static <R> ViewTable<R> unnamed(Class<R> rowType) {
    return new ViewTable<>("", rowType, KeyType.TEXT, List.of());
  }

  /**
   * Returns a copy of this table whose keys are {@link ViewKey}s with parts of the given types. The
   * table rejects a key with other types. Once the view's projection has started, the key types can
   * be changed only by rebuilding the view, that is, by letting the projection process its source
   * again into a new set of rows.
   *
   * @param parts 1 to 8 classes, each of which is {@code String}, {@code Instant} or a numeric
   *     class. All numeric classes are equivalent
   * @throws IllegalArgumentException if a class is not supported, or the number of classes is out
   *     of range
   */
  public ViewTable<R> withKey(Class<?>... parts) {
    var types = Stream.of(parts).flatMap(part -> ValueType.of(part).stream()).toList();
    if (types.size() != parts.length || types.isEmpty() || types.size() > KeyType.MAX_PARTS) {
      throw new IllegalArgumentException(
          "A key must have 1 to "
              + KeyType.MAX_PARTS
              + " parts, each a String, a number or an Instant, but the given types were "
              + List.of(parts)
              + ".");
    }
    return new ViewTable<>(name, rowType, new KeyType(types), indexes);
  }

  /**
   * Returns a copy of this table with an additional secondary index.
   *
   * <p>If the table already has rows, the view's projection fills the index from them. Until the
   * index is complete, a {@code ViewReader} fails the queries that use it. For a table with rows,
   * therefore, add the index in one release of the application, and start to query it in the next
   * release.
   *
   * @throws IllegalArgumentException if the table already has an index with that name, or already
   *     has 16 indexes
   */
  public ViewTable<R> withIndex(ViewIndex<R, ?> index) {
    if (indexes.size() == MAX_INDEXES
        || indexes.stream().anyMatch(it -> it.name().equals(index.name()))) {
      throw new IllegalArgumentException(
          "Index "
              + index.name()
              + " can't be added to "
              + this
              + ": a table may have at most "
              + MAX_INDEXES
              + " indexes, and their names must be unique. The table already has "
              + indexes
              + ".");
    }
    var all = Stream.concat(indexes.stream(), Stream.of(index)).toList();
    return new ViewTable<>(name, rowType, keyType, all);
  }

  /**
   * Returns a query for all rows of this table, in key order. Strings are sorted by Unicode code
   * point.
   */
  public ViewQuery<R, Object> byKey() {
    return new ViewQuery<>(this, Optional.empty(), keyType.parts());
  }

  /**
   * Returns a query for all rows that have a value in the given index, sorted by that value and
   * then by key.
   *
   * @throws IllegalArgumentException if this table does not declare the index
   */
  public <V> ViewQuery<R, V> by(ViewIndex<R, V> index) {
    if (indexes.stream().noneMatch(it -> it.id().equals(index.id()))) {
      throw new IllegalArgumentException(
          "There is no index " + index + " in " + this + ". Declare it with withIndex.");
    }
    return new ViewQuery<>(this, Optional.of(index.id()), index.types());
  }

  /**
   * Returns the name of the table. The name is empty for the unnamed table that {@link
   * View#of(String, Class)} declares.
   */
  public String name() {
    return name;
  }

  /** Returns the class of the rows. */
  public Class<R> rowType() {
    return rowType;
  }

  /**
   * Returns a description of the types of the key's parts, such as {@code text} or {@code
   * text+number}.
   */
  public String keyType() {
    return keyType.toString();
  }

  /** Returns the secondary indexes of the table, in the order of their declaration. */
  public List<ViewIndex<R, ?>> indexes() {
    return indexes;
  }

  @Override
  public String toString() {
    return name.isEmpty() ? "the unnamed table" : "table " + name;
  }
}
