package io.pekkoraft.tool.migration;

import java.util.function.Consumer;

/**
 * A migration source that only has to list all its rows, in any order. A row is one stored item of
 * a persistence id, such as an event, a snapshot or a durable state. Such a source is read
 * completely in each run of a {@link JournalImport}. A {@link RowSpool} sorts and validates the
 * rows, and computes the {@link Fingerprint}s (compact summaries of each persistence id's rows)
 * with which the import finds what has changed since the previous run.
 */
public interface RowSource extends MigrationSource {
  /**
   * Passes all rows of the source to {@code rows}, in any order and from any threads. A source that
   * has not changed must produce the same rows each time, with the same offsets.
   */
  void read(ScanContext scan, Consumer<SourceRow> rows);

  /**
   * Returns true if an application may write to the source during the import. In that case, the
   * final run of the import, for which the application must be stopped, reads the source a second
   * time, with a new {@link ScanContext}, and fails if the rows differ.
   */
  default boolean mayChange() {
    return true;
  }

  /**
   * Returns true if a write to the source is known to be in progress. {@link #read} cannot see such
   * a write yet, so the final run of the import uses this method as well to check that the source
   * no longer changes.
   */
  default boolean isBeingWritten() {
    return false;
  }

  /**
   * Returns true if the rows come from an event store of this library. The persistence ids are then
   * qualified with their namespaces (which separate tenants), and the offsets (the positions of the
   * rows in the order of all writes) may exceed 2^53. The event store reserves the offsets below
   * 2^53 for rows from other journals, and assigns its own offsets above that limit, so that the
   * two kinds never collide.
   */
  default boolean hasNativeOffsets() {
    return false;
  }

  @Override
  default SourceIndex index(ScanContext scan) {
    return new RowSpool(this, scan);
  }
}
