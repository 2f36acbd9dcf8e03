package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Buffers the rows that a {@link JournalImport} copies from another journal into the event store,
 * and writes the rows of all buffered persistence ids concurrently, so that the writes share Raft
 * commits. All rows of a batch must belong to the same part (events, snapshots or durable state).
 */
final class RowBatch {
  private static final int MAX_BYTES = 512 << 10;

  /**
   * The maximum number of rows of one persistence id in a batch. The event store would treat an
   * append of more events as a large write ({@code Workload.LARGE_WRITE}), which it handles
   * separately from ordinary writes, and more slowly.
   */
  private static final int MAX_ROWS_OF_ID = 256;

  private final RaftStorage target;
  private final Map<String, List<SourceRow>> rowsById = new LinkedHashMap<>();
  private long bytes;

  RowBatch(RaftStorage target) {
    this.target = target;
  }

  /**
   * Adds a row, after flushing the batch if the row would exceed a limit. A row that is larger than
   * {@link #MAX_BYTES} is therefore written alone.
   */
  void add(SourceRow row) {
    if (bytes + row.item().bytes() > MAX_BYTES
        || rowsById.getOrDefault(row.id(), List.of()).size() == MAX_ROWS_OF_ID) {
      flush();
    }
    var rows = rowsById.computeIfAbsent(row.id(), absent -> new ArrayList<>());
    // A Deletion row deletes all events up to its sequence number, so it makes the earlier Deletion
    // rows of the same id redundant.
    if (row.item() instanceof EntityItem.Deletion) {
      rows.removeIf(earlier -> earlier.item() instanceof EntityItem.Deletion);
    }
    rows.add(row);
    bytes += row.item().bytes();
  }

  /** Writes the buffered rows, and blocks until each write has succeeded or failed. */
  void flush() {
    CompletionStages.all(rowsById.values().stream().map(target::write).toList()).join();
    rowsById.clear();
    bytes = 0;
  }
}
