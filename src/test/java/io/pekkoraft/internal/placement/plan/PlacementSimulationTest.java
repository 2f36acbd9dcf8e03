package io.pekkoraft.internal.placement.plan;

import static io.pekkoraft.internal.placement.plan.SamplePlacement.TABLE_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.internal.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.placement.plan.PlacementTable.Move;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Simulates the placement driver. Each step represents one second. */
@FullTier
@Tag("simulated")
class PlacementSimulationTest {

  private static final int GROUPS = Integer.getInteger("sim.groups", 120);
  private static final int REPLICAS = 3;
  private static final int STEPS_PER_MOVE = 3;
  private static final int LOST_AFTER_STEPS = 60;
  private static final int MAX_STEPS = 300;
  private static final int CONCURRENT_MOVES_PER_NODE = 2;

  private final PlacementRules rules =
      new PlacementRules(Duration.ofSeconds(LOST_AFTER_STEPS), CONCURRENT_MOVES_PER_NODE);

  private SplittableRandom random;
  private PlacementTable table;

  /** The data directories whose nodes are running, by id. */
  private final Map<String, DataDir> runningDataDirs = new TreeMap<>();

  /** The step since which each data directory has been away, by id. */
  private final Map<String, Integer> awaySince = new HashMap<>();

  /** The first step in which each move can complete. */
  private final Map<Move, Integer> completionSteps = new HashMap<>();

  private int step;

  /** The completed moves of event groups. */
  private int completedMoves;

  private int dataDirCount;

  private void addNodes(int count) {
    for (var i = 0; i < count; i++) {
      var dataDirId = "disk-" + ++dataDirCount;
      runningDataDirs.put(
          dataDirId,
          new DataDir(
              dataDirId, "n" + dataDirCount, "zone-" + dataDirCount % 3, 100, "", DataDirState.UP));
    }
  }

  private DataDir stopRandomNode() {
    var dataDirId =
        List.copyOf(runningDataDirs.keySet()).get(random.nextInt(runningDataDirs.size()));
    return runningDataDirs.remove(dataDirId);
  }

  private void step() {
    step++;
    var away = new HashMap<Integer, Duration>();
    table
        .dataDirs()
        .forEach(
            (number, dataDir) -> {
              if (runningDataDirs.containsKey(dataDir.id())) {
                awaySince.remove(dataDir.id());
              } else {
                var since = awaySince.computeIfAbsent(dataDir.id(), first -> step);
                away.put(number, Duration.ofSeconds(step - since));
              }
            });
    table =
        rules.next(
            table, new Observation(runningDataDirs.values(), away, away.keySet(), leaders()));
    for (var move : table.moves()) {
      if (completionSteps.putIfAbsent(move, step + STEPS_PER_MOVE) == null) {
        assertSafe(move);
      }
    }
    for (var move : List.copyOf(completionSteps.keySet())) {
      if (completionSteps.get(move) <= step) {
        var target = table.dataDirs().get(move.to());
        if (runningDataDirs.containsKey(target.id())) {
          table = table.withCompleted(move);
          completedMoves += isEventGroup(move.group()) ? 1 : 0;
          completionSteps.remove(move);
        } else if (target.state().isLost()) {
          table = table.withCancelled(move);
          completionSteps.remove(move);
        }
      }
    }
    assertThat(table.groups().values()).allMatch(dataDirs -> dataDirs.size() == REPLICAS);
  }

  /**
   * The first running data directory of a group leads it, if a quorum of the group's directories
   * runs.
   */
  private Map<String, Integer> leaders() {
    return table.groups().entrySet().stream()
        .filter(group -> 2 * count(group.getValue(), this::isRunning) > REPLICAS)
        .collect(
            Collectors.toMap(
                Map.Entry::getKey,
                group ->
                    group.getValue().stream().filter(this::isRunning).findFirst().orElseThrow()));
  }

  /**
   * A move begins only while all data directories of the group run, except a lost one that it
   * replaces.
   */
  private void assertSafe(Move move) {
    var required = new HashSet<>(table.groups().get(move.group()));
    if (table.dataDirs().get(move.from()).state().isLost()) {
      required.remove(move.from());
    }
    assertThat(required)
        .as("data directories that must run during %s", move)
        .allMatch(this::isRunning);
  }

  private boolean isRunning(int dataDir) {
    return runningDataDirs.containsKey(table.dataDirs().get(dataDir).id());
  }

