package io.pekkoraft.internal.sharding.placement;

import static io.pekkoraft.internal.sharding.placement.SamplePlacement.OTHER_CLUSTER_TABLE_ID;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.TABLE_ID;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.nodeWithOpenStore;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.store;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.tableWithStores;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.upMember;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.upMemberWithoutStoreRole;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.placement.LeaderPlanner.Transfer;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.ClusterMember;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.NodeInfo;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.Report;
import io.pekkoraft.internal.sharding.placement.PlacementRules.Observation;
import io.pekkoraft.internal.sharding.placement.PlacementTable.StoreState;
import java.time.Duration;
import java.util.HashMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ClusterObserverTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final long TABLE_VERSION = 1;

  private final ClusterObserver observer = new ClusterObserver(0);
  private final PlacementTable table =
      tableWithStores(4).withGroup("entities-0", new TreeSet<>(Set.of(1, 2, 3)));

  private static Address address(int node) {
    return new Address("pekko", "shop", "h" + node, 1);
  }

  private static NodeDirectory members(int... numbers) {
    var members = IntStream.of(numbers).mapToObj(i -> upMember("m" + i, address(i))).toList();
    var nodes = new HashMap<String, NodeInfo>();
    IntStream.of(numbers).forEach(i -> nodes.put("m" + i, nodeWithOpenStore("m" + i, store(i))));
    return new NodeDirectory(members, nodes);
  }

  private void report(int node, long now, String... ledGroups) {
    observer.recordReport(
        new Report(
            "m" + node, TABLE_VERSION, TABLE_ID, new TreeSet<>(Stream.of(ledGroups).toList())),
        now);
  }

  private static Report reportOfTable(int node, String tableId) {
    return new Report("m" + node, TABLE_VERSION, tableId, new TreeSet<>());
  }

  private Observation observe(NodeDirectory directory, long now) {
    return observer.observe(table, directory, now);
  }

  /** Observes the cluster for 10 s. Nodes 1 to 3 report each second, node 4 only at the start. */
  private void runTenSecondsWithSilentNode4() {
    for (var second = 0; second <= 10; second++) {
      for (var node = 1; node <= (second == 0 ? 4 : 3); node++) {
        report(node, second * SECOND);
      }
      observe(members(1, 2, 3, 4), second * SECOND);
    }
  }

  @Test
  @DisplayName("a new observer waits until each member has sent its first report")
  void awaitsFirstReports() {
    var members = members(1, 2).members();
    report(1, 0);
    assertThat(observer.isAwaitingFirstReports(members, 0)).isTrue();

    report(2, 0);
    assertThat(observer.isAwaitingFirstReports(members, 0)).isFalse();
  }

  @Test
  @DisplayName("a new observer waits at most 1 s for a member that sends no report")
  void firstReportTimesOut() {
    var members = members(1).members();

    assertThat(observer.isAwaitingFirstReports(members, SECOND - 1)).isTrue();
    assertThat(observer.isAwaitingFirstReports(members, SECOND)).isFalse();
  }

  @Test
  @DisplayName(
      "the store of a node that sends no reports is away from the time its last report expires")
  void away() {
    runTenSecondsWithSilentNode4();

    var observation = observe(members(1, 2, 3, 4), 10 * SECOND);

    assertThat(observation.stores()).containsExactly(store(1), store(2), store(3));
    assertThat(observation.away()).containsOnlyKeys(4);
    assertThat(observation.away().get(4))
        .as("the last report of node 4 expired after 3 s")
        .isBetween(Duration.ofSeconds(6), Duration.ofSeconds(8));
  }

  @Test
  @DisplayName("a store that is away counts as departed only when its node has left the cluster")
  void departed() {
    runTenSecondsWithSilentNode4();

    assertThat(observe(members(1, 2, 3, 4), 10 * SECOND).departed())
        .as("the node of store 4 is still a member")
        .isEmpty();
    assertThat(observe(members(1, 2, 3), 10 * SECOND).departed()).containsExactly(4);
  }

  @Test
  @DisplayName("only stores whose nodes have kept reporting count as present for the whole time")
  void presentFor() {
    runTenSecondsWithSilentNode4();

    assertThat(observer.presentFor(Duration.ofSeconds(10), 10 * SECOND)).containsExactly(1, 2, 3);
  }

  @Test
  @DisplayName(
      "a store does not count as departed while a member that could be its node has sent no"
          + " NodeInfo")
  void departureWithUnknownMember() {
    IntStream.of(1, 2, 3).forEach(node -> report(node, 0));
    var withoutStoreRole = withMemberWithoutNodeInfo(upMemberWithoutStoreRole("m5", address(5)));
    var withStoreRole = withMemberWithoutNodeInfo(upMember("m5", address(5)));

    assertThat(observe(withoutStoreRole, 0).departed()).containsExactly(4);
    assertThat(observe(withStoreRole, 0).departed())
        .as("the member without NodeInfo may have store 4")
        .isEmpty();
  }

  @Test
  @DisplayName(
      "a drained store counts as departed if its node has restarted since the store was drained")
  void drainedStoreDepartsOnRestart() {
    var drained = table.withStore(4, store -> store.withState(StoreState.DRAINING));
    var before = members(1, 2, 3, 4);
    observer.observe(table, before, 0);
    IntStream.of(1, 2, 3, 4).forEach(node -> report(node, 0));
    assertThat(observer.observe(drained, before, 0).departed()).isEmpty();

    var nodes = new HashMap<>(before.nodes());
    nodes.remove("m4");
    nodes.put("m4-again", nodeWithOpenStore("m4-again", store(4)));
    var after = new NodeDirectory(before.members(), nodes);
    assertThat(observer.observe(drained, after, 0).departed()).containsExactly(4);
    assertThat(observer.observe(table, after, 0).departed()).as("store 4 is not drained").isEmpty();
    assertThat(observer.observe(drained, after, 0).departed())
        .as("store 4 was drained only after the restart")
        .isEmpty();
  }

  /** The members 1 to 3, and one more member that has sent no {@code NodeInfo}. */
  private static NodeDirectory withMemberWithoutNodeInfo(ClusterMember member) {
    var known = members(1, 2, 3);
    return new NodeDirectory(
        Stream.concat(known.members().stream(), Stream.of(member)).toList(), known.nodes());
  }

  @Test
  @DisplayName("a store with the data of another cluster is not present")
  void otherCluster() {
    IntStream.of(1, 2, 3).forEach(node -> report(node, 0));
    observer.recordReport(reportOfTable(4, OTHER_CLUSTER_TABLE_ID), 0);
    assertThat(observe(members(1, 2, 3, 4), 0).stores())
        .containsExactly(store(1), store(2), store(3));
  }

  @Test
  @DisplayName(
      "after a leadership transfer, an older report that names the former leader is ignored")
  void leaders() {
    report(1, 0, "entities-0");
    var directory = members(1, 2, 3, 4);
    assertThat(observer.leaders(table, directory, 0)).containsEntry("entities-0", 1);
    observer.recordTransfer(new Transfer("entities-0", 2), 1);
    assertThat(observer.leaders(table, directory, 1)).containsEntry("entities-0", 2);
  }

  @Test
  @DisplayName(
      "a group has no known leader after the report and the leadership transfer have expired")
  void leaderExpires() {
    report(1, 0, "entities-0");
    var directory = members(1, 2, 3, 4);
    observer.recordTransfer(new Transfer("entities-0", 2), 1);

    assertThat(observe(directory, 5 * SECOND).leaders()).as("no recent report").isEmpty();
  }
}
