package io.pekkoraft.internal.cluster.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.MachineState;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the placement decisions for machine groups, which run an application's state machine on
 * nodes that the library chooses. The tests use the machine group "m" in a cluster with four data
 * directories and three replicas per group. A "host" is a data directory whose node can run the
 * group's state machine.
 */
class MachinePlannerTest {
  private static final PlacementRules RULES = new PlacementRules(Duration.ofMinutes(5), 1);
  private static final PlacementTable EMPTY =
      PlacementRules.firstTable(
              "table", Stream.of(1, 2, 3, 4).map(SamplePlacement::dataDir).toList(), 1, 3)
          .withVersion(7);
  private static final PlacementTable SERVING =
      EMPTY.withMachine("m", MachineState.SERVING).withGroup("m", new TreeSet<>(Set.of(1, 2, 3)));

  /** All directories that are not lost are present, and the given ones have the machine. */
  private static Observation observe(PlacementTable table, long version, Integer... hosts) {
    var reports = new TreeMap<Integer, MachineHosts.Report>();
    Stream.of(hosts)
        .forEach(host -> reports.put(host, new MachineHosts.Report(version, Set.of("m"))));
    var present = table.dataDirs().values().stream().filter(it -> !it.state().isLost()).toList();
    return new Observation(
        present, Map.of(), Set.of(), SamplePlacement.leadersOf(table), new MachineHosts(reports));
  }

  private static PlacementTable next(PlacementTable table, Integer... hosts) {
    return RULES.next(table, observe(table, table.version(), hosts));
  }

  private static PlacementTable completed(PlacementTable table) {
    var next = table;
    for (var move : table.moves()) {
      next = next.withCompleted(move);
    }
    return next;
  }

  private static String problem(PlacementTable table, Integer... hosts) {
    return MachinePlanner.of(table, observe(table, 7, hosts))
        .problemOf("m")
        .map(Problem::description)
        .orElse("");
  }

  private static PlacementTable in(DataDirState state, int dataDir, PlacementTable table) {
    return table.withDataDir(dataDir, known -> known.withState(state));
  }

  @Test
  @DisplayName("a group is founded once it has enough hosts, and serves only with all its replicas")
  void founding() {
    assertThat(next(EMPTY, 2, 3)).isEqualTo(EMPTY);
    assertThat(problem(EMPTY, 2, 3)).contains("waits for ClusterRaft.init on n1, n4");

    var table = EMPTY;
    for (var replicas = 1; replicas <= 3; replicas++) {
      table = completed(next(table, 2, 3, 4));
      assertThat(table.groups().get("m")).hasSize(replicas);
      assertThat(table.isForming("m")).isTrue();
    }
    table = next(table, 2, 3, 4);

    assertThat(table.isServingMachine("m")).isTrue();
    assertThat(table.groups().get("m")).containsExactly(2, 3, 4);
    assertThat(table.recoveries().generations().get("m").founder()).isZero();
    assertThat(problem(table, 2, 3, 4)).isEmpty();
  }

  @Test
  @DisplayName(
      "a group that loses a host is founded again under another id, but never once it serves")
  void failedFounder() {
    var forming = next(EMPTY, 1, 2, 3, 4);
    var founder = forming.groups().get("m").first();
    var others = Stream.of(1, 2, 3, 4).filter(it -> !it.equals(founder)).toArray(Integer[]::new);

    var again = next(next(forming, others).withVersion(8), others);

    assertThat(again.groups().get("m")).hasSize(1).doesNotContain(founder);
    assertThat(again.recoveries().generations().get("m").groupId())
        .isNotEqualTo(forming.recoveries().generations().get("m").groupId());
    assertThat(next(SERVING)).isEqualTo(SERVING);
    assertThat(problem(SERVING, 1, 2, 4))
        .contains("waits for ClusterRaft.init on n3.", "delete-group m");
  }

  @Test
  @DisplayName("nodes that have not heard of a deletion do not bring the group back")
  void deletion() {
    var deleted = SERVING.withoutMachine("m").withVersion(8);

    assertThat(RULES.next(deleted, observe(deleted, 7, 1, 2, 3))).isEqualTo(EMPTY.withVersion(8));
    assertThat(next(deleted, 1, 2, 3).isForming("m")).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"LOST", "DRAINING"})
  @DisplayName("a replica moves only to a host, beside the moves of the event store")
  void replacement(DataDirState state) {
    var table = in(state, 3, SERVING);
    var ofEventStore = next(in(state, 3, EMPTY)).moves();

    assertThat(next(table, 1, 2, 3).moves()).isEqualTo(ofEventStore);
    assertThat(problem(table, 1, 2, 3)).contains("on n4");
    assertThat(next(table, 1, 2, 3, 4).moves())
        .containsAll(ofEventStore)
        .contains(new Move("m", 3, 4));
  }

  @Test
  @DisplayName(
      "the leader of a machine group gives way to that of an event group, and never the reverse")
  void leaders() {
    var shared =
        SERVING.groups().get("events-0").stream().filter(it -> it < 4).findFirst().orElseThrow();

    var transfers =
        new LeaderPlanner(SERVING, Set.of(1, 2, 3, 4), Map.of("events-0", shared, "m", shared))
            .next(4, Set.of());

    assertThat(transfers).extracting(LeaderPlanner.Transfer::group).containsExactly("m");
  }

  private static QuorumRecovery afterLossOf(Integer... lost) {
    var table =
        SamplePlacement.tableWithDataDirs(5)
            .withMachine("m", MachineState.SERVING)
            .withGroup("m", new TreeSet<>(Set.of(1, 2, 3)))
            .withGroup("events-0", new TreeSet<>(Set.of(1, 2)));
    return new QuorumRecovery(
        table, new TreeSet<>(Set.of(lost)), Map.of("m", Map.of(), "events-0", Map.of()), Map.of());
  }

  @Test
  @DisplayName(
      "a replica without its machine blocks no other recovery, and a group without any is founded"
          + " anew")
  void recovery() {
    assertThat(afterLossOf(1, 2).choices())
        .extracting(QuorumRecovery.Choice::group)
        .containsExactly("events-0");

    var total = afterLossOf(1, 2, 3);
    var table = total.applyTo(total.table());

    assertThat(table.isForming("m")).isTrue();
    assertThat(table.groups()).doesNotContainKey("m");
  }
}
