package io.pekkoraft.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.placement.plan.Grouping.End;
import io.pekkoraft.internal.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.placement.plan.PlacementTable.Move;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** One group of 4 GiB is on the first three data directories. */
class RegroupingPlannerTest {
  private static final long GIB = 1 << 30;
  private static final Duration STABLE_AFTER = Duration.ofMinutes(10);
  private static final GroupCountRule RULE = new GroupCountRule(true, 1, GIB);

  private final Map<Integer, Long> spareBytes = new HashMap<>();
  private final Map<Integer, GroupCountRule> rules = new HashMap<>();
  private final Set<Integer> away = new HashSet<>();
  private final Set<Integer> failed = new HashSet<>();
  private boolean isArchiveFailing;
  private PlacementTable table = onNodes(3);
  private long storeBytes = 4 * GIB;
  private Duration stableFor = STABLE_AFTER;

  private static PlacementTable onNodes(int count) {
    var first = Stream.of(1, 2, 3).map(SamplePlacement::dataDir).toList();
    var table = PlacementRules.firstTable(SamplePlacement.TABLE_ID, first, 1, 3);
    for (var number = 4; number <= count; number++) {
      table = table.withNewDataDir(SamplePlacement.dataDir(number));
    }
    return table;
  }

  private Observation observation() {
    var present = new TreeMap<>(table.dataDirs());
    present.keySet().removeAll(away);
    var reports = new HashMap<String, StoreReport>();
    present.forEach(
        (number, dataDir) ->
            reports.put(
                dataDir.id(),
                new StoreReport(
                    rules.getOrDefault(number, RULE),
                    Optional.of(storeBytes),
                    spareBytes.getOrDefault(number, 64 * GIB),
                    failed.contains(number),
                    isArchiveFailing)));
    return new Observation(
        present.values(),
        Map.of(),
        Set.of(),
        SamplePlacement.leadersOf(table),
        reports,
        PlacementRules.storing(table, present.keySet()),
        stableFor);
  }

  private RegroupingPlanner planner() {
    return new RegroupingPlanner(
        new RegroupingPlanner.Settings(STABLE_AFTER, 4 << 20), table, observation());
  }

  private List<Move> moves() {
    return new PlacementRules(Duration.ofMinutes(10), 100).next(table, observation()).moves();
  }

  private void finish() {
    table = table.withGrouping(table.grouping().sealing().switched(0).finished());
  }

  private void completeMoves() {
    for (var moves = moves(); !moves.isEmpty(); moves = moves()) {
      for (var move : moves) {
        table = table.withMoves(List.of(move)).withCompleted(move);
      }
    }
  }

  private void setState(int dataDir, DataDirState state) {
    table = table.withDataDir(dataDir, known -> known.withState(state));
  }

  private List<Long> eventReplicas() {
    return table.dataDirs().keySet().stream()
        .map(
            dataDir ->
                table.groupsOn(dataDir).stream()
                    .filter(group -> !group.equals(PlacementTable.GROUP))
                    .count())
        .toList();
  }

  private void assertRefused(int groups, String reason) {
    assertThatThrownBy(() -> planner().chosen(groups))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }

  @Test
  @DisplayName("the time for which other nodes were stable does not count for a table's new one")
  void tableAheadOfObservation() {
    table = onNodes(4);
    setState(4, DataDirState.DRAINING);
    var outdated = observation();
    setState(4, DataDirState.UP);
    var settings = new RegroupingPlanner.Settings(STABLE_AFTER, 4 << 20);

    assertThat(new RegroupingPlanner(settings, table, outdated).next()).isEqualTo(table);
    assertThat(planner().next().grouping().targetCount()).isEqualTo(4);
  }

  @Test
  @DisplayName("no replica of a new group has to move, with any zones and capacities")
  void finalPlacement() {
    for (var seed = 0; seed < 100; seed++) {
      var random = new Random(seed);
      table = onNodes(3 + random.nextInt(8));
      for (var number : table.dataDirs().keySet()) {
        table =
            table.withDataDir(
                number,
                it ->
                    new DataDir(
                        it.id(),
                        it.node(),
                        "z" + random.nextInt(4),
                        50 + random.nextInt(100),
                        "",
                        it.state()));
      }
      table = planner().chosen(2 + random.nextInt(12));
      assertThat(moves()).as("during the copy, seed %d", seed).isEmpty();
      finish();
      assertThat(moves())
          .as("seed %d", seed)
          .allMatch(move -> move.group().equals(PlacementTable.GROUP));
    }
  }

  @Test
  @DisplayName("the new groups go where the room is, and are spread after the old one has gone")
  void littleRoom() {
    table = onNodes(6);
    List.of(1, 2, 3).forEach(dataDir -> spareBytes.put(dataDir, GIB));
    table = planner().next();
    assertThat(moves()).isEmpty();
    finish();
    assertThat(eventReplicas()).containsExactly(0L, 0L, 0L, 2L, 2L, 2L);

    completeMoves();
    assertThat(eventReplicas()).containsOnly(1L);
  }

