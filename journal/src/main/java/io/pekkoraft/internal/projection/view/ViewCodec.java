package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Row;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.store.plugin.ApplicationValues;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewTable;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Holds one {@link RowCodec} for each table of a view (a read model in the event store). A row
 * codec converts the application's keys and rows to and from their stored form, and computes the
 * index keys of a row. This class also checks that a table which a handler or a reader uses is
 * declared by the view. It is thread-safe.
 */
final class ViewCodec {
  final View<?> view;
  final ApplicationValues values;
  final IndexFailures indexFailures;

  /**
   * The IDs of the indexes of all tables. The list is sorted, so the order in which the application
   * declares the indexes does not matter.
   */
  final List<String> indexIds;

  final List<String> tableNames;

  private final Map<String, RowCodec<?>> tables = new LinkedHashMap<>();

  ViewCodec(ApplicationValues values, View<?> view) {
    this(values, view, IndexFailures.strict());
  }

  ViewCodec(ApplicationValues values, View<?> view, IndexFailures indexFailures) {
    this.indexFailures = indexFailures;
    this.view = view;
    this.values = values;
    this.indexIds = ViewWriter.indexIdsOf(view);
    this.tableNames = view.tables().stream().map(ViewTable::name).toList();
    view.tables()
        .forEach(
            it -> tables.put(it.name(), new RowCodec<>(values, view.name(), it, indexFailures)));
  }

  Collection<RowCodec<?>> tables() {
    return tables.values();
  }

  /**
   * Returns the codec for a table.
   *
   * @throws IllegalArgumentException if the view does not declare a table with the same name, row
   *     type and key type
   */
  @SuppressWarnings("unchecked") // The row types are checked below.
  <R> RowCodec<R> of(ViewTable<R> table) {
    var codec = tables.get(table.name());
    if (codec == null
        || codec.table != table
            && (codec.table.rowType() != table.rowType()
                || !codec.table.keyType().equals(table.keyType()))) {
      throw new IllegalArgumentException(
          "View "
              + view
              + " does not have "
              + table
              + " with rows of "
              + table.rowType().getName()
              + " and keys of the type "
              + table.keyType()
              + ". Add it with withTable, or use the view that has it.");
    }
    return (RowCodec<R>) codec;
  }

  /**
   * Returns the codec for a table, or for the view's unnamed (default) table.
   *
   * @param table the table, or empty for the unnamed table, whose row type the view itself declares
   * @throws IllegalArgumentException if the view does not declare the table
   */
  @SuppressWarnings("unchecked")
  <R> RowCodec<R> of(Optional<ViewTable<R>> table) {
    if (table.isEmpty() && !tables.containsKey(RowKeys.UNNAMED)) {
      throw new IllegalArgumentException(
          "View " + view + " has only named tables. Select a table by calling table(...) first.");
    }
    return table.isPresent() ? of(table.get()) : (RowCodec<R>) tables.get(RowKeys.UNNAMED);
  }

  /**
   * Computes the index keys of a stored row. Returns an empty list if the row belongs to a table
   * that only another release of the application declares.
   */
  List<Bytes> indexKeys(Row row, int maxBytes) {
    var codec = tables.get(RowKeys.tableOf(row.key()));
    return codec == null
        ? List.of()
        : codec.indexKeys(row.key(), row.value().orElseThrow(), maxBytes);
  }
}
