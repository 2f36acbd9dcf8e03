package io.pekkoraft.internal.cluster.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the replica moves that are planned when the number of replicas per group changes. The
 * cluster has five data directories in three zones.
 */
class ReplicaCountTest {
  private static final Set<Integer> ALL = Set.of(1, 2, 3, 4, 5);

  private static PlacementTable table(int replicas) {
    var dataDirs =
        ALL.stream()
            .map(n -> new DataDir("disk-" + n, "n" + n, "zone-" + n % 3, 100, "", DataDirState.UP))
            .toList();
    return PlacementRules.firstTable(SamplePlacement.TABLE_ID, dataDirs, 16, replicas);
  }

  private static List<Move> moves(PlacementTable table, Set<Integer> present) {
    return new MovePlanner(table, present, 2).withLeaders(SamplePlacement.leadersOf(table)).next();
  }

  private static PlacementTable resized(PlacementTable before, int replicas, Set<Integer> present) {
    var table = PlacementRules.withReplicas(before, replicas, present);
    for (var moves = moves(table, present); !moves.isEmpty(); moves = moves(table, present)) {
      assertThat(moves).extracting(Move::group).doesNotHaveDuplicates();
      table = table.withMoves(moves);
      for (var move : moves) {
        table = table.withCompleted(move);
      }
    }
    return table;
  }

  @Test
  @DisplayName("all groups grow, and shrink again to one replica in each zone")
  void upAndDown() {
    var five = resized(table(3), 5, ALL);
    assertThat(five.groups().values()).hasSize(17).containsOnly(new TreeSet<>(ALL));
    var three = new TreeMap<>(resized(five, 3, ALL).groups());
    assertThat(three.remove(PlacementTable.GROUP)).as("on five nodes").hasSize(5);
    assertThat(three.values())
        .allSatisfy(group -> assertThat(group).map(n -> n % 3).containsExactlyInAnyOrder(0, 1, 2));
  }

  @Test
  @DisplayName("a group gives up its absent replicas first")
  void absentFirst() {
    var present = Set.of(1, 2, 4);
    var groups = new TreeMap<>(resized(table(5), 3, present).groups());
    groups.remove(PlacementTable.GROUP);
    assertThat(groups.values()).allMatch(present::equals);
  }

  @Test
  @DisplayName(
      "a removal that waits for a quorum does not keep its group from giving up a lost replica")
  void waitingRemoval() {
    var table =
        SamplePlacement.tableWithDataDirs(5)
            .withGroup("g", new TreeSet<>(ALL))
            .withMoves(List.of(Move.removing("g", 1)))
            .withDataDir(5, dataDir -> dataDir.withState(DataDirState.LOST));
    assertThat(moves(table.withReplicas(3), Set.of(1, 2, 3)))
        .containsExactly(Move.removing("g", 5));
    assertThat(moves(table.withReplicas(4), Set.of(1, 2, 3)))
        .as("moves to the leaving replica")
        .isEmpty();
  }

  @Test
  @DisplayName(
      "a number is refused if it is out of range, the nodes are too few, or a group has no quorum")
  void refusals() {
    var draining = table(3).withDataDir(5, dataDir -> dataDir.withState(DataDirState.DRAINING));
    assertThatThrownBy(() -> resized(table(3), 0, ALL)).hasMessageContaining("from 1 to 9");
    assertThatThrownBy(() -> resized(table(3), 5, Set.of(1, 2, 3, 4)))
        .hasMessageContaining("only [n1, n2, n3, n4]");
    assertThatThrownBy(() -> resized(draining, 5, ALL))
        .hasMessageContaining("only [n1, n2, n3, n4]");
    assertThatThrownBy(() -> resized(table(5), 1, Set.of(1, 2)))
        .hasMessageContaining("no reachable quorum");
  }
}
