package io.pekkoraft.internal.cluster.placement;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Repairs;
import io.pekkoraft.admin.RaftEvent.PeerFailed;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the placement of replicas on real nodes, for the behavior that the simulator cannot cover:
 * the rejection of unsuitable nodes, readiness, nodes without a disk, and the administration
 * commands. Moving and repairing replicas is tested in {@code PlacementChaosTest}.
 */
@FullTier
@FourEventLoops
class PlacementOverNodesTest {
  private static final String TWO_GROUPS = "pekko-raft.event-store.groups = 2";
  private static final String ONE_REPLICA = TWO_GROUPS + ", pekko-raft.placement.replicas = 1";
  private static final String SPLIT_BRAIN_RESOLVER =
      "pekko.cluster.downing-provider-class ="
          + " org.apache.pekko.cluster.sbr.SplitBrainResolverProvider";

  @TempDir private Path directory;
  @AutoClose private ClusterNodes nodes;

  private void startOne() throws Exception {
    nodes = new ClusterNodes(directory, ONE_REPLICA);
    nodes.start("n1");
    nodes.initAll();
  }

  private void startThree() throws Exception {
    nodes = new ClusterNodes(directory, TWO_GROUPS);
    nodes.startThree();
    nodes.initAll();
  }

  private PlacementAdmin placement(String node) {
    return PlacementAdmin.of(nodes.system(node));
  }

  /** Writes past Cluster Sharding, which starts no shard while a member is unreachable. */
  private void writeFirstEvent(String node, String persistenceId) throws Exception {
    var client = JournalNode.get(nodes.system(node)).client();
    await(client.ask(TestEvents.append(persistenceId, 1, 1), Duration.ofMinutes(1)));
  }

  private void awaitProblem(String node, String text) throws Exception {
    var health = Health.get(nodes.system(node));
    awaitValue(() -> await(health.ready()).problems().toString(), all -> all.contains(text));
  }

  private void awaitReady(String node) throws Exception {
    var health = Health.get(nodes.system(node));
    awaitValue(() -> await(health.ready()).problems(), List::isEmpty);
  }

  private void assertStarted(String node) throws Exception {
    assertThat(await(Health.get(nodes.system(node)).started()).problems())
        .as("the node counts as started, because a restart would not help")
        .isEmpty();
  }

  @Test
  @DisplayName(
      "the status shows a pause at once and no failed peer as a leader; callbacks may block")
  void status() throws Exception {
    startOne();
    var placement = placement("n1");
    var paused =
        placement.pause().thenApply(done -> placement.status().toCompletableFuture().join());
    assertThat(await(paused).paused()).isTrue();

    awaitUntil(() -> await(placement.status()).dataDirs().get(0).leaders() == 2);
    var failed = new PeerFailed("events-0", PeerId.of("s1"), "test", Optional.empty());
    nodes.system("n1").eventStream().tell(new EventStream.Publish<>(failed));
    awaitUntil(() -> await(placement.status()).dataDirs().get(0).leaders() == 1);
  }

