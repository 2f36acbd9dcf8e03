package io.pekkoraft.tool.migration;

import java.nio.file.Path;

/** Gives the tests of a source those parts of the pipeline that otherwise only an import makes. */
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
