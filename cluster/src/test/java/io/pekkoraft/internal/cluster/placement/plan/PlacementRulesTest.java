package io.pekkoraft.internal.cluster.placement.plan;

import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.TABLE_ID;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.dataDir;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PlacementRulesTest {
  private static final Duration LOST_AFTER = Duration.ofMinutes(10);
  private static final int MOVES_PER_NODE = 100;
  private static final PlacementRules RULES = new PlacementRules(LOST_AFTER, MOVES_PER_NODE);

  private static List<DataDir> dataDirs(int... numbers) {
    return IntStream.of(numbers).mapToObj(SamplePlacement::dataDir).toList();
  }

  private static PlacementTable next(
      PlacementTable table, List<DataDir> present, Map<Integer, Duration> away) {
    return RULES.next(
        table, new Observation(present, away, away.keySet(), SamplePlacement.leadersOf(table)));
  }

  private static PlacementTable fourDataDirs() {
    var first = PlacementRules.firstTable(TABLE_ID, dataDirs(1, 2, 3, 4), 4, 3);
    return next(first, dataDirs(1, 2, 3, 4), Map.of());
  }

  @Test
  @DisplayName(
      "the first table has the given data directories, the placement group and the event groups")
  void first() {
    var first = PlacementRules.firstTable(TABLE_ID, dataDirs(3, 2, 1), 4, 3);
    assertThat(first.groups()).containsKeys(PlacementTable.GROUP, "events-3").hasSize(5);
    assertThat(first.dataDirs().get(2).node()).isEqualTo("n2");
  }

  @Test
  @DisplayName(
      "a data directory is lost after it has been away for lost-after, and is up again when it"
          + " returns")
  void lost() {
    var table = fourDataDirs();
    var early = next(table, dataDirs(2, 3, 4), Map.of(1, LOST_AFTER.minusMillis(1)));
    assertThat(early).isEqualTo(table);

    var lost = next(table, dataDirs(2, 3, 4), Map.of(1, LOST_AFTER));
    assertThat(lost.dataDirs().get(1).state()).isEqualTo(DataDirState.LOST);
    assertThat(lost.moves()).isNotEmpty().allMatch(move -> move.from() == 1);
    assertThat(next(lost, dataDirs(1, 2, 3, 4), Map.of()).dataDirs().get(1).state())
        .isEqualTo(DataDirState.UP);
  }

  private static DataDir named(String node, String id) {
    return new DataDir(id, node, "", 100, "", DataDirState.UP);
  }

  @Test
  @DisplayName("a node that returns empty replaces its old directory once no node reaches that")
  void replacement() {
    var table = PlacementRules.firstTable(TABLE_ID, dataDirs(1, 2, 3), 4, 3);
    var present = List.of(named("n1", "empty"), named("n2", "disk-2"), named("n3", "disk-3"));
    assertThat(next(table, present, Map.of(1, Duration.ZERO)).moves()).isEmpty();

    var refilling = next(table, present, Map.of(1, Duration.ofMillis(1)));
    assertThat(refilling.moves()).hasSize(5).allMatch(move -> move.from() == 1 && move.to() == 4);
    for (var move : refilling.moves()) {
      assertThat(PlacementRules.isFilled(refilling, "empty")).isFalse();
      refilling = refilling.withCompleted(move);
    }
    assertThat(PlacementRules.isFilled(refilling, "empty")).isTrue();
  }

  @Test
  @DisplayName("a node with replicas or with another name replaces no absent node")
  void noReplacement() {
    var table = PlacementRules.firstTable(TABLE_ID, dataDirs(1, 2, 3), 4, 3);
    var present = List.of(named("n4", "empty"), named("n1", "disk-2"), named("n3", "disk-3"));
    assertThat(next(table, present, Map.of(1, Duration.ofMinutes(1))).expectedDataDirIds())
        .contains("disk-1");
  }

  @Test
  @DisplayName("a draining data directory that was lost is still draining when it returns")
  void lostWhileDraining() {
    var draining =
        fourDataDirs().withDataDir(1, dataDir -> dataDir.withState(DataDirState.DRAINING));

    var lost = next(draining, dataDirs(2, 3, 4), Map.of(1, LOST_AFTER));
    assertThat(lost.moves()).isNotEmpty().allMatch(move -> move.from() == 1);

    var stillLost = next(lost, dataDirs(2, 3, 4), Map.of(1, LOST_AFTER.plusSeconds(1)));
    var returned = next(stillLost, dataDirs(1, 2, 3, 4), Map.of());
    assertThat(returned.dataDirs().get(1).state()).isEqualTo(DataDirState.DRAINING);
  }

  @Test
  @DisplayName("the leaders are balanced once no transfer would spread them more evenly")
  void leadersBalanced() {
    var bothDataDirs = new TreeSet<>(Set.of(1, 2));
    var table =
        SamplePlacement.tableWithDataDirs(2)
            .withGroup(PlacementTable.GROUP, bothDataDirs)
            .withGroup("a-0", bothDataDirs)
            .withGroup("a-1", bothDataDirs);

    assertThat(PlacementRules.areLeadersBalanced(table, Map.of("a-0", 1, "a-1", 2))).isTrue();
    assertThat(
            PlacementRules.areLeadersBalanced(
                table, Map.of("a-0", 1, "a-1", 1, PlacementTable.GROUP, 2)))
        .as("the leader of the placement group does not count")
        .isFalse();
    assertThat(PlacementRules.areLeadersBalanced(table, Map.of("a-0", 1, "unknown-0", 1)))
        .as("a group that the table does not have yet does not count")
        .isTrue();
  }

  @Test
  @DisplayName("a placement is not balanced while a data directory is away, new or draining")
  void balanced() {
    var table = fourDataDirs();
    var leaders = SamplePlacement.leadersOf(table);
    var all = Set.of("disk-1", "disk-2", "disk-3", "disk-4");
    assertThat(PlacementRules.isBalanced(table, all, leaders)).isTrue();
    assertThat(PlacementRules.isBalanced(table, Set.of("disk-1", "disk-2", "disk-3"), leaders))
        .as("a data directory is away")
        .isFalse();
    var withNew = Set.of("disk-1", "disk-2", "disk-3", "disk-4", "disk-5");
    assertThat(PlacementRules.isBalanced(table, withNew, leaders))
        .as("a new data directory is not in the table yet")
        .isFalse();
    var draining = table.withDataDir(1, dataDir -> dataDir.withState(DataDirState.DRAINING));
    assertThat(PlacementRules.isBalanced(draining, all, leaders)).isFalse();
  }

  @Test
  @DisplayName("no data directory is declared lost while half of the data directories are away")
  void partition() {
    var away = Map.of(1, LOST_AFTER, 2, LOST_AFTER);
    assertThat(next(fourDataDirs(), dataDirs(3, 4), away)).isEqualTo(fourDataDirs());
  }

  @Test
  @DisplayName(
      "a lost data directory without replicas is removed from the table, and gets a new number if"
          + " it returns")
  void removesLostDataDir() {
    var table = fourDataDirs().withDataDir(1, dataDir -> dataDir.withState(DataDirState.LOST));
    for (var group : table.groupsOn(1)) {
      var members = new TreeSet<>(table.groups().get(group));
      members.remove(1);
      table = table.withGroup(group, members);
    }
    var without = next(table, dataDirs(2, 3, 4), Map.of(1, LOST_AFTER));
    assertThat(without.dataDirs()).containsOnlyKeys(2, 3, 4);
    assertThat(next(without, dataDirs(1, 2, 3, 4), Map.of()).dataDirNumberOf("disk-1")).contains(5);
  }

  @Test
  @DisplayName("no replica is moved while the placement is paused")
  void paused() {
    var table = fourDataDirs().withPaused(true);
    var draining = table.withDataDir(1, dataDir -> dataDir.withState(DataDirState.DRAINING));
    assertThat(next(draining, dataDirs(1, 2, 3, 4), Map.of()).moves()).isEmpty();
  }

  @Test
  @DisplayName("departed nodes without replicas are forgotten, however many they are")
  void finishedJobs() {
    var first = PlacementRules.firstTable(TABLE_ID, dataDirs(1, 2, 3), 1, 3);
    var withJobs = next(first, dataDirs(1, 2, 3, 4, 5, 6), Map.of());

    var after =
        next(withJobs, dataDirs(1, 2, 3), Map.of(4, LOST_AFTER, 5, LOST_AFTER, 6, LOST_AFTER));

    assertThat(after.dataDirs()).containsOnlyKeys(1, 2, 3);
  }
}
