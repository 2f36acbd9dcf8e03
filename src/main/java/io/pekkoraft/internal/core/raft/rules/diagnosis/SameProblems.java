package io.pekkoraft.internal.core.raft.rules.diagnosis;

import io.pekkoraft.admin.Problem;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Merges identical problems from different groups into one problem that lists all affected groups.
 * A node can run peers of many groups, so a single fault, such as a full disk, could otherwise
 * appear once for each group in health and status reports.
 *
 * <p>Two problems are identical if they concern the same peer and nodes, and have the same text
 * apart from numbers of milliseconds or log entries.
 */
public final class SameProblems {
  /**
   * Matches the numbers of milliseconds or log entries in a problem's text, such as "250 ms". They
   * are ignored in the comparison, because they differ from group to group even if the cause is the
   * same.
   */
  private static final Pattern MEASURED = Pattern.compile("\\d+ (ms|entries)");

  private SameProblems() {}

  /**
   * Merges identical problems, and returns the results in the order of their first occurrence. A
   * merged problem has the text of its first occurrence.
   */
  public static List<Problem> merge(Stream<Problem> problems) {
    var same =
        problems.collect(
            Collectors.groupingBy(SameProblems::key, LinkedHashMap::new, Collectors.toList()));
    return same.values().stream().map(all -> all.get(0).withGroups(groupsOf(all))).toList();
  }

  private static List<Object> key(Problem problem) {
    return List.of(
        problem.peer(), problem.nodes(), MEASURED.matcher(problem.text()).replaceAll(""));
  }

  private static List<String> groupsOf(List<Problem> problems) {
    return problems.stream().flatMap(problem -> problem.groups().stream()).distinct().toList();
  }
}
