package io.pekkoraft.projection;

import io.pekkoraft.internal.core.common.util.NameRule;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Declares a view, which is a read model in the event store that consists of one or more tables of
 * rows, sorted by key. The projection with the same name fills the view, and any node can read it.
 * The event store is the replicated storage that also holds the journal's events. To
 * <em>rebuild</em> a view is to let its projection process its source again into a new set of rows.
 * This object is only the declaration and holds no rows, so it is usually a constant:
 *
 * <pre>{@code
 * record Customer(String email, long cents) implements CborSerializable {}
 *
 * static final ViewIndex<Customer, String> EMAIL = ViewIndex.text("email", Customer::email);
 * static final View<Customer> CUSTOMERS = View.of("customers", Customer.class).withIndex(EMAIL);
 * }</pre>
 *
 * <p>The view in this example has a single table, called the <em>unnamed table</em>. A view can
 * also have named {@link ViewTable}s, in addition to the unnamed table or instead of it. Changes to
 * all tables of a view are committed atomically.
 *
 * <p>A key may be up to 1024 bytes long. Rows are stored with Pekko's serialization, and may be up
 * to 95 KiB with the default value of {@code pekko-raft.proposals.max-command-size}. This class is
 * immutable.
 *
 * @param <R> the row type of the unnamed table, or {@code Void} if the view has no unnamed table
 */
public final class View<R> {
  private static final int MAX_NAMED_TABLES = 32;

  /**
   * The maximum number of indexes in all tables of a view together. The number is limited because
   * the projection includes a list of all indexes when it commits changed rows, and a commit has a
   * limited size.
   */
  private static final int MAX_INDEXES = 128;

  private final String name;
  private final Optional<ViewTable<R>> unnamed;
  private final List<ViewTable<?>> named;
  private final int version;

  private View(String name, Optional<ViewTable<R>> unnamed, List<ViewTable<?>> named, int version) {
    new NameRule("The name of a view", 128).require(name);
    this.name = name;
    this.unnamed = unnamed;
    this.named = named;
    this.version = version;
    if (tables().stream().mapToInt(it -> it.indexes().size()).sum() > MAX_INDEXES) {
      throw new IllegalArgumentException(
          "The tables of view " + name + " may have at most " + MAX_INDEXES + " indexes in total.");
    }
  }

  /**
   * Declares a view with one unnamed table, which has string keys and no secondary index.
   *
   * @param name the name of the view, which consists of 1 to 128 ASCII letters, digits, dots,
   *     hyphens or underscores, and is neither {@code .} nor {@code ..}
   * @throws IllegalArgumentException if the name is invalid
   */
  public static <R> View<R> of(String name, Class<R> rowType) {
    return new View<>(name, Optional.of(ViewTable.unnamed(rowType)), List.of(), 1);
  }

  /**
   * Declares a view without an unnamed table. Add its tables with {@link #withTable}.
   *
   * @throws IllegalArgumentException if the name is invalid; see {@link #of(String, Class)}
   */
  public static View<Void> of(String name) {
    return new View<>(name, Optional.empty(), List.of(), 1);
  }

  /**
   * Returns a copy of this view with an additional named table.
   *
   * <p>If a new release of the application adds a table to an existing view, it must also raise the
   * {@linkplain #withVersion version}. The new table then starts empty, and until the view is
   * rebuilt, the projection's status reports that the table is missing the earlier events.
   *
   * @throws IllegalArgumentException if the view already has a table with that name, already has 32
   *     named tables, or would have more than 128 indexes in total
   */
  public View<R> withTable(ViewTable<?> table) {
    if (named.size() == MAX_NAMED_TABLES
        || table.name().isEmpty()
        || named.stream().anyMatch(it -> it.name().equals(table.name()))) {
      throw new IllegalArgumentException(
          "View "
              + name
              + " can't add "
              + table
              + ": a view may have at most "
              + MAX_NAMED_TABLES
              + " named tables, and their names must be unique. The view already has "
              + tables()
              + ".");
    }
    return new View<>(
        name, unnamed, Stream.concat(named.stream(), Stream.of(table)).toList(), version);
  }

  /**
   * Returns a copy of this view whose unnamed table has keys of the given types. See {@link
   * ViewTable#withKey}.
   */
  public View<R> withKey(Class<?>... parts) {
    return new View<>(name, Optional.of(unnamed().withKey(parts)), named, version);
  }

  /**
   * Returns a copy of this view whose unnamed table has an additional secondary index. See {@link
   * ViewTable#withIndex}.
   */
  public View<R> withIndex(ViewIndex<R, ?> index) {
    return new View<>(name, Optional.of(unnamed().withIndex(index)), named, version);
  }

  /**
   * Returns a copy of this view with the given version. The default version is 1. Raise the version
   * in each release of the application that changes the tables or the fields of their rows, or that
   * corrects the projection's handler.
   *
   * <p>The version protects rows during a rolling deployment. A projection instance (the part of a
   * projection that has one {@code ProjectionId}) with an older version normally fails when it
   * reads or changes a row that a newer version has written, instead of overwriting the row and
   * losing the new fields. The instance continues when its node runs the newer release. An instance
   * with an older version also does not take part in a rebuild of the view. Readers ignore the
   * version.
   *
   * <p>A projection normally fails to start if it declares the same version as the newest release
   * that has run, but different tables or fields. This check cannot detect a change inside an
   * {@code Object} or a JSON tree, a new key in a map, or a change that is made only in a
   * serializer.
   *
   * @throws IllegalArgumentException if the version is less than 1
   */
  public View<R> withVersion(int version) {
    if (version < 1) {
      throw new IllegalArgumentException(
          "The version of view " + name + " must be at least 1, but was " + version + ".");
    }
    return new View<>(name, unnamed, named, version);
  }

  /**
   * Returns a query for all rows of the unnamed table, in key order. See {@link ViewTable#byKey}.
   */
  public ViewQuery<R, Object> byKey() {
    return unnamed().byKey();
  }

  /** Returns a query that uses a secondary index of the unnamed table. See {@link ViewTable#by}. */
  public <V> ViewQuery<R, V> by(ViewIndex<R, V> index) {
    return unnamed().by(index);
  }

  /** Returns the name of the view, which is also the name of the projection that fills it. */
  public String name() {
    return name;
  }

  /** Returns the version of the view, which is 1 unless it was set with {@link #withVersion}. */
  public int version() {
    return version;
  }

  /** Returns the secondary indexes of the unnamed table, in the order of their declaration. */
  public List<ViewIndex<R, ?>> indexes() {
    return unnamed.map(ViewTable::indexes).orElse(List.of());
  }

  /** Returns all tables of the view. If there is an unnamed table, it comes first. */
  public List<ViewTable<?>> tables() {
    return Stream.concat(unnamed.stream(), named.stream()).toList();
  }

  private ViewTable<R> unnamed() {
    return unnamed.orElseThrow(() ->
        new IllegalStateException(
            "View "
                + name
                + " has only named tables. Call this method on one of its ViewTables instead of"
                + " on the view."));
  }

  @Override
  public String toString() {
    return name;
  }
}
