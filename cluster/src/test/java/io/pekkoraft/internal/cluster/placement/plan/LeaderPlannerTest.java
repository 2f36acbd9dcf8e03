package io.pekkoraft.internal.cluster.placement.plan;

import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.tableWithDataDirs;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.plan.LeaderPlanner.Transfer;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LeaderPlannerTest {
  private static final int NO_LIMIT = 1000;
  private static final Set<String> SEVEN_GROUPS =
      Set.of("events-0", "events-1", "events-2", "events-3", "events-4", "events-5", "events-6");

  private static PlacementTable table(int dataDirs, Map<String, Set<Integer>> groups) {
    var table = tableWithDataDirs(dataDirs);
    for (var group : groups.entrySet()) {
      table = table.withGroup(group.getKey(), new TreeSet<>(group.getValue()));
    }
    return table;
  }

  /**
   * A planner for {@link #SEVEN_GROUPS} on the data directories 1 to 3, while directory 1 leads all
   * groups.
   */
  private static LeaderPlanner plannerWithAllLeadersOnDataDir1(
      Set<Integer> readyDataDirs, Move... moves) {
    var groups = new TreeMap<String, Set<Integer>>();
    var leaders = new TreeMap<String, Integer>();
    for (var group : SEVEN_GROUPS) {
      groups.put(group, Set.of(1, 2, 3));
      leaders.put(group, 1);
    }
    return new LeaderPlanner(table(3, groups).withMoves(List.of(moves)), readyDataDirs, leaders);
  }

  /**
   * Data directory 1 leads two groups and data directory 3 leads none, but the two have no group in
   * common.
   */
  private static LeaderPlanner plannerThatNeedsChain(Move... moves) {
    var table =
        table(
                3,
                Map.of(
                    "a-0",
                    Set.of(1, 2),
                    "a-1",
                    Set.of(1, 2),
                    "a-2",
                    Set.of(2, 3),
                    "a-3",
                    Set.of(2)))
            .withMoves(List.of(moves));
    return new LeaderPlanner(table, Set.of(1, 2, 3), Map.of("a-0", 1, "a-1", 1, "a-2", 2));
  }

  @Test
  @DisplayName(
      "the successors of a leader that moves are ready and not draining, and the one with the"
          + " fewest leaders comes first")
  void choosesSuccessorsForMove() {
    var table =
        table(6, Map.of("a-0", Set.of(1, 2, 3, 4, 5), "a-1", Set.of(3)))
            .withDataDir(2, dataDir -> dataDir.withState(PlacementTable.DataDirState.DRAINING));
    var planner = new LeaderPlanner(table, Set.of(1, 2, 3, 4, 6), Map.of("a-0", 1, "a-1", 3));

    assertThat(planner.successorsFor(new Move("a-0", 1, 6))).containsExactly(4, 3);
  }

  @Test
  @DisplayName(
      "a data directory that leads all groups transfers leadership until the leaders are evenly"
          + " spread")
  void spreadsLeadersEvenly() {
    var transfers = plannerWithAllLeadersOnDataDir1(Set.of(1, 2, 3)).next(NO_LIMIT, Set.of());

    assertThat(transfers).as("data directory 1 keeps 3 of the 7 leaders").hasSize(4);
    assertThat(transfers.stream().filter(transfer -> transfer.to() == 2)).hasSize(2);
  }

  @Test
  @DisplayName("the planner returns no more leadership transfers than the limit allows")
  void limitsTransfers() {
    assertThat(plannerWithAllLeadersOnDataDir1(Set.of(1, 2, 3)).next(1, Set.of())).hasSize(1);
  }

  @Test
  @DisplayName(
      "leadership is not transferred to a data directory that has not been present for long enough")
  void skipsDataDirsThatAreNotReady() {
    assertThat(plannerWithAllLeadersOnDataDir1(Set.of(1)).next(NO_LIMIT, Set.of())).isEmpty();
  }

  @Test
  @DisplayName(
      "leaders are balanced through a third data directory if two data directories have no group in"
          + " common")
  void balancesThroughThirdDataDir() {
    assertThat(plannerThatNeedsChain().next(NO_LIMIT, Set.of()))
        .hasSize(2)
        .contains(new Transfer("a-2", 3))
        .anyMatch(transfer -> transfer.to() == 2);
  }

  @Test
  @DisplayName("a move that is stuck does not prevent transfers along a chain of data directories")
  void chainBesideStuckMove() {
    var planner = plannerThatNeedsChain(new Move("a-3", 2, 3));

    assertThat(planner.next(NO_LIMIT, Set.of())).hasSize(2).contains(new Transfer("a-2", 3));
  }

  @Test
  @DisplayName("if a successor has refused a group, it gets another group")
  void triesAnotherGroup() {
    var refused =
        Set.copyOf(plannerWithAllLeadersOnDataDir1(Set.of(1, 2)).next(NO_LIMIT, Set.of()));

    assertThat(plannerWithAllLeadersOnDataDir1(Set.of(1, 2)).next(NO_LIMIT, refused))
        .hasSize(3)
        .doesNotContainAnyElementsOf(refused);
  }

  @Test
  @DisplayName("a data directory that refuses every group causes no transfers between the others")
  void noChainAroundRefusal() {
    var all = Set.of(1, 2, 3);
    var table = table(3, Map.of("a-0", all, "a-1", all, "a-2", all));
    var planner = new LeaderPlanner(table, all, Map.of("a-0", 1, "a-1", 1, "a-2", 2));

    assertThat(planner.next(NO_LIMIT, Set.of(new Transfer("a-0", 3), new Transfer("a-1", 3))))
        .isEmpty();
  }
}
