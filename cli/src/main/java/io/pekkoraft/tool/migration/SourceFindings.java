package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Collects the problems that a migration finds while it checks its source. An <em>obstacle</em>
 * prevents the copy. A <em>difference</em> is only reported to the operator. An <em>ambiguity</em>
 * is an obstacle unless the operator has resolved it with a command-line option, in which case it
 * is a difference.
 *
 * <p>Each finding has a {@code kind} and a {@code where}. The {@code kind} is a constant text that
 * states what was found, and usually what the operator can do. The {@code where} identifies one
 * occurrence, such as "Event 4 of Cart|1". A problem may affect millions of rows, so only the first
 * occurrences of each kind are kept in memory. This class is thread-safe.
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
   * Creates an empty collection of findings.
   *
   * @param report receives one line for every occurrence, including the occurrences that are not
   *     kept in memory
   */
  public SourceFindings(Consumer<String> report) {
    this.report = report;
  }

  /**
   * Records a problem that prevents the copy. The check of the source continues, and the migration
   * fails at the end of that check.
   */
  public void obstacle(String kind, String where) {
    add(obstacles, kind, where);
  }

  /** Records a finding that is reported to the operator but does not prevent the copy. */
  public void difference(String kind, String where) {
    add(differences, kind, where);
  }

  /**
   * Records a finding that prevents the copy unless the operator has decided how to handle it.
   *
   * @param isDecided true if the operator has passed the command-line option that resolves the
   *     finding
   * @param kind the description of the finding, which must name that option
   */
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

  /**
   * Returns a printable list of the findings that do not prevent the copy, or the empty string if
   * there are no such findings.
   */
  public synchronized String differences() {
    return describe(differences);
  }

  private static String describe(Map<String, Cases> kinds) {
    var lines = new ArrayList<String>();
    kinds.forEach((kind, cases) -> {
      lines.add(kind);
      cases.first.forEach(where -> lines.add("  " + where));
      if (cases.count > MAX_CASES) {
        lines.add("  and " + (cases.count - MAX_CASES) + " more; --report lists all");
      }
    });
    return String.join("\n", lines);
  }
}
