package io.pekkoraft.projection.javadsl;

import io.pekkoraft.internal.projection.view.TableCall;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The rows of a view as one call of a {@link ViewHandler} sees them: with the changes of all
 * earlier envelopes, and its own. The result is as if all instances had taken turns, also for
 * queries (serializable).
 *
 * <p>The methods that take keys concern the view's unnamed table, or the one that {@link #table}
 * has chosen. A query names its table itself.
 *
 * <pre>{@code
 * rows.table(CUSTOMERS).put(id, new Customer(name));
 * rows.updateAll(ORDERS.by(CUSTOMER).equalTo(id), order -> order.withCustomerName(name));
 * rows.deleteAll(LINES.byKey().within(orderId));
 * }</pre>
 *
 * <p>If a method needs rows that are not loaded yet, it may end the handler's call, which is
 * repeated with them. After four such calls for an envelope, it waits for them instead.
 *
 * <p>One call may read 64 MiB, and change 32 MiB of keys, rows and index entries. Beyond that, it
 * fails with an {@link IllegalArgumentException}. So does a key of another type than the table's,
 * and a table or an index that the {@link View} does not declare. A row that can't be deserialized
 * causes an {@link IllegalStateException}.
 *
 * @param <R> the type of the rows in the table for the methods that take keys
 */
public final class ViewTransaction<R> {
  private final TableCall<R> call;

  ViewTransaction(TableCall<R> call) {
    this.call = call;
  }

  /** The same transaction, for the keys of another table of the view. */
  public <T> ViewTransaction<T> table(ViewTable<T> table) {
    return new ViewTransaction<>(call.table(table));
  }

  /** The row with a key, if there is one. */
  public Optional<R> get(String key) {
    return call.get(key);
  }

  /** Like {@link #get(String)}. */
  public Optional<R> get(ViewKey key) {
    return call.get(key);
  }

  /**
   * The rows that exist for some keys, in their order. It is faster than a {@code get} for each.
   *
   * @param keys {@code String}s or {@code ViewKey}s
   */
  public <K> Map<K, R> getAll(Collection<K> keys) {
    return call.getAll(keys);
  }

  /**
   * Inserts or replaces a row, with its index entries.
   *
   * @throws IllegalArgumentException if the row can't be serialized, or if it, its key or an
   *     indexed value exceeds the limits of a {@link View}
   */
  public void put(String key, R row) {
    call.put(key, row);
  }

  /** Like {@link #put(String, Object)}. */
  public void put(ViewKey key, R row) {
    call.put(key, row);
  }

  /**
   * Like {@code get} and then {@code put}. It is faster for a handler that changes many rows,
   * because they are all loaded together.
   *
   * @param initial takes the place of an absent row, and is passed to {@code change}, which must
   *     not modify it
   */
  public void update(String key, R initial, UnaryOperator<R> change) {
    call.update(key, initial, change);
  }

  /** Like {@link #update(String, Object, UnaryOperator)}. */
  public void update(ViewKey key, R initial, UnaryOperator<R> change) {
    call.update(key, initial, change);
  }

  /** Deletes a row with its index entries, if there is one. */
  public void delete(String key) {
    call.delete(key);
  }

  /** Like {@link #delete(String)}. */
  public void delete(ViewKey key) {
    call.delete(key);
  }

  /** All rows of a query. If its index is still being filled, the projection waits for that. */
  public <T> List<ViewRow<T>> query(ViewQuery<T, ?> query) {
    return call.query(query, Integer.MAX_VALUE);
  }

  /**
   * The first rows of a query.
   *
   * @param limit from 1
   */
  public <T> List<ViewRow<T>> query(ViewQuery<T, ?> query, int limit) {
    return call.query(query, limit);
  }

  /** The number of rows of a query. It loads all their keys. */
  public long count(ViewQuery<?, ?> query) {
    return call.count(query);
  }

  /**
   * Replaces each row that a query selects now, like {@code UPDATE ... WHERE}. Each is changed
   * once, also if that moves it within the query's index.
   */
  public <T> void updateAll(ViewQuery<T, ?> query, UnaryOperator<T> change) {
    call.updateAll(query, change);
  }

  /** Deletes all rows of a query, like {@code DELETE ... WHERE}. */
  public void deleteAll(ViewQuery<?, ?> query) {
    call.deleteAll(query);
  }
}