  @Test
  @DisplayName(
      "a regrouping begins if its replicas just fit, and else names the room that is missing")
  void tightRoom() {
    table = onNodes(4);
    // Each of 4 replicas takes 1.5 GiB.
    spareBytes.putAll(Map.of(1, 4 * GIB, 2, 4 * GIB, 3, 7 * GIB, 4, 5 * GIB));
    assertRefused(4, "Each of the 12 new replicas needs 1537 MiB");
    assertThat(planner().next()).isEqualTo(table);
    assertThat(planner().whyNoReplica(4))
        .get()
        .asString()
        .contains("should have 4 groups", "n4 5 GiB");

    spareBytes.put(4, 7 * GIB);
    table = planner().chosen(4);
    finish();
    assertThat(eventReplicas()).containsExactly(2L, 2L, 4L, 4L);
  }

  @Test
  @DisplayName("a degraded cluster refuses a regrouping, with the reason")
  void degraded() {
    table = onNodes(4).withMoves(List.of(new Move("events-0", 1, 4)));
    assertRefused(2, "Replicas are being moved");
    table = onNodes(4).withPaused(true);
    assertRefused(2, "paused");
    isArchiveFailing = true;
    assertRefused(2, "The archive has a problem");
    failed.add(2);
    assertRefused(2, "Replicas have failed on the nodes [n2]");
    spareBytes.put(1, -1L);
    assertRefused(2, "nodes [n1] are full");
    away.add(3);
    assertRefused(2, "nodes [n3] have replicas, but do not answer");
    away.add(2);
    assertRefused(2, "[events-0] have no reachable quorum");
    assertThat(planner().chosen(1).grouping())
        .as("the present number")
        .isEqualTo(table.grouping().withPinned(true));
  }

  @Test
  @DisplayName(
      "a regrouping cancels itself before a disk is full, and does not begin again by itself")
  void outOfSpace() {
    table = onNodes(4);
    table = planner().next();
    assertRefused(2, "still changing");
    spareBytes.put(2, 30L << 20);
    table = planner().next();
    assertThat(table.grouping().lastEnd()).contains(End.OUT_OF_SPACE);
    assertThat(table.groups()).containsOnlyKeys("events-0", PlacementTable.GROUP);

    spareBytes.clear();
    assertThat(planner().next()).isEqualTo(table);
    assertThat(planner().whyWaiting()).get().asString().contains("ctl groups auto");
  }

  @Test
  @DisplayName("a lost founder is replaced, and a lost majority makes the regrouping begin again")
  void lostFounders() {
    table = onNodes(6);
    table = planner().chosen(2);
    var founders = table.groups().get("events-1");
    away.add(founders.first());
    setState(founders.first(), DataDirState.LOST);
    assertThat(planner().next()).isEqualTo(table);
    assertThat(moves()).extracting(Move::group).contains("events-1");

    away.add(founders.last());
    setState(founders.last(), DataDirState.LOST);
    table = planner().next();
    table = planner().next();
    assertThat(table.groups())
        .containsOnlyKeys("events-0", "events-3", "events-4", PlacementTable.GROUP);
    assertThat(table.groups().get("events-3")).doesNotContainAnyElementsOf(away);
  }

  @Test
  @DisplayName(
      "a store is split by itself only when it is large, its nodes are stable, and all agree")
  void automatic() {
    table = onNodes(4);
    storeBytes = GIB / 2;
    assertWaits("from about 512 MiB to 1 GiB");
    storeBytes = GIB;
    stableFor = STABLE_AFTER.minusSeconds(1);
    assertWaits("stable-after");
    stableFor = STABLE_AFTER;
    rules.put(2, new GroupCountRule(true, 8, GIB));
    assertWaits("different numbers of groups, [4, 8]");
    rules.put(2, new GroupCountRule(false, 1, GIB));
    assertWaits("automatic is off");
    rules.clear();

    assertThat(planner().next().grouping().targetCount()).isEqualTo(4);
    table = planner().chosen(1);
    assertWaits("pinned");
  }

  private void assertWaits(String reason) {
    assertThat(planner().next()).isEqualTo(table);
    assertThat(planner().whyNoReplica(4)).get().asString().contains(reason);
    assertThat(planner().whyNoReplica(1)).isEmpty();
  }

  @Test
  @DisplayName(
      "the placement group has five voters with several groups on five nodes, and else follows")
  void voters() {
    table = onNodes(5);
    table = planner().chosen(5);
    finish();
    completeMoves();
    assertThat(table.groups().get(PlacementTable.GROUP)).hasSize(5);

    setState(1, DataDirState.DRAINING);
    completeMoves();
    assertThat(table.groups().get(PlacementTable.GROUP)).hasSize(3).doesNotContain(1);

    setState(1, DataDirState.UP);
    completeMoves();
    table = planner().chosen(1);
    finish();
    completeMoves();
    assertThat(table.groups().get(PlacementTable.GROUP)).isEqualTo(table.groups().get("events-6"));
  }

  @Test
  @DisplayName("only the leaders of the new groups are spread, and none while requests are held")
  void leaders() {
    table = planner().chosen(3);
    var leaders = Map.of("events-0", 2, "events-1", 1, "events-2", 1, "events-3", 3, "events-9", 1);
    assertThat(new LeaderPlanner(table, Set.of(1, 2, 3), leaders).next(4))
        .extracting(LeaderPlanner.Transfer::to)
        .containsExactly(2);

    table = table.withGrouping(table.grouping().sealing());
    assertThat(new LeaderPlanner(table, Set.of(1, 2, 3), leaders).next(4)).isEmpty();
  }
}
