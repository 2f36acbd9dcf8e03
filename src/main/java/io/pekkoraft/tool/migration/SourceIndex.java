package io.pekkoraft.tool.migration;

import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.Fingerprint.Rows;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Reads a {@link MigrationSource} by persistence id, during one run. It gives the fingerprints of
 * all ids first, and then only the rows that the target lacks. A database that can compute
 * fingerprints implements it directly; all other sources get a {@link RowSpool}. Thread-safe.
 */
public interface SourceIndex {
  /**
   * The rows of an id with numbers above {@code after}, up to the last of {@code all}.
   *
   * @param all what the scan has found in the part
   */
  record Range(String id, long after, Rows all) {}

  /**
   * Passes on fingerprints in the order of their ids' {@link DiskTables#key}. Those of one id add
   * up to its fingerprint.
   */
  void scan(BiConsumer<String, Fingerprint> fingerprints);

  /** Applies the {@link RowRules} to rows that are to be copied, unless the scan has done so. */
  default void check(Part part, List<Range> ranges) {}

  /** Passes on each row with its fingerprint. The rows of an id come by ascending number. */
  void read(Part part, List<Range> ranges, BiConsumer<SourceRow, Rows> rows);

  /** Whether the source still has the rows of the scan, and no write is about to change them. */
  boolean isAtRest();
}
