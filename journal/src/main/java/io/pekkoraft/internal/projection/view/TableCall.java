package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Implements the row operations that a projection's handler performs on a view (a read model in the
 * event store) while it processes one envelope. The {@code ViewTransaction} classes of the Java and
 * Scala APIs delegate to this class, which converts typed keys and rows to the stored form that
 * {@link HandlerCall} uses. Every read deserializes the row again, so a handler that modifies the
 * returned object cannot change the buffered row.
 *
 * <p>Rows are loaded in bulk: if a handler needs rows that are not loaded yet, its call is
 * discarded and then repeated after they have been loaded (see {@link RowBuffer}). A method that
 * returns rows, such as {@link #get}, aborts the handler's call in that case. A method that only
 * changes rows, such as {@link #update}, lets the call continue, in order to discover which other
 * rows the handler needs. After a few discarded calls for one envelope, the next call instead
 * blocks until its rows are loaded.
 *
 * @param <R> the row type of the table on which the methods with key parameters operate
 */
public final class TableCall<R> {
  private static final int ALL = Integer.MAX_VALUE;

  private final HandlerCall call;
  private final Optional<ViewTable<R>> table;

  private TableCall(HandlerCall call, Optional<ViewTable<R>> table) {
    this.call = call;
    this.table = table;
  }

  /**
   * Returns the operations on the view's unnamed (default) table, whose rows must have the type
   * {@code R}.
   */
  public static <R> TableCall<R> of(HandlerCall call) {
    return new TableCall<>(call, Optional.empty());
  }

  public <T> TableCall<T> table(ViewTable<T> other) {
    return new TableCall<>(call, Optional.of(other));
  }

  public Optional<R> get(Object key) {
    var codec = codec();
    var stored = codec.validKey(key);
    HandlerCall.requireLoaded(call.read(List.of(stored)));
    return valueOf(codec, stored);
  }

  public <K> Map<K, R> getAll(Collection<K> keys) {
    var codec = codec();
    var stored = new LinkedHashMap<K, String>();
    keys.forEach(key -> stored.put(key, codec.validKey(key)));
    HandlerCall.requireLoaded(call.read(stored.values()));
    var rows = new LinkedHashMap<K, R>();
    stored.forEach((key, it) -> valueOf(codec, it).ifPresent(row -> rows.put(key, row)));
    return rows;
  }

  public void put(Object key, R row) {
    var codec = codec();
    var stored = codec.validKey(key);
    if (call.mayPut(stored)) {
      call.put(codec, stored, row);
    }
  }

  public void update(Object key, R initial, UnaryOperator<R> change) {
    var codec = codec();
    var stored = codec.validKey(key);
    call.read(List.of(stored));
    if (call.mayPut(stored)) {
      call.put(codec, stored, change.apply(valueOf(codec, stored).orElse(initial)));
    }
  }

  public void delete(Object key) {
    call.delete(codec().validKey(key));
  }

  public <T> List<ViewRow<T>> query(ViewQuery<T, ?> query, int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException("limit must be positive, but was " + limit + ".");
    }
    var codec = codecOf(query);
    return required(find(query, Detail.VALUES, limit)).stream()
        .map(match -> codec.rowOf(match.key(), match.value().orElseThrow()))
        .toList();
  }

  public long count(ViewQuery<?, ?> query) {
    codecOf(query);
    return required(find(query, Detail.KEYS, ALL)).size();
  }

  public <T> void updateAll(ViewQuery<T, ?> query, UnaryOperator<T> change) {
    var codec = codecOf(query);
    for (var match : find(query, Detail.VALUES, ALL).orElse(List.of())) {
      if (call.mayPut(match.key())) {
        // Look up the current value, because applying `change` to an earlier row may have changed
        // or deleted this row.
        call.valueOf(match)
            .ifPresent(
                it -> call.put(codec, match.key(), change.apply(codec.decode(match.key(), it))));
      }
    }
  }

  public void deleteAll(ViewQuery<?, ?> query) {
    codecOf(query);
    find(query, Detail.KEYS, ALL).orElse(List.of()).forEach(match -> call.delete(match.key()));
  }

  private Optional<List<MatchedRow>> find(ViewQuery<?, ?> query, Detail detail, int limit) {
    var range = RowCursor.of(query).range();
    if (!range.index().map(call.codec.indexIds::contains).orElse(true)) {
      throw new IllegalArgumentException(
          "View "
              + call.codec.view
              + " does not declare index "
              + range.index().get()
              + ", so its projection would never fill it. Add it with withIndex.");
    }
    return call.find(range, detail, limit);
  }

  private static List<MatchedRow> required(Optional<List<MatchedRow>> found) {
    HandlerCall.requireLoaded(found.isPresent());
    return found.get();
  }

  private <T> Optional<T> valueOf(RowCodec<T> codec, String key) {
    return call.valueOf(key).map(payload -> codec.decode(key, payload));
  }

  private RowCodec<R> codec() {
    call.requireUsable();
    return call.codec.of(table);
  }

  private <T> RowCodec<T> codecOf(ViewQuery<T, ?> query) {
    call.requireUsable();
    return call.codec.of(query.parts().table());
  }
}
