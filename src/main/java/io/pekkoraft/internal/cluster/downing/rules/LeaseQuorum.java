package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The data directories that grant leases: the voters of the placement group. While one of them
 * moves, a quorum is a majority both before and after the move (§6). The placement driver changes
 * the voters only when most of them have saved a table with the move, so outdated voters never form
 * a quorum on their own.
 */
public record LeaseQuorum(List<Integer> before, List<Integer> after) {
  public static LeaseQuorum of(PlacementTable table) {
    var moved = table;
    for (var move : table.moves()) {
      if (move.group().equals(PlacementTable.GROUP)) {
        moved = moved.withCompleted(move);
      }
    }
    return new LeaseQuorum(votersOf(table), votersOf(moved));
  }

  private static List<Integer> votersOf(PlacementTable table) {
    return table.groups().get(PlacementTable.GROUP).stream()
        .filter(dataDir -> !table.isPlaceholder(PlacementTable.GROUP, dataDir))
        .toList();
  }

  Set<Integer> voters() {
    var voters = new TreeSet<>(before);
    voters.addAll(after);
    return voters;
  }

  boolean agrees(Predicate<Integer> vote) {
    return reached(voter -> vote.test(voter) ? 1 : 0) == 1;
  }

  /** The highest value that a quorum has reached. */
  long reached(ToLongFunction<Integer> value) {
    return Math.min(reachedByMost(before, value), reachedByMost(after, value));
  }

  private static long reachedByMost(List<Integer> voters, ToLongFunction<Integer> value) {
    var values = new long[voters.size()];
    Arrays.setAll(values, index -> value.applyAsLong(voters.get(index)));
    Arrays.sort(values);
    return values[(values.length - 1) / 2];
  }
}
