package io.pekkoraft.tool.migration;

import java.util.UUID;

/** What a source may use while it is read once. Thread-safe. */
public final class Scan {
  private final String id = UUID.randomUUID().toString().substring(0, 8);
  private final RowRules rules;
  private final Scratch scratch;
  private final ImportLog log;

  Scan(RowRules rules, Scratch scratch, ImportLog log) {
    this.rules = rules;
    this.scratch = scratch;
    this.log = log;
  }

  public Findings findings() {
    return rules.findings();
  }

  /** A table that is empty when the scan begins, and is deleted after the run. */
  public Scratch.Table table(String name) {
    return scratch.table(id + name);
  }

  /** A table that later runs into the same target see again. It is durable before a run writes. */
  public Scratch.Table keptTable(String name) {
    return log.table(name);
  }

  RowRules rules() {
    return rules;
  }

  /** A further scan, whose findings are not printed. */
  Scan repeated() {
    return new Scan(new RowRules(new Findings(line -> {}), false, false, false), scratch, log);
  }
}
