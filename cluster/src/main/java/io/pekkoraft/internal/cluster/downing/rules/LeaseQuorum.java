package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The voters that grant member leases (the right to stay in the Pekko Cluster), and the rule for
 * what counts as a quorum of them. They are the voters of the placement group, the Raft group that
 * replicates the placement table. That table records which data directories hold the replicas of
 * each group. A data directory is the storage of one node, and a voter is identified by the number
 * of its data directory.
 *
 * <p>While a replica of the placement group is moving to another data directory, a quorum needs a
 * majority of both the old and the new voters, as in joint consensus (§6). A node's knowledge of
 * the voters comes from copies of the table, which may be outdated. The placement driver, which
 * carries out such moves, therefore changes the voters only when a majority of the old voters has
 * saved a table that contains the move. Voters whose table does not contain the move yet can then
 * no longer form a quorum on their own.
 *
 * @param before the voters before the move
 * @param after the voters after the move, or the same as {@code before} if no move is in progress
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

  /**
   * Returns the highest number that a quorum has reached: for every voter in some quorum, {@code
   * value} returns at least that number. For example, if three voters have the values 3, 5 and 9,
   * the result is 5.
   */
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
