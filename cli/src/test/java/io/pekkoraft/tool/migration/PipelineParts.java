package io.pekkoraft.tool.migration;

import java.nio.file.Path;

/**
 * Exposes package-private parts of the migration pipeline, which normally only an import creates or
 * calls, to the tests of the individual migration sources in other packages.
 */
public final class PipelineParts {
  private PipelineParts() {}

  public static DiskTables temporaryTables(Path directory) {
    return new DiskTables(directory, /* isTemporary= */ true);
  }

  /** For a target that stores each id as it is. */
  public static ScanContext scan(RowRules rules, DiskTables tables) {
    return new ScanContext(rules, tables, id -> id);
  }

  public static void requireNoObstacles(SourceFindings findings) {
    findings.requireNoObstacles();
  }

  public static boolean isEmpty(RaftStorage storage) {
    return storage.isEmpty();
  }
}