  /** There are as many zones as replicas of a group, so loads are compared within each zone. */
  private boolean isBalanced() {
    return table.moves().isEmpty()
        && upDataDirsByZone().values().stream()
            .map(
                dataDirs ->
                    dataDirs.stream()
                        .mapToInt(dataDir -> count(table.groupsOn(dataDir), this::isEventGroup))
                        .summaryStatistics())
            .allMatch(loads -> loads.getMax() - loads.getMin() <= 1)
        && table.dataDirs().keySet().stream()
            .filter(dataDir -> table.dataDirs().get(dataDir).state() != DataDirState.UP)
            .allMatch(dataDir -> table.groupsOn(dataDir).isEmpty());
  }

  private Map<String, List<Integer>> upDataDirsByZone() {
    return table.dataDirs().keySet().stream()
        .filter(dataDir -> table.dataDirs().get(dataDir).state() == DataDirState.UP)
        .collect(Collectors.groupingBy(dataDir -> table.dataDirs().get(dataDir).zone()));
  }

  private void runUntilBalanced(String phase) {
    var begin = step;
    do {
      step();
      assertThat(step - begin).as("steps %s", phase).isLessThan(MAX_STEPS);
    } while (!isBalanced());
  }

  /**
   * The minimum number of moves to a balanced placement. If the replicas of a zone can't be divided
   * evenly, the remainder stays on the zone's fullest data directories.
   */
  private int necessaryMoves() {
    var groups =
        table.groups().entrySet().stream()
            .filter(group -> isEventGroup(group.getKey()))
            .map(Map.Entry::getValue)
            .toList();
    var staying = 0;
    for (var dataDirs : upDataDirsByZone().values()) {
      var loads =
          dataDirs.stream()
              .map(dataDir -> count(groups, group -> group.contains(dataDir)))
              .sorted(Comparator.reverseOrder())
              .toList();
      for (var i = 0; i < loads.size(); i++) {
        var share = GROUPS / loads.size();
        staying += Math.min(loads.get(i), i < GROUPS % loads.size() ? share + 1 : share);
      }
    }
    return GROUPS * REPLICAS - staying;
  }

  /** False for the placement group, whose replicas do not count as load. */
  private boolean isEventGroup(String group) {
    return !group.equals(PlacementTable.GROUP);
  }

  private static <T> int count(Collection<T> all, Predicate<T> filter) {
    return (int) all.stream().filter(filter).count();
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Seeds.count(1));
  }

  @ParameterizedTest
  @DisplayName(
      "after nodes join, restart, fail or drain, the data directories are balanced again with at"
          + " most 30 % more moves than necessary")
  @MethodSource("seeds")
  void balances(long seed) {
    random = new SplittableRandom(seed);
    addNodes(20);
    table =
        PlacementRules.firstTable(
            TABLE_ID, List.copyOf(runningDataDirs.values()), GROUPS, REPLICAS);
    runUntilBalanced("after the first start");

    completedMoves = 0;
    addNodes(40);
    runUntilBalancedWithFewMoves("after 40 nodes have joined");

    var stopped = new ArrayList<DataDir>();
    for (var round = 0; round < 10; round++) {
      completedMoves = 0;
      switch (random.nextInt(4)) {
        case 0 -> addNodes(1 + random.nextInt(5));
        case 1 -> {
          // The node restarts before its data directory counts as lost.
          var restarted = stopRandomNode();
          for (var i = 0; i < LOST_AFTER_STEPS / 2; i++) {
            step();
          }
          runningDataDirs.put(restarted.id(), restarted);
        }
        case 2 -> {
          // The node stays stopped until its data directory counts as lost.
          stopped.add(stopRandomNode());
          for (var i = 0; i <= LOST_AFTER_STEPS; i++) {
            step();
          }
        }
        default -> {
          var up = List.copyOf(PlacementRules.dataDirNumbers(table, runningDataDirs.values()));
          var drained = up.get(random.nextInt(up.size()));
          table = table.withDataDir(drained, dataDir -> dataDir.withState(DataDirState.DRAINING));
        }
      }
      runUntilBalancedWithFewMoves("in round " + round);
    }
    // The lost data directories return with their data.
    stopped.forEach(dataDir -> runningDataDirs.put(dataDir.id(), dataDir));
    runUntilBalancedWithFewMoves("after lost data directories have returned");
  }

  private void runUntilBalancedWithFewMoves(String phase) {
    step(); // After this step, the table contains the new data directories.
    var necessary = necessaryMoves() + completedMoves;
    runUntilBalanced(phase);
    assertThat(completedMoves)
        .as("moves %s, of which %d are necessary", phase, necessary)
        .isLessThanOrEqualTo((int) (necessary * 1.3));
  }
}
