package io.pekkoraft.internal.core.raft.rules.diagnosis;

import io.pekkoraft.admin.Problem;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Merges the problems that a peer has in several groups, because one fault affects them alike. */
public final class SameProblems {
  /** Measured values, in which one problem differs from group to group. */
  private static final Pattern MEASURED = Pattern.compile("\\d+ (ms|entries)");

  private SameProblems() {}

  /** Keeps the order. A merged problem has the text of the first of its groups. */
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
