package io.pekkoraft.projection;

import io.pekkoraft.internal.core.common.util.NameRule;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A read model in the event store: one or more tables of rows, which are sorted by their keys. The
 * projection of the same name fills it, and any node reads it. This object only declares it, so it
 * is usually a constant:
 *
 * <pre>{@code
 * record Customer(String email, long cents) implements CborSerializable {}
 *
 * static final ViewIndex<Customer, String> EMAIL = ViewIndex.text("email", Customer::email);
 * static final View<Customer> CUSTOMERS = View.of("customers", Customer.class).withIndex(EMAIL);
 * }</pre>
 *
 * <p>Such a view has one table, which needs no name. A view can also have named {@link ViewTable}s,
 * beside that one or in its place. All its tables change in one commit.
 *
 * <p>A key may have 1024 bytes. Rows use Pekko's serialization, and may have 95 KiB with the
 * default of {@code pekko-raft.proposals.max-command-size}. Immutable.
 *
 * @param <R> the type of the rows in the unnamed table; {@code Void} if there is none
 */
public final class View<R> {
  private static final int MAX_NAMED_TABLES = 32;

  /** Of all tables together. Each commit names them. */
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
          "The tables of view " + name + " may have " + MAX_INDEXES + " indexes together.");
    }
  }

  /**
   * Declares a view with one unnamed table, whose keys are texts, and which has no secondary index.
   *
   * @param name 1 to 128 ASCII letters, digits, dots, hyphens or underscores
   * @throws IllegalArgumentException if the name is invalid
   */
  public static <R> View<R> of(String name, Class<R> rowType) {
    return new View<>(name, Optional.of(ViewTable.unnamed(rowType)), List.of(), 1);
  }

  /**
   * Declares a view that has only the tables which {@link #withTable} adds.
   *
   * @throws IllegalArgumentException if the name is invalid
   */
  public static View<Void> of(String name) {
    return new View<>(name, Optional.empty(), List.of(), 1);
  }

  /**
   * Adds a table. If a later release adds it, that must raise the version. The table then begins
   * empty, and the status says that it lacks the earlier events until the view is rebuilt.
   *
   * @throws IllegalArgumentException if the view has a table of that name, or 32 named tables
   */
  public View<R> withTable(ViewTable<?> table) {
    if (named.size() == MAX_NAMED_TABLES
        || table.name().isEmpty()
        || named.stream().anyMatch(it -> it.name().equals(table.name()))) {
      throw new IllegalArgumentException(
          "View "
              + name
              + " can't get "
              + table
              + ": it may have "
              + MAX_NAMED_TABLES
              + " tables with different names, and has "
              + tables()
              + ".");
    }
    return new View<>(
        name, unnamed, Stream.concat(named.stream(), Stream.of(table)).toList(), version);
  }

  /** Sets the types of the keys in the unnamed table: see {@link ViewTable#withKey}. */
  public View<R> withKey(Class<?>... parts) {
    return new View<>(name, Optional.of(unnamed().withKey(parts)), named, version);
  }

  /** Adds an index to the unnamed table: see {@link ViewTable#withIndex}. */
  public View<R> withIndex(ViewIndex<R, ?> index) {
    return new View<>(name, Optional.of(unnamed().withIndex(index)), named, version);
  }

  /**
   * Sets the version, which is 1 by default. Raise it in each release that changes the tables or
   * the fields of their rows, or corrects the handler. During a rolling deployment, an instance of
   * an older version then waits at a row that a newer one has written, instead of dropping the
   * fields that it does not know. It also takes no part in a rebuild. Readers ignore the version.
   *
   * <p>A projection refuses to start if its tables or their fields differ from those of another
   * release with the same version. It can't see a change inside an {@code Object}, a map or a JSON
   * tree, or one that only a serializer makes.
   *
   * @throws IllegalArgumentException if the version is below 1
   */
  public View<R> withVersion(int version) {
    if (version < 1) {
      throw new IllegalArgumentException(
          "The version of view " + name + " must be at least 1, but was " + version + ".");
    }
    return new View<>(name, unnamed, named, version);
  }

  /** A query for all rows of the unnamed table: see {@link ViewTable#byKey}. */
  public ViewQuery<R, Object> byKey() {
    return unnamed().byKey();
  }

  /** A query by an index of the unnamed table: see {@link ViewTable#by}. */
  public <V> ViewQuery<R, V> by(ViewIndex<R, V> index) {
    return unnamed().by(index);
  }

  /** The name, which is also that of the view's projection. */
  public String name() {
    return name;
  }

  /** See {@link #withVersion}. */
  public int version() {
    return version;
  }

  /** The secondary indexes of the unnamed table, in the order of their declaration. */
  public List<ViewIndex<R, ?>> indexes() {
    return unnamed.map(ViewTable::indexes).orElse(List.of());
  }

  /** All tables. The unnamed one comes first. */
  public List<ViewTable<?>> tables() {
    return Stream.concat(unnamed.stream(), named.stream()).toList();
  }

  private ViewTable<R> unnamed() {
    return unnamed.orElseThrow(
        () ->
            new IllegalStateException(
                "View " + name + " has only named tables. Call this method of a ViewTable."));
  }

  @Override
  public String toString() {
    return name;
  }
}
