package io.pekkoraft.cluster.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.ops.status.StopRules;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the life cycle of a machine group on the real nodes of a Pekko Cluster. A machine group is
 * started with {@link ClusterRaft}, and runs an application's state machine on nodes that the
 * library chooses.
 */
@FullTier
class ClusterRaftTest {
  private static final String NAME = "sum";

  @TempDir private Path directory;
  private ClusterNodes nodes;

  @BeforeEach
  void startNodes() {
    nodes = new ClusterNodes(directory, ClusterNodes.LONG_LEASE);
    nodes.startThree();
  }

  @AfterEach
  void stopNodes() {
    nodes.close();
  }

  private RaftGroup init(String node) {
    return ClusterRaft.get(nodes.system(node)).init(NAME, SumMachine::new);
  }

  private ClusterStatus status(String node) throws Exception {
    return await(ClusterMonitor.get(nodes.system(node)).freshStatus());
  }

  private void awaitWaitingFor(String node, String... lacking) throws Exception {
    awaitValue(
        () -> status(node).problems(Kind.MACHINE_WAITING).stream().map(Problem::nodes).toList(),
        List.of(List.of(lacking))::equals);
  }

  private void awaitHealthyOn(String node, String... holders) throws Exception {
    awaitValue(
        () ->
            status(node).groups().stream()
                .filter(
                    it -> it.name().equals(NAME) && it.state() == GroupState.HEALTHY && it.placed())
                .flatMap(it -> it.replicas().stream().map(ClusterStatus.Replica::node))
                .sorted()
                .toList(),
        List.of(holders)::equals);
  }

  private List<Problem> readiness(String node) throws Exception {
    return await(Health.get(nodes.system(node)).ready()).problems();
  }

  /** The placement may transfer the leadership at any time, which ctl reports as a problem. */
  private static String outputWhenHealthy(String endpoint, String command) throws Exception {
    return awaitValue(
            () -> Shell.run("ctl", "-e", endpoint, command, "--group", NAME),
            outcome -> outcome.exitCode() == 0)
        .out();
  }

  @Test
  @DisplayName(
      "a group forms in a rollout, serves all nodes, replaces a lost replica, and is deleted")
  void life() throws Exception {
    // Two nodes have the machine before the cluster has formed. The third has an older release.
    var onFirst = init("n1");
    init("n2");
    nodes.initAll();
    awaitWaitingFor("n3", "n3");

    init("n3");
    nodes.startWithoutDisk("client");
    var onClient = init("client");
    awaitHealthyOn("n1", "n1", "n2", "n3");
    assertThat(await(onFirst.propose(new Add(1)))).isEqualTo(1);
    assertThat(await(onClient.propose(new Add(2)))).isEqualTo(3);
    assertThatThrownBy(() -> init("n1")).hasMessageContaining("already initialized");
    var members = await(onFirst.admin().members());
    assertThatThrownBy(() -> onFirst.admin().changeMembership(members.change().remove("s1")))
        .hasMessageContaining("The placement chooses");

    // After a restart, the replica starts with the call, and a rollout waits for it.
    nodes.stop("n3");
    nodes.start("n3");
    awaitWaitingFor("n1", "n3");
    awaitValue(() -> readiness("n3").toString(), it -> it.contains("waits for ClusterRaft.init"));
    assertThat(StopRules.whyNotStop(status("n1"), "n2").orElseThrow())
        .contains("ctl delete-group sum");
    init("n3");
    awaitValue(() -> readiness("n3"), List::isEmpty);

    // A node returns without its disk.
    nodes.stop("n2");
    nodes.start("n2", directory.resolve("new disk"));
    var onSecond = init("n2");
    awaitValue(
        () -> await(onFirst.admin().members()).configuration().voters(),
        PeerId.setOf("s1", "s3", "s4")::equals);
    awaitHealthyOn("n1", "n1", "n2", "n3");
    assertThat(await(onSecond.read(new Get()))).isEqualTo(3);

    var lastTerm = await(onFirst.admin().leader()).orElseThrow().term();
    var raft = ClusterRaft.get(nodes.system("n1"));
    assertThatThrownBy(() -> await(raft.delete(NAME)))
        .hasMessageContaining("is in use on client, n1, n2, n3");
    var port = FreePorts.next();
    await(RaftManagement.bind(nodes.system("client"), "127.0.0.1", port));
    var endpoint = "http://127.0.0.1:" + port;
    assertThat(outputWhenHealthy(endpoint, "explain")).contains("s4 (");
    assertThat(outputWhenHealthy(endpoint, "status")).contains("s1", "s3", "s4");
    Shell.run("ctl", "-e", endpoint, "delete-group", NAME, "--in-use", "--yes").exits(0);
    for (var node : List.of("n1", "n2", "n3")) {
      awaitValue(
          () -> WalExtension.stored(nodes.system(node)).keySet().toString(),
          it -> !it.contains(NAME));
    }

    var anew = List.of(init("n1"), init("n2"), init("n3")).get(0);
    awaitHealthyOn("n1", "n1", "n2", "n3");
    assertThat(await(anew.read(new Get()))).isZero();
    assertThat(await(anew.admin().leader()).orElseThrow().term()).isGreaterThan(lastTerm);
  }

  @Test
  @DisplayName(
      "a deleted group forms again on a node that was down during the deletion, even if that node"
          + " leads the placement group with its outdated table")
  void nodeMissesDeletion() throws Exception {
    var group = List.of(init("n1"), init("n2"), init("n3")).get(0);
    nodes.initAll();
    awaitHealthyOn("n1", "n1", "n2", "n3");
    await(group.propose(new Add(1)));
    nodes.stop("n3");
    await(ClusterRaft.get(nodes.system("n1")).deleteInUse(NAME));
    for (var node : List.of("n1", "n2")) {
      awaitValue(
          () -> WalExtension.stored(nodes.system(node)).keySet().toString(),
          it -> !it.contains(NAME));
    }

    // The others are down, so that n3 calls init before it can learn of the deletion.
    nodes.stop("n1");
    nodes.stop("n2");
    nodes.start("n3");
    var anew = init("n3");
    announcePlacementLeader("n3");
    for (var node : List.of("n1", "n2")) {
      nodes.start(node);
      init(node);
    }

    awaitHealthyOn("n1", "n1", "n2", "n3");
    assertThat(await(anew.read(new Get()))).isZero();
  }

  /** Puts a node in the state between its election and its first read of the placement table. */
  private void announcePlacementLeader(String node) throws Exception {
    var system = nodes.system(node);
    var known = ((ClusterPlacement) Node.get(system).placement()).known();
    var elected =
        new RoleChanged(
            PlacementTable.GROUP, PeerId.of(node), Role.LEADER, Term.of(1), Optional.empty());
    awaitValue(
        () -> {
          system.eventStream().tell(new EventStream.Publish<>(elected));
          return known.directory().map(directory -> directory.self().ledGroups());
        },
        led -> led.filter(groups -> groups.contains(PlacementTable.GROUP)).isPresent());
  }
}
