package io.pekkoraft.tool.migration;

/**
 * Another journal, whose data a {@link JournalImport} copies into this library's event store (the
 * <em>target</em>). The import never modifies the source. To support a new kind of journal,
 * implement the simpler {@link RowSource}.
 *
 * <p>An import may consist of several runs. The earlier runs can copy while the old application is
 * still working, and the <em>final run</em> copies the rest after the application has been stopped.
 * While the copy is incomplete, the target is marked as an unfinished import, which keeps the
 * application from starting on it.
 */
public interface MigrationSource extends AutoCloseable {
  /**
   * Returns a description that identifies the journal and contains no secrets, such as "keyspace
   * shop of cluster east". The import rejects a target if its record of the earlier runs shows that
   * the target holds a copy of a source with a different identity.
   */
  String identity();

  /**
   * Returns a description of the database server. The server may change between the runs of an
   * unfinished import, for example from a standby (a replica of the database) to the primary. Once
   * the import has finished, a further run into the same target is rejected if this description has
   * changed. The reason is that another server might hold the journal of another tenant, whose
   * tables have the same {@link #identity}.
   */
  default String server() {
    return "";
  }

  /**
   * Starts a run, and returns the object with which that run lists the source's persistence ids and
   * reads their rows.
   */
  SourceIndex index(ScanContext scan);

  /**
   * Returns true if the source appears to be a database replica that may be missing the latest
   * writes. The final run rejects such a source.
   */
  default boolean isStandby() {
    return false;
  }

  /**
   * Returns true if this source may legitimately contain no entities. Otherwise the import treats
   * an empty source as a configuration mistake. This method is called after the source has been
   * scanned.
   */
  default boolean mayLackEntities() {
    return false;
  }

  /**
   * Writes the data that must be in the target before the entities are copied. This method is
   * called in each run that copies, after the target has been marked as an unfinished import.
   */
  default void prepare(RaftStorage target) {}

  /**
   * Writes the data that must follow the entities, such as projections, at the end of the final
   * run. The target is still marked as an unfinished import, so if the run is interrupted, the next
   * final run calls this method again.
   */
  default void complete(RaftStorage target, ScanContext scan) {}

  /**
   * Returns the text that tells the operator, after the final run, where the projections continue.
   */
  default String continuation(ScanContext scan) {
    return "Projections continue from their stored offsets.";
  }

  @Override
  default void close() {}
}
