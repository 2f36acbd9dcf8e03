package io.pekkoraft.tool.migration;

import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.Fingerprint.Rows;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Reads a {@link MigrationSource} by persistence id during one run of a {@link JournalImport},
 * which copies that source into the event store (the target). The import first scans the {@link
 * Fingerprint}s of all ids, which are compact summaries of their rows, and then reads only the rows
 * that are missing from the target.
 *
 * <p>A source whose database can compute the fingerprints implements this interface directly. All
 * other sources use a {@link RowSpool}. Implementations must be thread-safe.
 */
public interface SourceIndex {
  /**
   * Selects the rows of one persistence id whose sequence number or revision is greater than {@code
   * after} and at most {@code all.last()}, the highest one that the scan found.
   *
   * @param all the fingerprint of all rows that the scan found for this id in the part being read
   *     (events, snapshots or durable state)
   */
  record Range(String id, long after, Rows all) {}

  /**
   * Passes the fingerprints of all persistence ids to the consumer, ordered by the {@link
   * DiskTables#key} of the ids. An id may be passed several times in a row with partial
   * fingerprints, whose sum is the id's fingerprint.
   */
  void scan(BiConsumer<String, Fingerprint> fingerprints);

  /**
   * Applies the {@link RowRules} to the rows that will be copied. An implementation that already
   * checks the rows in {@link #scan} does nothing here.
   */
  default void check(Part part, List<Range> ranges) {}

  /**
   * Passes each row in the given ranges to the consumer, together with the fingerprint of that
   * single row. The rows of each persistence id are passed in ascending order of their sequence
   * numbers.
   */
  void read(Part part, List<Range> ranges, BiConsumer<SourceRow, Rows> rows);

  /**
   * Returns true if the source still contains exactly the rows that {@link #scan} saw, and no write
   * that would change them is known to be in progress.
   */
  boolean isAtRest();
}
