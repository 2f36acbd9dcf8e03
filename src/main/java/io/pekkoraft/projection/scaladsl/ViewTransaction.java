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
 * The rows of a view as one call of a {@link ViewHandler} sees them: with the changes of all
 * earlier envelopes, and its own. {@link io.pekkoraft.projection.javadsl.ViewTransaction} has the
 * promises, the limits and the errors.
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
  public Option<R> get(String key) {
    return OptionConverters.toScala(call.get(key));
  }

  /** The row with a key, if there is one. */
  public Option<R> get(ViewKey key) {
    return OptionConverters.toScala(call.get(key));
  }

  /**
   * The rows that exist for some keys, in their order.
   *
   * @param keys {@code String}s or {@code ViewKey}s
   */
  public <K> Map<K, R> getAll(Iterable<K> keys) {
    return VectorMap.from(
        CollectionConverters.asScala(call.getAll(CollectionConverters.asJavaCollection(keys))));
  }

  /** Inserts or replaces a row, with its index entries. */
  public void put(String key, R row) {
    call.put(key, row);
  }

  /** Inserts or replaces a row, with its index entries. */
  public void put(ViewKey key, R row) {
    call.put(key, row);
  }

  /**
   * Like {@code get} and then {@code put}, but faster for many rows.
   *
   * @param initial takes the place of an absent row, and is passed to {@code change}
   */
  public void update(String key, R initial, Function1<R, R> change) {
    call.update(key, initial, change::apply);
  }

  /** Like {@link #update(String, Object, Function1)}. */
  public void update(ViewKey key, R initial, Function1<R, R> change) {
    call.update(key, initial, change::apply);
  }

  /** Deletes a row with its index entries, if there is one. */
  public void delete(String key) {
    call.delete(key);
  }

  /** Deletes a row with its index entries, if there is one. */
  public void delete(ViewKey key) {
    call.delete(key);
  }

  /** All rows of a query. */
  public <T> Seq<ViewRow<T>> query(ViewQuery<T, ?> query) {
    return query(query, Integer.MAX_VALUE);
  }

  /**
   * The first rows of a query.
   *
   * @param limit from 1
   */
  public <T> Seq<ViewRow<T>> query(ViewQuery<T, ?> query, int limit) {
    return CollectionConverters.asScala(call.query(query, limit)).toVector();
  }

  /** The number of rows of a query. It loads all their keys. */
  public long count(ViewQuery<?, ?> query) {
    return call.count(query);
  }

  /** Replaces each row that a query selects now, like {@code UPDATE ... WHERE}. */
  public <T> void updateAll(ViewQuery<T, ?> query, Function1<T, T> change) {
    call.updateAll(query, change::apply);
  }

  /** Deletes all rows of a query, like {@code DELETE ... WHERE}. */
  public void deleteAll(ViewQuery<?, ?> query) {
    call.deleteAll(query);
  }
}
