package io.pekkoraft.cluster.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.Leftovers;
import io.pekkoraft.LocalCluster;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.internal.ops.metrics.PrometheusExposition;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Creates and deletes groups, and then searches the objects of each node for their names. */
@FullTier
class DeletedGroupsTest {
  private static final String PREFIX = "short-lived-";
  private static final String SETTINGS =
      """
      pekko-raft {
        client.timeout = 50s
        monitoring.metrics = micrometer
        metrics.max-groups = 4
        limits-for-tests.metrics.interval = 1s
      }
      """;
  private static final String ON_DISK =
      "pekko-raft { temporary-data-dir = on, wal.journal-plugin-id = pekko-raft.local-journal }";

  private static List<String> names(int count) {
    return IntStream.range(0, count).mapToObj(number -> PREFIX + number).toList();
  }

  private static void awaitNoLeftovers(ActorSystem<?> system) throws Exception {
    awaitValue(() -> Leftovers.of(system, PREFIX), Map::isEmpty);
    assertThat(metrics(system)).doesNotContain(PREFIX);
  }

  private static String metrics(ActorSystem<?> system) {
    return PrometheusExposition.of(system).orElseThrow();
  }

  private static List<RaftGroup> spawn(ConnectedNodes nodes, String name) {
    return List.of("p1", "p2").stream()
        .map(id ->
            RaftGroup.spawn(
                nodes.system(id),
                name,
                PeerId.of(id),
                nodes.addresses(),
                SumMachine::new,
                RaftSettings.create(nodes.system(id))))
        .toList();
  }

  @Test
  @DisplayName("deleted plain groups leave nothing on their nodes, and free their metrics' slots")
  void plainGroups() throws Exception {
    try (var nodes = new ConnectedNodes(SETTINGS + ON_DISK, "p1", "p2")) {
      var handles = names(20).stream().flatMap(name -> spawn(nodes, name).stream()).toList();
      for (var handle : handles) {
        await(handle.propose(new Add(1)));
      }
      assertThat(Leftovers.of(nodes.system("p1"), PREFIX)).isNotEmpty();
      assertThat(metrics(nodes.system("p1"))).contains(PREFIX);

      for (var deletion : handles.stream().map(RaftGroup::delete).toList()) {
        await(deletion);
      }

      awaitNoLeftovers(nodes.system("p1"));
      awaitNoLeftovers(nodes.system("p2"));
      assertThat(await(spawn(nodes, "later").getFirst().propose(new Add(1)))).isEqualTo(1);
      assertThat(metrics(nodes.system("p1"))).contains("group=\"later\"");
    }
  }

  @Test
  @DisplayName("deleted machine groups leave nothing on any node, and their names can be reused")
  void machineGroups(@TempDir Path directory) throws Exception {
    try (var cluster = new LocalCluster(directory, SETTINGS + LocalCluster.LONG_LEASE)) {
      cluster.configureSeedNodes();
      cluster.startThree();
      var nodes = cluster.ids().stream().map(cluster::system).map(ClusterRaft::get).toList();
      var handles =
          names(6).stream()
              .flatMap(name -> nodes.stream().map(node -> node.init(name, SumMachine::new)))
              .toList();
      for (var handle : handles) {
        await(handle.read(new SumMachine.Get()));
      }

      for (var name : names(6)) {
        assertThat(await(nodes.getFirst().deleteInUse(name))).isTrue();
      }

      for (var id : cluster.ids()) {
        awaitNoLeftovers(cluster.system(id));
      }
      var again = nodes.stream().map(node -> node.init(PREFIX + 0, SumMachine::new)).toList();
      assertThat(await(again.getFirst().read(new SumMachine.Get()))).isZero();
    }
  }
}
