package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SizeLimit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/**
 * What a source needs during one scan of its rows: the rules to check, the findings to report to,
 * and tables on disk for sorting. Thread-safe.
 *
 * <p>The final copy may scan a source a second time, to see that it has not changed. That scan gets
 * a context of its own, so that it starts with empty tables and reports no finding twice.
 */
public final class ScanContext {
  private static final AtomicLong COUNT = new AtomicLong();

  /** Keeps the tables of two scans apart. The tables do not outlive the process. */
  private final String id = COUNT.incrementAndGet() + "-";

  private final RowRules rules;
  private final DiskTables scratch;

  /** Gives the id that the target stores. */
  private final UnaryOperator<String> qualify;

  ScanContext(RowRules rules, DiskTables scratch, UnaryOperator<String> qualify) {
    this.rules = rules;
    this.scratch = scratch;
    this.qualify = qualify;
  }

  public SourceFindings findings() {
    return rules.findings();
  }

  /** A table that is empty when the scan begins, and is deleted after the run. */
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

  /** A further scan, whose findings are not printed. */
  ScanContext repeated() {
    return new ScanContext(
        new RowRules(new SourceFindings(line -> {}), false, false, false), scratch, qualify);
  }
}
