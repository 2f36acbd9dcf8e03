package io.pekkoraft.internal.cluster.placement.plan;

import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.TABLE_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MovePlannerTest {
  private static final int HIGH_LIMIT = 1000;

  /**
   * A table with one data directory for each element of {@code zones}, and with groups on the first
   * {@code dataDirsInUse} directories. Each group has 3 replicas, and each directory has the
   * capacity 100. An empty string stands for a directory without a zone.
   */
  private static PlacementTable table(int groups, int dataDirsInUse, String... zones) {
    var table = PlacementTable.create(TABLE_ID);
    for (var i = 0; i < zones.length; i++) {
      table =
          table.withNewDataDir(
              new DataDir("disk-" + i, "n" + i, zones[i], 100, "", DataDirState.UP));
    }
    var first = IntStream.rangeClosed(1, dataDirsInUse).boxed().collect(Collectors.toSet());
    return withGroups(table, first, groups, 3);
  }

  private static PlacementTable withGroups(
      PlacementTable table, Set<Integer> dataDirs, int groups, int replicas) {
    table = table.withEventGroupCount(Math.max(1, groups));
    var planner = new MovePlanner(table, dataDirs, 1);
    for (var number = 0; number < groups; number++) {
      var group = PlacementTable.EVENT_GROUP_PREFIX + number;
      table = table.withGroup(group, planner.foundersOf(group, replicas));
    }
    return table;
  }

  private static List<Move> moves(PlacementTable table) {
    return new MovePlanner(table, table.dataDirs().keySet(), HIGH_LIMIT).next();
  }

  private static PlacementTable afterAllMoves(PlacementTable table) {
    return completeAllMoves(table, new ArrayList<>());
  }

  /** Completes all moves and adds them to {@code moved}. */
  private static PlacementTable completeAllMoves(PlacementTable table, List<Move> moved) {
    var next = table;
    for (var moves = moves(next); !moves.isEmpty(); moves = moves(next)) {
      moved.addAll(moves);
      assertThat(moved).hasSizeLessThan(HIGH_LIMIT);
      next = next.withMoves(moves);
      for (var move : moves) {
        next = next.withCompleted(move);
      }
    }
    return next;
  }

  private static List<Integer> loads(PlacementTable table) {
    return table.dataDirs().keySet().stream()
        .map(dataDir -> table.groupsOn(dataDir).size())
        .toList();
  }

  @Test
  @DisplayName("new data directories get their share of replicas with as few moves as possible")
  void fewMoves() {
    var before = table(16, 3, "", "", "", "", "", "");
    assertThat(loads(before)).containsExactly(16, 16, 16, 0, 0, 0);
    var moved = new ArrayList<Move>();
    assertThat(loads(completeAllMoves(before, moved))).containsOnly(8);
    assertThat(moved).hasSize(24);
  }

  @Test
  @DisplayName("a data directory with a small capacity does not prevent moves between the others")
  void smallDataDir() {
    var first =
        PlacementTable.create(TABLE_ID)
            .withNewDataDir(new DataDir("a", "n1", "", 10, "", DataDirState.UP));
    var before =
        withGroups(first, Set.of(1), 10, 1)
            .withNewDataDir(new DataDir("b", "n2", "", 10, "", DataDirState.UP))
            .withNewDataDir(new DataDir("c", "n3", "", 1, "", DataDirState.UP));
    assertThat(loads(before)).containsExactly(10, 0, 0);
    assertThat(loads(afterAllMoves(before))).containsExactly(5, 5, 0);
  }

  @Test
  @DisplayName("the same table leads to the same moves")
  void isDeterministic() {
    var table = table(1, 3, "a", "a", "a", "b", "c");
    var moves = moves(table);
    assertThat(moves).isNotEmpty();
    for (var i = 0; i < 50; i++) {
      assertThat(moves(table)).isEqualTo(moves);
    }
  }

  @Test
  @DisplayName("a data directory takes part in a limited number of moves at a time")
  void limitsConcurrentMoves() {
    var table = table(16, 3, "", "", "", "");
    var moves = new MovePlanner(table, table.dataDirs().keySet(), 2).next();
    assertThat(moves).hasSize(2).allMatch(move -> move.to() == 4);
    var inProgress = table.withMoves(moves);
    assertThat(new MovePlanner(inProgress, table.dataDirs().keySet(), 2).next()).isEmpty();
  }

  @Test
  @DisplayName("the replicas of a group are in different zones if there are enough zones")
  void zones() {
    var spread = table(16, 6, "a", "a", "b", "b", "c", "c");
    assertThat(spread.groups().values()).allMatch(dataDirs -> zoneCount(spread, dataDirs) == 3);
  }

  @Test
  @DisplayName("when a third zone is added, replicas move until each group is in three zones")
  void newZone() {
    var table = table(16, 4, "a", "a", "b", "b", "c", "c");
    assertThat(table.groups().values()).allMatch(dataDirs -> zoneCount(table, dataDirs) == 2);
    var next = afterAllMoves(table);
    assertThat(next.groups().values()).allMatch(dataDirs -> zoneCount(next, dataDirs) == 3);
  }

  private static long zoneCount(PlacementTable table, SortedSet<Integer> dataDirs) {
    return dataDirs.stream()
        .map(dataDir -> table.dataDirs().get(dataDir).zone())
        .distinct()
        .count();
  }

  @Test
  @DisplayName("a data directory gets replicas in proportion to its capacity")
  void capacity() {
    var table =
        table(20, 3, "", "", "", "")
            .withDataDir(
                4, dataDir -> new DataDir(dataDir.id(), "n4", "", 200, "", DataDirState.UP));
    // A data directory has at most one replica of each group.
    assertThat(loads(afterAllMoves(table)).get(3)).isBetween(19, 20);
  }

  @Test
  @DisplayName("replicas move off draining and lost data directories before any move for balancing")
  void drainsBeforeBalancing() {
    var draining =
        table(4, 4, "", "", "", "")
            .withDataDir(2, dataDir -> dataDir.withState(DataDirState.DRAINING));
    assertThat(moves(draining)).isNotEmpty().allMatch(move -> move.from() == 2);
    assertThat(afterAllMoves(draining).groupsOn(2)).isEmpty();

    var lost =
        table(4, 4, "", "", "", "").withDataDir(2, dataDir -> dataDir.withState(DataDirState.LOST));
    var moves = new MovePlanner(lost, Set.of(1, 3, 4), HIGH_LIMIT).next();
    assertThat(moves).isNotEmpty().allMatch(move -> move.from() == 2);
  }

  @Test
  @DisplayName("a replica of a group without a leader is not moved from a draining data directory")
  void leaderless() {
    var table = table(8, 4, "", "", "", "");

    var draining = table.withDataDir(2, dataDir -> dataDir.withState(DataDirState.DRAINING));
    assertThat(plannerWithoutDataDir2(draining).withLeaders(Map.of()).next()).isEmpty();
  }

  @Test
  @DisplayName("a replica of a group without a leader leaves a lost data directory")
  void leaderlessOnLostDataDir() {
    var lost =
        table(8, 4, "", "", "", "").withDataDir(2, dataDir -> dataDir.withState(DataDirState.LOST));

    var moves = plannerWithoutDataDir2(lost).withLeaders(Map.of()).next();
    assertThat(moves).hasSize(3).allMatch(move -> move.from() == 2);
  }

  @Test
  @DisplayName("a move counts towards the limit of concurrent moves only if its group has a leader")
  void leaderlessMoveDelaysNoOtherMove() {
    var lost =
        table(8, 4, "", "", "", "").withDataDir(2, dataDir -> dataDir.withState(DataDirState.LOST));

    var moves = plannerWithoutDataDir2(lost).withLeaders(Map.of()).next();
    var inProgress = lost.withMoves(moves);

    assertThat(plannerWithoutDataDir2(inProgress).withLeaders(Map.of()).next()).isNotEmpty();
    assertThat(
            plannerWithoutDataDir2(inProgress).withLeaders(SamplePlacement.leadersOf(lost)).next())
        .isEmpty();
  }

  @Test
  @DisplayName("to balance the data directories, followers are moved rather than leaders")
  void prefersFollowers() {
    var table = table(12, 3, "", "", "", "");
    var leaders = new HashMap<String, Integer>();
    table.groups().keySet().forEach(group -> leaders.put(group, 1 + leaders.size() % 3));

    var moves =
        new MovePlanner(table, table.dataDirs().keySet(), HIGH_LIMIT).withLeaders(leaders).next();

    assertThat(moves).hasSize(9).noneMatch(move -> leaders.get(move.group()) == move.from());
  }

  @Test
  @DisplayName("a draining data directory gives up its followers before its leaders")
  void drainsFollowersFirst() {
    var table =
        table(3, 3, "", "", "", "")
            .withDataDir(1, dataDir -> dataDir.withState(DataDirState.DRAINING));

    var moves =
        new MovePlanner(table, table.dataDirs().keySet(), HIGH_LIMIT)
            .withLeaders(Map.of("events-0", 1, "events-1", 2, "events-2", 3))
            .next();

    assertThat(moves).extracting(Move::group).containsExactly("events-1", "events-2", "events-0");
  }

  /** A planner with one move at a time for each data directory, while directory 2 is away. */
  private static MovePlanner plannerWithoutDataDir2(PlacementTable table) {
    return new MovePlanner(table, Set.of(1, 3, 4), 1);
  }

  /** One group and the placement group on the same three of five directories. */
  @Test
  @DisplayName("the placement group has five voters with several groups on five nodes, else three")
  void fiveVoters() {
    var table =
        afterAllMoves(
            PlacementRules.firstTable(
                TABLE_ID, List.copyOf(oneGroupOnFive().dataDirs().values()), 5, 3));
    assertThat(table.groups().get(PlacementTable.GROUP)).hasSize(5);

    table = afterAllMoves(table.withDataDir(1, it -> it.withState(DataDirState.DRAINING)));
    assertThat(table.groups().get(PlacementTable.GROUP)).hasSize(3).doesNotContain(1);
  }

  @Test
  @DisplayName("a node without a replica is told whether the store has too few groups for it")
  void whyNoReplica() {
    var table = oneGroupOnFive();
    var present = table.dataDirs().keySet();

    assertThat(present)
        .flatMap(it -> PlacementRules.whyNoReplica(table, it, present).stream().toList())
        .hasSize(2)
        .allMatch(it -> it.toString().contains("restore it with more groups"));
  }

  private static PlacementTable oneGroupOnFive() {
    return PlacementRules.firstTable(
        TABLE_ID, List.copyOf(table(0, 5, "", "", "", "", "").dataDirs().values()), 1, 3);
  }

  @Test
  @DisplayName("the placement group ends on the directories of the only group, whatever happens")
  void placementGroupFollows() {
    for (var seed = 0; seed < 200; seed++) {
      var random = new Random(seed);
      var table = oneGroupOnFive();
      for (var step = 0; step < 8; step++) {
        assertThat(table.groups().get(PlacementTable.GROUP))
            .as("seed %d, step %d", seed, step)
            .isEqualTo(table.groups().get("events-0"))
            .hasSize(table.replicas());
        table = afterAllMoves(changed(changed(table, random), random));
      }
    }
  }

  /** Sets another number of replicas, or replaces a directory by one of any zone and capacity. */
  private static PlacementTable changed(PlacementTable table, Random random) {
    if (random.nextInt(3) == 0) {
      return table.withReplicas(1 + random.nextInt(5));
    }
    var up =
        table.dataDirs().keySet().stream()
            .filter(number -> table.dataDirs().get(number).state() == DataDirState.UP)
            .toList();
    var state = random.nextBoolean() ? DataDirState.LOST : DataDirState.DRAINING;
    var name = "new-" + table.highestDataDirNumber();
    return table
        .withDataDir(up.get(random.nextInt(up.size())), dataDir -> dataDir.withState(state))
        .withNewDataDir(
            new DataDir(
                name, name, "z" + random.nextInt(3), 1 + random.nextInt(200), "", DataDirState.UP));
  }

  @Test
  @DisplayName(
      "the placement group leaves a draining directory after the only group, a lost one with it")
  void placementGroupWaitsForTheCopy() {
    var table = oneGroupOnFive();
    int from = table.groups().get("events-0").first();
    var draining = table.withDataDir(from, dataDir -> dataDir.withState(DataDirState.DRAINING));
    var lost = table.withDataDir(from, dataDir -> dataDir.withState(DataDirState.LOST));

    assertThat(moves(draining)).extracting(Move::group).containsExactly("events-0");
    var copy = moves(draining).get(0);
    var following = new Move(PlacementTable.GROUP, from, copy.to());
    var copying = draining.withMoves(List.of(copy));
    assertThat(moves(copying)).isEmpty();
    assertThat(moves(copying.withCompleted(copy))).containsExactly(following);
    assertThat(moves(lost)).containsExactly(copy, following);
  }

  @Test
  @DisplayName("while a data directory of a group is away, no other replica of that group is moved")
  void awayDataDir() {
    var table = table(16, 3, "", "", "", "", "", "");
    assertThat(new MovePlanner(table, Set.of(1, 2, 4, 5, 6), HIGH_LIMIT).next()).isEmpty();
  }
}
