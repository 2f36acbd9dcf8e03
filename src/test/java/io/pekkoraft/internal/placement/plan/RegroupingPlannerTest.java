package io.pekkoraft.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.admin.Problem;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One group of 4 GiB is on the first three data directories, and takes a third of each. */
class RegroupingPlannerTest {
  private static final long GIB = 1 << 30;
  private static final Duration STABLE_AFTER = Duration.ofMinutes(10);
  private static final GroupCountRule RULE = new GroupCountRule(true, 1, 30);

  private final Map<Integer, Long> spareBytes = new HashMap<>();
  private final Map<Integer, GroupCountRule> rules = new HashMap<>();
  private final Set<Integer> away = new HashSet<>();
  private final Set<Integer> failed = new HashSet<>();
  private boolean isArchiveFailing;
  private PlacementTable table = onNodes(3);
  private long storeBytes = 4 * GIB;
  private long spaceBytes = 12 * GIB;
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
                    spareBytes.getOrDefault(number, spaceBytes - bytesOn(number)),
                    failed.contains(number),
                    isArchiveFailing)));
    return new Observation(
        present.values(),
        Map.of(),
        Set.of(),
        SamplePlacement.leadersOf(table),
        reports,
        PlacementRules.storing(table, present.keySet()),
        stableFor,
        MachineHosts.NONE);
  }

  private long bytesOn(int dataDir) {
    var serving = table.grouping().layout().numbers().stream().map(PlacementTable::groupName);
    return storeBytes
        * serving.filter(table.groupsOn(dataDir)::contains).count()
        / table.eventGroupCount();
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
    spareBytes.putAll(Map.of(1, 4 * GIB, 2, 4 * GIB, 3, 5 * GIB, 4, 7 * GIB));
    assertRefused(4, "Each of the 12 new replicas needs 1537 MiB");
    assertThat(planner().next()).isEqualTo(table);
    assertThat(planner().whyNoReplica(4))
        .get()
        .asString()
        .contains("should have 4 groups", "n3 5 GiB");
    assertWarns("Enlarge the disks, or add storing nodes");

    spareBytes.put(3, 7 * GIB);
    assertThat(planner().problem()).isEmpty();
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
      "a regrouping cancels itself before a disk is full, and warns until it may begin again")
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
    assertWarns("A disk was nearly full");

    table = table.withGrouping(table.grouping().withPinned(false));
    assertThat(planner().problem()).isEmpty();
    assertThat(planner().next().grouping().targetCount()).isEqualTo(4);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"FINISHED", "CANCELLED"})
  @DisplayName("each regrouping that has given up is a warning until an operator keeps the number")
  void givenUp(End end) {
    table = table.withGrouping(table.grouping().begun(2).cancelled(end));
    assertWarns("ctl groups auto");

    table = planner().chosen(1);
    assertThat(planner().problem()).isEmpty();
  }

  private void assertWarns(String advice) {
    assertThat(planner().problem().map(Problem::description)).get().asString().contains(advice);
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
    storeBytes = 3 * GIB;
    assertWaits("On the fullest, they take 25 %");
    storeBytes = 4 * GIB;
    stableFor = STABLE_AFTER.minusSeconds(1);
    assertWaits("stable-after");
    stableFor = STABLE_AFTER;
    rules.put(2, new GroupCountRule(true, 8, 30));
    assertWaits("different numbers of groups, [4, 8]");
    rules.put(2, new GroupCountRule(false, 1, 30));
    assertWaits("automatic is off");
    rules.clear();

    assertThat(planner().next().grouping().targetCount()).isEqualTo(4);
    table = planner().chosen(1);
    assertWaits("pinned");
  }

  @Test
  @DisplayName("a fourth node causes no copy while the disks have much room")
  void notNeeded() {
    table = onNodes(4);
    spaceBytes = 64 * GIB;
    assertWaits("take 30 % of the space");
    assertThat(planner().whyWaiting()).isEmpty();

    spareBytes.put(2, 8 * GIB);
    assertThat(planner().next().grouping().targetCount()).as("one fuller disk").isEqualTo(4);
  }

  @Test
  @DisplayName("five nodes in three zones cause no copy, and the status names the zone of a sixth")
  void zones() {
    inZones("a", "b", "c", "a", "b");
    assertWaits("add storing nodes in each of the zones [c]");
    assertThat(planner().whyWaiting()).get().asString().contains("33 %", "zones [c]");

    inZones("a", "b", "c", "a", "b", "c");
    table = planner().next();
    finish();
    assertThat(eventReplicas()).containsOnly(1L);
  }

  @Test
  @DisplayName("a zone without room refuses a regrouping, so that no other zone gets a majority")
  void fullZone() {
    inZones("a", "b", "c", "a", "b", "c");
    spareBytes.putAll(Map.of(3, GIB, 6, 4 * GIB));
    assertRefused(2, "each needs room");

    spareBytes.put(6, 7 * GIB);
    assertThat(planner().chosen(2).groupsOn(6)).contains("events-1", "events-2");
  }

  @Test
  @DisplayName("no copy begins that would leave an added disk as full as the fullest is now")
  void smallDisk() {
    table = onNodes(4);
    spareBytes.put(4, 8 * GIB);
    assertWaits("pekko-raft.event-store.capacity");
  }

  @Test
  @DisplayName("a growing store is copied at most once, with room and a gain, in any zones")
  void growing() {
    var copies = 0;
    for (var seed = 0; seed < 30; seed++) {
      var random = new Random(seed);
      inZones(random.ints(4 + seed % 6, 0, 4).mapToObj(it -> "z" + it).toArray(String[]::new));
      completeMoves();
      for (storeBytes = GIB; storeBytes < 12 * GIB; storeBytes += GIB) {
        table = planner().next();
        if (table.grouping().change().isPresent()) {
          copies++;
          assertThat(storeBytes).as("seed %d", seed).isEqualTo(4 * GIB);
          finish();
          assertThat(eventReplicas()).allMatch(it -> 1.15 * it < table.eventGroupCount());
          assertThat(moves()).allMatch(move -> move.group().equals(PlacementTable.GROUP));
        }
      }
    }
    assertThat(copies).isBetween(10, 29);
  }

  private void inZones(String... zones) {
    table = onNodes(zones.length);
    for (var number : table.dataDirs().keySet()) {
      var zone = zones[number - 1];
      table =
          table.withDataDir(
              number, it -> new DataDir(it.id(), it.node(), zone, 100, it.address(), it.state()));
    }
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
