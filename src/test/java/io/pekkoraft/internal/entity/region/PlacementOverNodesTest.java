package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.admin.PlacementStatus.State;
import io.pekkoraft.admin.RaftEvent.PeerFailed;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.common.files.FormatMarker;
import io.pekkoraft.internal.entity.region.Account.Balance;
import io.pekkoraft.internal.entity.region.Account.Deposit;
import io.pekkoraft.internal.group.LocalPeerStatus;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that replicas move when nodes join, are drained or are lost, and that no acknowledged
 * command is lost.
 */
@FullTier
class PlacementOverNodesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int GROUPS = 8;
  private static final int TOTAL_REPLICAS = GROUPS * 3; // Each group has three replicas.
  private static final String SETTINGS = "pekko-raft.event-store { groups = 8, lost-after = 2s }";
  private static final String FEW_GROUPS = SETTINGS + ", pekko-raft.event-store.groups = 3";

  private static final String ONE_NODE = "pekko-raft.event-store { groups = 2, replicas = 1 }";

  @TempDir private Path directory;

  private static PlacementStatus placement(ClusterNodes nodes, String node) throws Exception {
    return await(RaftStore.get(nodes.system(node)).placement().status());
  }

  private static PlacementStatus awaitPlacement(
      ClusterNodes nodes, String node, Predicate<PlacementStatus> condition) throws Exception {
    return awaitValue(() -> placement(nodes, node), condition);
  }

  private static SortedMap<String, Integer> replicasByNode(PlacementStatus placement) {
    var replicas = new TreeMap<String, Integer>();
    placement
        .dataDirs()
        .forEach(dataDir -> replicas.merge(dataDir.node(), dataDir.replicas(), Integer::sum));
    return replicas;
  }

  /**
   * Whether all groups have a leader, and the numbers of leaders per data directory differ by at
   * most one.
   */
  private static boolean hasEvenLeaders(PlacementStatus placement) {
    var leaders =
        placement.dataDirs().stream()
            .mapToInt(PlacementStatus.DataDir::leaders)
            .summaryStatistics();
    return leaders.getSum() == GROUPS && leaders.getMax() - leaders.getMin() <= 1;
  }

  private static int peerCountOn(ClusterNodes nodes, String node) throws Exception {
    return await(LocalPeerStatus.ask(nodes.system(node), TIMEOUT)).size();
  }

  @Test
  @DisplayName(
      "new nodes get an equal share of the replicas, can replace all original nodes, and keep the"
          + " data across a full restart")
  void replacesAllNodes() throws Exception {
    try (var nodes = new ClusterNodes(directory, SETTINGS)) {
      nodes.startThree();
      nodes.initAll();
      nodes.depositInEachAccount("n1", 1);
      for (var id : List.of("n4", "n5", "n6")) {
        nodes.start(id);
        await(nodes.init(id));
      }
      nodes.depositInEachAccount("n6", 2);
      var grown =
          awaitPlacement(
              nodes,
              "n4",
              status ->
                  replicasByNode(status).size() == 6
                      && status.balanced()
                      && hasEvenLeaders(status));
      assertThat(replicasByNode(grown).values()).containsOnly(TOTAL_REPLICAS / 6);

      for (var id : List.of("n1", "n2", "n3")) {
        await(RaftStore.get(nodes.system("n5")).placement().drain(id));
      }
      awaitPlacement(
          nodes,
          "n5",
          status ->
              status.dataDirs().stream().filter(dataDir -> dataDir.state() == State.DRAINED).count()
                  == 3);
      nodes.depositInEachAccount("n1", 3);
      for (var id : List.of("n1", "n2", "n3")) {
        awaitUntil(() -> peerCountOn(nodes, id) == 0);
        nodes.stop(id);
      }
      nodes.depositInEachAccount("n4", 4);

      for (var id : List.of("n4", "n5", "n6")) {
        nodes.kill(id);
      }
      for (var id : List.of("n6", "n4", "n5")) {
        nodes.start(id);
      }
      nodes.initAll();
      nodes.depositInEachAccount("n4", 5);
    }
  }

  @Test
  @DisplayName(
      "the replicas of a lost data directory are recreated on other data directories, and the data"
          + " directory can rejoin later")
  void recreatesReplicasOfLostDataDir() throws Exception {
    try (var nodes = new ClusterNodes(directory, SETTINGS)) {
      nodes.startThree();
      nodes.start("n4");
      nodes.initAll();
      awaitPlacement(nodes, "n2", PlacementStatus::balanced);
      nodes.depositInEachAccount("n2", 1);
      nodes.kill("n1");
      var repaired =
          awaitPlacement(
              nodes,
              "n2",
              status ->
                  status.moves().isEmpty() && replicasByNode(status).getOrDefault("n1", 0) == 0);
      assertThat(replicasByNode(repaired)).containsEntry("n2", GROUPS).containsEntry("n4", GROUPS);
      nodes.kill("n3");
      nodes.depositInEachAccount("n2", 2);

      nodes.start("n3");
      nodes.start("n1");
      await(nodes.init("n3"));
      await(nodes.init("n1"));
      awaitPlacement(
          nodes,
          "n2",
          status ->
              status.balanced()
                  && replicasByNode(status).getOrDefault("n1", 0) == TOTAL_REPLICAS / 4);
      nodes.depositInEachAccount("n1", 3);
    }
  }

  @Test
  @DisplayName("a node is drained although no node starts one of the stored entity types any more")
  void drainsWithRetiredType() throws Exception {
    try (var nodes = new ClusterNodes(directory, ONE_NODE)) {
      var key = EntityTypeKey.create(Account.Command.class, "Retired");
      var retired = Entity.of(key, context -> new Account());
      var before = RaftSharding.get(nodes.start("n1"));
      await(before.init(retired));
      await(
          before
              .entityRefFor(key, "a")
              .<Balance>askWithStatus(replyTo -> new Deposit(7, replyTo), TIMEOUT));
      nodes.kill("n1");

      var drained = RaftStore.get(nodes.start("n1"));
      var after = RaftSharding.get(nodes.start("n2"));
      nodes.initAll();
      await(RaftStore.get(nodes.system("n2")).placement().drain("n1"));

      awaitPlacement(nodes, "n2", status -> status.dataDirs().get(0).state() == State.DRAINED);
      await(after.init(retired));
      assertThatThrownBy(() -> await(drained.storedEntities("Retired").removeAll()))
          .as("a type that another node runs is not removed")
          .hasMessageContaining("runs the entity type Retired");
      assertThat(
              await(after.entityRefFor(key, "a").<Balance>askWithStatus(Account.Get::new, TIMEOUT)))
          .isEqualTo(new Balance(7, 1));
    }
  }

  @Test
  @DisplayName("the status shows a pause of the placement at once")
  void statusShowsPause() throws Exception {
    try (var nodes = new ClusterNodes(directory, ONE_NODE)) {
      nodes.start("n1");
      nodes.initAll();
      await(RaftStore.get(nodes.system("n1")).placement().pause());
      assertThat(placement(nodes, "n1").paused()).isTrue();
    }
  }

  @Test
  @DisplayName(
      "a callback on the result of init or of a placement request may block on another request")
  void blockingCallbacks() throws Exception {
    try (var nodes = new ClusterNodes(directory, ONE_NODE)) {
      nodes.start("n1");
      var balance =
          nodes
              .init("n1")
              .thenApply(
                  done ->
                      nodes
                          .account("n1", "a")
                          .<Balance>askWithStatus(replyTo -> new Deposit(1, replyTo), TIMEOUT)
                          .toCompletableFuture()
                          .join());
      assertThat(await(balance)).isEqualTo(new Balance(1, 1));

      var placement = RaftStore.get(nodes.system("n1")).placement();
      var paused =
          placement.pause().thenApply(done -> placement.status().toCompletableFuture().join());
      assertThat(await(paused).dataDirs())
          .extracting(PlacementStatus.DataDir::state)
          .containsExactly(State.UP);
    }
  }

  @Test
  @DisplayName("a peer that has failed does not count as a leader")
  void failedPeerIsNoLeader() throws Exception {
    try (var nodes = new ClusterNodes(directory, ONE_NODE)) {
      nodes.start("n1");
      nodes.initAll();
      awaitPlacement(nodes, "n1", status -> status.dataDirs().get(0).leaders() == 2);
      var failed = new PeerFailed("events-0", PeerId.of("s1"), "test", Optional.empty());
      nodes.system("n1").eventStream().tell(new EventStream.Publish<>(failed));
      awaitPlacement(nodes, "n1", status -> status.dataDirs().get(0).leaders() == 1);
    }
  }

  @Test
  @DisplayName("a node with the data of another cluster is refused, and the others continue")
  void refusesDataOfOtherCluster() throws Exception {
    try (var nodes = new ClusterNodes(directory, FEW_GROUPS)) {
      var others = List.of("n4", "n5", "n6");
      others.forEach(nodes::start);
      nodes.initAll();
      for (var id : others) {
        nodes.kill(id);
      }
      nodes.startThree();
      nodes.initAll();

      nodes.start("n4");
      nodes.init("n4"); // init may succeed before the other nodes have refused n4.
      awaitValue(
          () -> readinessProblems(nodes, "n4"),
          problems -> problems.contains("two separate clusters"));
      nodes.depositInEachAccount("n1", 1);
      assertThat(replicasByNode(placement(nodes, "n1"))).containsOnlyKeys("n1", "n2", "n3");
    }
  }

  private static String readinessProblems(ClusterNodes nodes, String node) throws Exception {
    return await(Health.get(nodes.system(node)).ready()).problems().toString();
  }

  @Test
  @DisplayName(
      "a node with the data of a one-node cluster is refused, and other nodes can still work and"
          + " join")
  void refusesDataOfOneNodeCluster() throws Exception {
    try (var nodes = new ClusterNodes(directory, ONE_NODE)) {
      nodes.start("n4");
      nodes.initAll();
      nodes.kill("n4");
      nodes.startThree();
      nodes.initAll();

      nodes.start("n4");
      nodes.awaitUp("n4"); // Once n4 is up, its groups work at once.
      nodes.init("n4");
      awaitValue(
          () -> readinessProblems(nodes, "n4"),
          problems -> problems.contains("two separate clusters"));

      nodes.start("n5");
      await(nodes.init("n5"));
      nodes.depositInEachAccount("n5", 1);
      awaitValue(() -> readinessProblems(nodes, "n5"), "[]"::equals);
      for (var id : List.of("n1", "n2", "n3", "n5")) {
        assertThat(readinessProblems(nodes, id)).isEqualTo("[]");
      }
    }
  }

  @Test
  @DisplayName("after a full stop, a node that has lost its disk may start first")
  void lostDiskStartsFirst() throws Exception {
    try (var nodes = new ClusterNodes(directory, FEW_GROUPS)) {
      nodes.startThree();
      nodes.initAll();
      nodes.depositInEachAccount("n1", 1);
      for (var id : List.of("n1", "n2", "n3")) {
        nodes.kill(id);
      }
      nodes.start("n1", directory.resolve("empty"));
      nodes.start("n2");
      nodes.start("n3");
      nodes.initAll();
      nodes.depositInEachAccount("n1", 2);
      awaitPlacement(nodes, "n1", PlacementStatus::balanced);
    }
  }

  @Test
  @DisplayName(
      "a rollout to nodes with new names and disks stalls until the replicas are recreated, and the"
          + " other nodes stay ready")
  void rolloutWithoutVolumes() throws Exception {
    try (var nodes = new ClusterNodes(directory, "pekko-raft.event-store.groups = 2")) {
      nodes.startThree();
      nodes.initAll();
      nodes.depositInEachAccount("n1", 1);

      nodes.stop("n3");
      nodes.start("n4");
      await(nodes.init("n4"));
      awaitValue(
          () -> readinessProblems(nodes, "n4"), text -> text.contains("of n3 does not answer"));
      assertThat(await(Health.get(nodes.system("n4")).started()).problems()).isEmpty();
      awaitValue(() -> readinessProblems(nodes, "n1"), "[]"::equals);

      await(RaftStore.get(nodes.system("n1")).placement().declareLost("n3"));
      awaitValue(() -> readinessProblems(nodes, "n4"), "[]"::equals);
      nodes.kill("n2");
      nodes.depositInEachAccount("n4", 2);
      awaitValue(() -> readinessProblems(nodes, "n4"), "[]"::equals);
    }
  }

  @Test
  @DisplayName("a copy of a data directory that is in use is refused")
  void refusesCopiedDataDir() throws Exception {
    try (var nodes = new ClusterNodes(directory, FEW_GROUPS)) {
      nodes.startThree();
      nodes.initAll();
      var copy = directory.resolve("copy");
      FormatMarker.checkOrCreate(copy);
      Files.createDirectories(copy.resolve("sharding"));
      for (var file : new String[] {"sharding/data-dir-id", "sharding/placement"}) {
        Files.copy(directory.resolve("n1").resolve(file), copy.resolve(file));
      }
      nodes.start("n4", copy);
      assertThatThrownBy(() -> await(nodes.init("n4"))).hasMessageContaining("copy of the other");
      assertThat(peerCountOn(nodes, "n4")).isZero();
      nodes.depositInEachAccount("n2", 1);
    }
  }

  @Test
  @DisplayName("a copy of a data directory is refused even if it has no placement table yet")
  void refusesCopiedDataDirWithoutTable() throws Exception {
    try (var nodes = new ClusterNodes(directory, FEW_GROUPS)) {
      nodes.startThree();
      nodes.initAll();
      var copy = directory.resolve("copy");
      FormatMarker.checkOrCreate(copy);
      Files.createDirectories(copy.resolve("sharding"));
      Files.copy(
          directory.resolve("n1/sharding/data-dir-id"), copy.resolve("sharding/data-dir-id"));

      nodes.start("n4", copy);

      assertThatThrownBy(() -> await(nodes.init("n4"))).hasMessageContaining("copy of the other");
    }
  }
}
