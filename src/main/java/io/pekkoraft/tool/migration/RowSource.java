package io.pekkoraft.tool.migration;

import java.util.function.Consumer;

/**
 * A source that is read as a whole in each run. A {@link RowSpool} sorts and checks its rows, and
 * finds those that have changed since the last run.
 */
public interface RowSource extends MigrationSource {
  /**
   * Passes on all rows, in any order and from any threads. An unchanged source must give the same
   * rows each time, with the same offsets.
   */
  void read(ScanContext scan, Consumer<SourceRow> rows);

  /**
   * Whether an application may write it. The final copy then reads it a second time, with another
   * {@link ScanContext}, and fails if the rows differ.
   */
  default boolean mayChange() {
    return true;
  }

  /** Whether a write is known to be under way, which {@link #read} can't see yet. */
  default boolean isBeingWritten() {
    return false;
  }

  /** Whether it comes from an event store: its ids are qualified, and offsets may exceed 2^53. */
  default boolean hasNativeOffsets() {
    return false;
  }

  @Override
  default SourceIndex index(ScanContext scan) {
    return new RowSpool(this, scan);
  }
}
