package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.internal.projection.view.TableCall;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import scala.Function1;
import scala.Option;
import scala.collection.Iterable;
import scala.collection.immutable.Map;
import scala.collection.immutable.Seq;
import scala.collection.immutable.VectorMap;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Gives one call of a {@link ViewHandler} read and write access to the rows of a view (a read model
 * in the event store). The handler sees the changes of all earlier envelopes, and its own changes.
 * This class is the Scala API for {@link io.pekkoraft.projection.javadsl.ViewTransaction}, which
 * documents the guarantees, the limits and the errors.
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

  /** Returns the row with the given key, or {@code None} if there is no such row. */
  public Option<R> get(String key) {
    return OptionConverters.toScala(call.get(key));
  }

  /** Returns the row with the given key, or {@code None} if there is no such row. */
  public Option<R> get(ViewKey key) {
    return OptionConverters.toScala(call.get(key));
  }

  /**
   * Returns the rows with the given keys, in the order of {@code keys}. Keys without a row are
   * omitted from the map. This method is normally faster than calling {@code get} for each key.
   *
   * @param keys the keys, which are {@code String}s or {@code ViewKey}s
   */
  public <K> Map<K, R> getAll(Iterable<K> keys) {
    return VectorMap.from(
        CollectionConverters.asScala(call.getAll(CollectionConverters.asJavaCollection(keys))));
  }

  /** Inserts or replaces the row with the given key, and updates the table's indexes. */
  public void put(String key, R row) {
    call.put(key, row);
  }

  /** Inserts or replaces the row with the given key, and updates the table's indexes. */
  public void put(ViewKey key, R row) {
    call.put(key, row);
  }

  /**
   * Replaces the row with the given key by the result of applying {@code change} to it. The effect
   * is the same as that of {@code get} followed by {@code put}, but this method is faster for a
   * handler that changes many rows, because the rows for its {@code update} calls are normally
   * loaded from the event store together.
   *
   * @param initial the value that is passed to {@code change} if the row does not exist. {@code
   *     change} must not modify this value
   */
  public void update(String key, R initial, Function1<R, R> change) {
    call.update(key, initial, change::apply);
  }

  /**
   * Updates or inserts the row with the given key, as described for {@link #update(String, Object,
   * Function1)}.
   */
  public void update(ViewKey key, R initial, Function1<R, R> change) {
    call.update(key, initial, change::apply);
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
  public <T> Seq<ViewRow<T>> query(ViewQuery<T, ?> query) {
    return query(query, Integer.MAX_VALUE);
  }

  /**
   * Returns the first rows that a query selects.
   *
   * @param limit the maximum number of rows, at least 1
   */
  public <T> Seq<ViewRow<T>> query(ViewQuery<T, ?> query, int limit) {
    return CollectionConverters.asScala(call.query(query, limit)).toVector();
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
  public <T> void updateAll(ViewQuery<T, ?> query, Function1<T, T> change) {
    call.updateAll(query, change::apply);
  }

  /** Deletes all rows that a query selects, like {@code DELETE ... WHERE} in SQL. */
  public void deleteAll(ViewQuery<?, ?> query) {
    call.deleteAll(query);
  }
}
