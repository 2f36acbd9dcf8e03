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

/** The {@link RowCodec}s of a view's tables. Thread-safe. */
final class ViewCodec {
  final View<?> view;
  final ApplicationValues values;
  final IndexFailures indexFailures;

  /** Sorted, so that their order in the declaration does not matter. */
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
   * @throws IllegalArgumentException if the view does not declare the table
   */
  @SuppressWarnings("unchecked") // The classes of the rows are the same.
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
   * @param table empty for the unnamed one, whose type the view declares
   * @throws IllegalArgumentException if the view does not declare the table
   */
  @SuppressWarnings("unchecked")
  <R> RowCodec<R> of(Optional<ViewTable<R>> table) {
    if (table.isEmpty() && !tables.containsKey(RowKeys.UNNAMED)) {
      throw new IllegalArgumentException(
          "View " + view + " has only named tables. Choose one with the method table.");
    }
    return table.isPresent() ? of(table.get()) : (RowCodec<R>) tables.get(RowKeys.UNNAMED);
  }

  /** A row of a table that only another release declares has none. */
  List<Bytes> indexKeys(Row row, int maxBytes) {
    var codec = tables.get(RowKeys.tableOf(row.key()));
    return codec == null
        ? List.of()
        : codec.indexKeys(row.key(), row.value().orElseThrow(), maxBytes);
  }
}
