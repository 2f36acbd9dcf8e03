package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SizeLimit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/**
 * Provides what a {@link MigrationSource} (another journal that is being copied) needs during one
 * scan of its rows: the rules to check, the findings to which it reports problems, and temporary
 * tables on disk for sorting. This class is thread-safe.
 *
 * <p>A {@link JournalImport} may run several times while the old application is still writing to
 * the source. Its final run, for which that application is stopped, may scan the source a second
 * time, to verify that the source has not changed. The second scan uses a separate context, so that
 * it starts with empty tables and does not report the same findings again.
 */
public final class ScanContext {
  private static final AtomicLong COUNT = new AtomicLong();

  /**
   * The prefix of this scan's table names, which separates them from the tables of other scans. The
   * prefix only has to be unique within this process, because no later process reads the tables.
   */
  private final String id = COUNT.incrementAndGet() + "-";

  private final RowRules rules;
  private final DiskTables scratch;

  /**
   * Converts a persistence id of the source to the id under which this library stores the copy. The
   * stored id includes the namespace (the name that separates one tenant from the others), if there
   * is one.
   */
  private final UnaryOperator<String> qualify;

  ScanContext(RowRules rules, DiskTables scratch, UnaryOperator<String> qualify) {
    this.rules = rules;
    this.scratch = scratch;
    this.qualify = qualify;
  }

  public SourceFindings findings() {
    return rules.findings();
  }

  /**
   * Returns the temporary table with the given name. The table is empty when the scan starts, and
   * is deleted after the run.
   */
  public DiskTables.Table table(String name) {
    return scratch.table(id + name);
  }

  public RowRules rules() {
    return rules;
  }

  void checkId(String persistenceId) {
    checkName(qualify.apply(persistenceId), "The id ", persistenceId);
  }

  public void checkTag(String persistenceId, String tag) {
    checkName(Namespace.of(qualify.apply(persistenceId)).qualify(tag), "A tag of ", persistenceId);
  }

  private void checkName(String stored, String subject, String persistenceId) {
    if (RecordOutput.utf8(stored).length > SizeLimit.MAX_NAME_BYTES) {
      findings()
          .obstacle(
              "An id or a tag may have at most "
                  + SizeLimit.MAX_NAME_BYTES
                  + " bytes, with its namespace. Shorten it.",
              subject + persistenceId);
    }
  }

  /**
   * Returns the context for a second scan of the same source. The new context has its own tables
   * and its own findings.
   */
  ScanContext repeated() {
    return new ScanContext(
        new RowRules(new SourceFindings(line -> {}), false, false, false), scratch, qualify);
  }
}
