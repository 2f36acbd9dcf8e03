package io.pekkoraft.projection;

import io.pekkoraft.internal.core.common.util.NameRule;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.core.common.values.ValueType;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One of several tables of a {@link View}, with its own type of rows, keys and indexes. This object
 * only declares it, so it is usually a constant. Immutable.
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
   * Declares a table whose keys are texts, without secondary indexes.
   *
   * @param name 1 to 64 ASCII letters, digits, dots, hyphens or underscores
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
   * Sets the types of the parts of each {@link ViewKey}. A key of other types is refused. Once the
   * projection has started, only a rebuild can change them.
   *
   * @param parts 1 to 8 of {@code String}, {@code Instant} and the classes of numbers, which are
   *     all alike
   * @throws IllegalArgumentException for another class or number of classes
   */
  public ViewTable<R> withKey(Class<?>... parts) {
    var types = Stream.of(parts).flatMap(part -> ValueType.of(part).stream()).toList();
    if (types.size() != parts.length || types.isEmpty() || types.size() > KeyType.MAX_PARTS) {
      throw new IllegalArgumentException(
          "A key has 1 to "
              + KeyType.MAX_PARTS
              + " parts, each a String, a number or an Instant, but not "
              + List.of(parts)
              + ".");
    }
    return new ViewTable<>(name, rowType, new KeyType(types), indexes);
  }

  /**
   * Adds a secondary index. If the table already has rows, its projection fills the index from
   * them, and queries by that index fail until it is complete. So query it only from the next
   * release on.
   *
   * @throws IllegalArgumentException if the table has an index of that name, or 16 indexes
   */
  public ViewTable<R> withIndex(ViewIndex<R, ?> index) {
    if (indexes.size() == MAX_INDEXES
        || indexes.stream().anyMatch(it -> it.name().equals(index.name()))) {
      throw new IllegalArgumentException(
          "Index "
              + index.name()
              + " can't be added to "
              + this
              + ", which may have "
              + MAX_INDEXES
              + " indexes with different names, and has "
              + indexes
              + ".");
    }
    var all = Stream.concat(indexes.stream(), Stream.of(index)).toList();
    return new ViewTable<>(name, rowType, keyType, all);
  }

  /** A query for all rows, in the order of their keys. Texts sort by their code points. */
  public ViewQuery<R, Object> byKey() {
    return new ViewQuery<>(this, Optional.empty(), keyType.parts());
  }

  /**
   * A query for all rows that have a value in an index, in the order of the values and then of the
   * keys.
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

  /** The name, which is empty for the table that {@link View#of(String, Class)} declares. */
  public String name() {
    return name;
  }

  /** The class of the rows. */
  public Class<R> rowType() {
    return rowType;
  }

  /** The types of the parts of a key, such as {@code text} or {@code text+number}. */
  public String keyType() {
    return keyType.toString();
  }

  /** The secondary indexes, in the order of their declaration. */
  public List<ViewIndex<R, ?>> indexes() {
    return indexes;
  }

  @Override
  public String toString() {
    return name.isEmpty() ? "the unnamed table" : "table " + name;
  }
}
