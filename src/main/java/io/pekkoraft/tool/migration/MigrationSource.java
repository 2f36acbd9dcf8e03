package io.pekkoraft.tool.migration;

/**
 * Another journal, which an {@link JournalImport} copies and never changes. A new kind of journal
 * implements {@link RowSource}.
 */
public interface MigrationSource extends AutoCloseable {
  /**
   * Names the journal, without secrets, such as "keyspace shop of cluster east". A target that
   * holds a copy of another identity is refused.
   */
  String identity();

  /**
   * Tells the servers of two tenants apart, whose tables have one identity. It may change until a
   * copy has finished, as from a standby to the primary.
   */
  default String server() {
    return "";
  }

  /** Begins a run. */
  SourceIndex index(ScanContext scan);

  /** Whether it is a replica that may lack the last writes. The final copy refuses it. */
  default boolean isStandby() {
    return false;
  }

  /** Whether a source without entities is no sign of a mistake. It is asked after the scan. */
  default boolean mayLackEntities() {
    return false;
  }

  /** Writes what must precede the entities, in each run. The target is marked as unfinished. */
  default void prepare(RaftStorage target) {}

  /**
   * Writes what belongs to no entity, at the end of the final copy. The target is still marked as
   * unfinished, so the next run calls this again after an interruption.
   */
  default void complete(RaftStorage target, ScanContext scan) {}

  /** Tells the operator where projections continue, after the final copy. */
  default String continuation(ScanContext scan) {
    return "Projections continue from their stored offsets.";
  }

  @Override
  default void close() {}
}