  @Test
  @DisplayName("`ctl replicas` needs enough nodes for more replicas, and a confirmation for fewer")
  void replicas() throws Exception {
    var port = FreePorts.next();
    Function<String, Shell.Outcome> ctl =
        command -> Shell.run(("ctl -e http://127.0.0.1:" + port + " " + command).split(" "));
    startOne();
    await(RaftManagement.bind(nodes.system("n1"), "127.0.0.1", port));
    assertThat(ctl.apply("replicas 3").exits(1).err()).contains("Start more nodes");

    nodes.start("n2");
    nodes.start("n3");
    nodes.initAll();
    awaitValue(() -> ctl.apply("replicas 3 --no-wait").err(), String::isEmpty);
    assertThat(ctl.apply("replicas 3").exits(0).out())
        .contains("Set pekko-raft.placement.replicas = 3");

    awaitValue(
        () -> await(placement("n2").status()).dataDirs(),
        all -> all.stream().allMatch(it -> it.replicas() == 2));
    assertThat(ctl.apply("replicas 1").exits(1).err()).contains("--yes");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", SPLIT_BRAIN_RESOLVER})
  @DisplayName(
      "a node with the data of another cluster acknowledges no write as a member, and leaves after"
          + " each start, while the cluster goes on")
  void dataOfOtherCluster(String downing) throws Exception {
    startOne();
    nodes.kill("n1");
    nodes.configure(downing);
    // If its join were slow, n1 would otherwise form a Pekko Cluster of its own.
    nodes.configure("pekko.discovery.method = config");
    nodes.configure("pekko.management.cluster.bootstrap.new-cluster-enabled = off");
    nodes.start("n2");
    nodes.initAll();

    startForeignN1("Account|a");
    nodes.depositInEachAccount("n2", 1);
    nodes.start("n3");
    nodes.initAll();
    startForeignN1("Account|b");

    nodes.start("n4");
    await(nodes.init("n4"));
    nodes.depositInEachAccount("n4", 2);
    for (var id : List.of("n2", "n3", "n4")) {
      awaitReady(id);
    }
  }

  private void startForeignN1(String persistenceId) throws Exception {
    var system = nodes.start("n1");
    var cluster = Cluster.get(system);
    nodes.init("n1");
    awaitUntil(() -> cluster.isTerminated() || cluster.state().members().nonEmpty());
    assertThatThrownBy(() -> writeFirstEvent("n1", persistenceId))
        .hasMessageContaining("two separate clusters");
    nodes.awaitShutdown("n1");
  }

  @Test
  @DisplayName(
      "a copy of a data directory is refused, with or without its placement table, and so is a"
          + " node with another number of groups")
  void refusedNodes() throws Exception {
    startThree();
    startCopyOfN1("n4", "placement/data-dir-id", "placement/placement");
    startCopyOfN1("n5", "placement/data-dir-id");

    nodes.configure("pekko-raft.event-store.groups = 5");
    nodes.startWithoutDisk("web");
    assertThatThrownBy(() -> await(nodes.init("web"))).hasMessageContaining("groups = 5 on this");
    nodes.awaitShutdown("web");
  }

  private void startCopyOfN1(String node, String... files) throws Exception {
    var copy = directory.resolve(node);
    FormatMarker.checkOrCreate(copy);
    for (var file : files) {
      Files.createDirectories(copy.resolve(file).getParent());
      Files.copy(directory.resolve("n1").resolve(file), copy.resolve(file));
    }
    nodes.start(node);
    assertThatThrownBy(() -> await(nodes.init(node))).hasMessageContaining("copy of the other");
    nodes.awaitShutdown(node);
  }

  @Test
  @DisplayName(
      "a rollout to nodes with new names and disks stalls until the replicas are recreated, and"
          + " the other nodes stay ready")
  void rolloutWithoutVolumes() throws Exception {
    startThree();
    nodes.depositInEachAccount("n1", 1);

    nodes.stop("n3");
    nodes.start("n4");
    await(nodes.init("n4"));
    awaitProblem("n4", "on n3 does not answer");
    assertStarted("n4");
    awaitReady("n1");

    await(placement("n1").declareLost("n3"));
    awaitReady("n4");
    nodes.kill("n2");
    nodes.depositInEachAccount("n4", 2);
    awaitReady("n4");
  }

  @Test
  @DisplayName(
      "a node without a disk waits for the first placement, follows a new one after all disks"
          + " were emptied, and is ready only while the groups are available")
  void withoutDisk() throws Exception {
    var storing = List.of("n1", "n2", "n3");
    nodes = new ClusterNodes(directory, TWO_GROUPS);
    nodes.configure(ClusterNodes.LONG_LEASE);
    nodes.start("n1");
    nodes.startWithoutDisk("web");
    var started = nodes.init("web");
    awaitProblem("web", "nodes with a data directory are present");
    assertThat(started.toCompletableFuture()).isNotDone();
    nodes.start("n2");
    nodes.start("n3");
    nodes.initAll();
    nodes.depositInEachAccount("web", 1);
    assertThat(directory.resolve("web")).doesNotExist();

    for (var id : storing) {
      nodes.kill(id);
    }
    awaitProblem("web", "can't reach a quorum");
    assertStarted("web");

    storing.forEach(id -> nodes.start(id, directory.resolve("empty-" + id)));
    for (var ready : storing.stream().map(nodes::init).toList()) {
      await(ready);
    }
    writeFirstEvent("web", "Account|" + ClusterNodes.accountId(0));
  }

  @Test
  @DisplayName(
      "new nodes, with or without a disk, can write while an unreachable member keeps them from"
          + " being up")
  void newNodesBeforeTheyAreUp() throws Exception {
    nodes = new ClusterNodes(directory, TWO_GROUPS);
    nodes.configure(
        ClusterNodes.LONG_LEASE + ", pekko-raft.downing.trust-refused-connections = off");
    nodes.startThree();
    nodes.initAll();
    nodes.kill("n3");
    var added = nodes.start("n4");
    nodes.startWithoutDisk("web");
    await(nodes.init("n4"));
    await(nodes.init("web"));

    writeFirstEvent("n4", "Account|a");
    writeFirstEvent("web", "Account|b");
    awaitProblem("web", "not up in the Pekko Cluster");
    assertThat(Cluster.get(added).selfMember().status()).isNotEqualTo(MemberStatus.up());
  }

  @Test
  @DisplayName("the wait for readiness fails if the node terminates before the other nodes start")
  void terminatesBeforeItIsReady() throws Exception {
    nodes = new ClusterNodes(directory, TWO_GROUPS);
    var ready = RaftStore.get(nodes.start("n1")).ready();
    nodes.kill("n1");
    assertThatThrownBy(() -> await(ready))
        .hasMessageContaining("terminated before this node was ready");
  }

  @Test
  @DisplayName("a type is not removed while a member without a disk runs it")
  void removalOfShardedType() throws Exception {
    nodes = new ClusterNodes(directory, ONE_REPLICA + ", " + ClusterNodes.LONG_LEASE);
    var store = RaftStore.get(nodes.start("n1"));
    nodes.startWithoutDisk("web");
    await(nodes.init("web"));
    awaitUntil(() ->
        Node.get(nodes.system("n1")).placement().roster().values().stream()
                .filter(node -> node.info().membership() == NodeInfo.Membership.MEMBER)
                .count()
            == 2);
    writeFirstEvent("n1", "Account|ann");
    writeFirstEvent("n1", "Old|1");
    writeFirstEvent("n1", "account-7");
    var stored = store.storedEntities();

    for (var prefix : List.of("Account|", "Acc", "account-")) {
      assertThatThrownBy(() ->
              await(
                  new Repairs(nodes.system("n1"))
                      .preview(CleanupScope.ofPrefix(CleanupScope.Data.ENTITIES, prefix))))
          .hasMessageContaining("Cluster Sharding runs Account on node");
    }
    var old = CleanupScope.ofPrefix(CleanupScope.Data.ENTITIES, "Old|");
    assertThat(
            await(
                    new Repairs(nodes.system("n1"))
                        .cleanUp(old, await(new Repairs(nodes.system("n1")).preview(old))))
                .with(RepairReport.Status.DONE))
        .hasSize(1);
    assertThat(await(stored.ids("Account|", Optional.empty(), 9))).containsExactly("Account|ann");
  }
}
