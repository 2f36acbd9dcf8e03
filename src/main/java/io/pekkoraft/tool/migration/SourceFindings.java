package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * What the check of a source has found. A fault may concern millions of rows, so only the first
 * cases of each kind stay in memory. Thread-safe.
 *
 * <p>A {@code kind} is a constant text, which says what was found and what the operator can do.
 * {@code where} names one case, such as "Event 4 of Cart|1".
 */
public final class SourceFindings {
  private static final int MAX_CASES = 20;

  private final Map<String, Cases> obstacles = new TreeMap<>();
  private final Map<String, Cases> differences = new TreeMap<>();
  private final Consumer<String> report;

  private static final class Cases {
    final List<String> first = new ArrayList<>();
    long count;
  }

  /**
   * @param report gets a line for every case
   */
  public SourceFindings(Consumer<String> report) {
    this.report = report;
  }

  /** Stops the run before it writes. */
  public void obstacle(String kind, String where) {
    add(obstacles, kind, where);
  }

  /** Is listed, and the copy goes on. */
  public void difference(String kind, String where) {
    add(differences, kind, where);
  }

  /** Is an obstacle until the operator decides by an option, which {@code kind} must name. */
  public void ambiguity(boolean isDecided, String kind, String where) {
    add(isDecided ? differences : obstacles, kind, where);
  }

  private synchronized void add(Map<String, Cases> kinds, String kind, String where) {
    var cases = kinds.computeIfAbsent(kind, absent -> new Cases());
    var printable = PrintableText.line(where);
    if (++cases.count <= MAX_CASES) {
      cases.first.add(printable);
    }
    report.accept(printable + "\t" + kind);
  }

  synchronized void requireNoObstacles() {
    CopyFailures.require(obstacles.isEmpty(), describe(obstacles));
  }

  /** The text to print; empty if there are none. */
  public synchronized String differences() {
    return describe(differences);
  }

  private static String describe(Map<String, Cases> kinds) {
    var lines = new ArrayList<String>();
    kinds.forEach(
        (kind, cases) -> {
          lines.add(kind);
          cases.first.forEach(where -> lines.add("  " + where));
          if (cases.count > MAX_CASES) {
            lines.add("  and " + (cases.count - MAX_CASES) + " more; --report lists all");
          }
        });
    return String.join("\n", lines);
  }
}
