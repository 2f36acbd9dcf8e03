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
 * Gives one call of a {@link ViewHandler} read and write access to the rows of a view (a read model
 * in the event store). The handler sees the changes of all earlier envelopes, and its own changes.
 * Transactions are serializable, including their queries: the result is the same as if the
 * instances of the projection (one for each {@code ProjectionId}) had processed their envelopes one
 * at a time.
 *
 * <p>The methods with key parameters operate on the view's unnamed table, or on the table that was
 * selected with {@link #table}. The methods with a query parameter operate on the table of that
 * query.
 *
 * <pre>{@code
 * rows.table(CUSTOMERS).put(id, new Customer(name));
 * rows.updateAll(ORDERS.by(CUSTOMER).equalTo(id), order -> order.withCustomerName(name));
 * rows.deleteAll(LINES.byKey().within(orderId));
 * }</pre>
 *
 * If a method needs rows that have not been loaded from the event store yet, it may abort the
 * handler's call. The handler is then called again after the rows have been loaded. After a few
 * aborted calls for one envelope, the method no longer aborts the call, but blocks until the rows
 * are loaded.
 *
 * <p>One call of the handler may read up to 64 MiB. The rows that it changes, their index entries
 * and the keys that it looks up may total up to 32 MiB. If the call exceeds these limits, it fails
 * with an {@link IllegalArgumentException}. The same exception is thrown if a key does not have the
 * table's key type, or if the handler uses a table or an index that the {@link View} does not
 * declare. A row that cannot be deserialized causes an {@link IllegalStateException}.
 *
 * @param <R> the row type of the table on which the methods with key parameters operate
 */
public final class ViewTransaction<R> {
  private final TableCall<R> call;

  ViewTransaction(TableCall<R> call) {
    this.call = call;
  }

  /**
   * Returns an object for the same transaction whose methods with key parameters operate on the
   * given table of the view.
   */
  public <T> ViewTransaction<T> table(ViewTable<T> table) {
    return new ViewTransaction<>(call.table(table));
  }

  /** Returns the row with the given key, or empty if there is no such row. */
  public Optional<R> get(String key) {
    return call.get(key);
  }

  /** Returns the row with the given key, or empty if there is no such row. */
  public Optional<R> get(ViewKey key) {
    return call.get(key);
  }

  /**
   * Returns the rows with the given keys, in the order of {@code keys}. Keys without a row are
   * omitted from the map. This method is faster than calling {@code get} for each key.
   *
   * @param keys the keys, which are {@code String}s or {@code ViewKey}s
   */
  public <K> Map<K, R> getAll(Collection<K> keys) {
    return call.getAll(keys);
  }

  /**
   * Inserts or replaces the row with the given key, and updates the table's indexes.
   *
   * @throws IllegalArgumentException if a synchronous serializer cannot serialize the row, or if
   *     the row or its key exceeds the size limits of a {@link View}. An indexed value that exceeds
   *     these limits normally causes this exception too
   * @throws IllegalStateException if an asynchronous serializer fails to serialize the row
   */
  public void put(String key, R row) {
    call.put(key, row);
  }

  /**
   * Inserts or replaces the row with the given key, as described for {@link #put(String, Object)}.
   */
  public void put(ViewKey key, R row) {
    call.put(key, row);
  }

  /**
   * Replaces the row with the given key by the result of applying {@code change} to it. The effect
   * is the same as that of {@code get} followed by {@code put}, but this method is faster for a
   * handler that changes many rows, because the rows for its {@code update} calls are normally
   * loaded from the event store together.
   *
   * @param initial the value that is passed to {@code change} if the row does not exist. The
   *     function must not modify this object
   */
  public void update(String key, R initial, UnaryOperator<R> change) {
    call.update(key, initial, change);
  }

  /**
   * Updates or inserts the row with the given key, as described for {@link #update(String, Object,
   * UnaryOperator)}.
   */
  public void update(ViewKey key, R initial, UnaryOperator<R> change) {
    call.update(key, initial, change);
  }

  /**
   * Deletes the row with the given key, together with its index entries. The method does nothing if
   * there is no such row.
   */
  public void delete(String key) {
    call.delete(key);
  }

  /**
   * Deletes the row with the given key, together with its index entries. The method does nothing if
   * there is no such row.
   */
  public void delete(ViewKey key) {
    call.delete(key);
  }

  /**
   * Returns all rows that a query selects. If the query's index is still being filled from the
   * existing rows, the projection waits until the index is complete.
   */
  public <T> List<ViewRow<T>> query(ViewQuery<T, ?> query) {
    return call.query(query, Integer.MAX_VALUE);
  }

  /**
   * Returns the first rows that a query selects.
   *
   * @param limit the maximum number of rows, at least 1
   */
  public <T> List<ViewRow<T>> query(ViewQuery<T, ?> query, int limit) {
    return call.query(query, limit);
  }

  /**
   * Returns the number of rows that a query selects. The method loads the keys of all these rows.
   */
  public long count(ViewQuery<?, ?> query) {
    return call.count(query);
  }

  /**
   * Applies {@code change} to each row that a query currently selects, like {@code UPDATE ...
   * WHERE} in SQL. Each row is changed once, even if the change moves the row to another position
   * in the query's index.
   */
  public <T> void updateAll(ViewQuery<T, ?> query, UnaryOperator<T> change) {
    call.updateAll(query, change);
  }

  /** Deletes all rows that a query selects, like {@code DELETE ... WHERE} in SQL. */
  public void deleteAll(ViewQuery<?, ?> query) {
    call.deleteAll(query);
  }
}
