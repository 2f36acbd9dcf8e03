package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects rows of one part, and writes all their ids at once, so that they share commits. */
final class RowBatch {
  private static final int MAX_BYTES = 512 << 10;

  /** More would be a large write, which is slower. */
  private static final int MAX_ROWS_OF_ID = 256;

  private final RaftStorage target;
  private final Map<String, List<SourceRow>> rowsById = new LinkedHashMap<>();
  private long bytes;

  RowBatch(RaftStorage target) {
    this.target = target;
  }

  /** A large row is written alone. */
  void add(SourceRow row) {
    if (bytes + row.item().bytes() > MAX_BYTES
        || rowsById.getOrDefault(row.id(), List.of()).size() == MAX_ROWS_OF_ID) {
      flush();
    }
    var rows = rowsById.computeIfAbsent(row.id(), absent -> new ArrayList<>());
    if (row.item() instanceof EntityItem.Deletion) { // It covers the earlier ones.
      rows.removeIf(earlier -> earlier.item() instanceof EntityItem.Deletion);
    }
    rows.add(row);
    bytes += row.item().bytes();
  }

  /** No write is under way when it returns or fails. */
  void flush() {
    CompletionStages.all(rowsById.values().stream().map(target::write).toList()).join();
    rowsById.clear();
    bytes = 0;
  }
}
