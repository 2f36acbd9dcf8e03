package io.pekkoraft.internal.recovery.backup;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Account;
import io.pekkoraft.Account.Balance;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests backups of a cluster of three nodes while clients are writing. The tests run in a fixed
 * order, because the later tests rely on the backups that the first test takes.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@FullTier
@FourEventLoops
class BackupOverNodesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int GROUPS = 4;
  private static final int CLIENTS = 16;
  private static final int BACKUPS = 2;
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  private Path directory;
  @AutoClose private ClusterNodes nodes;
  private final List<Client> clients = new ArrayList<>();

  /** For each backup, how many writes each account had acknowledged before it began. */
  private final List<Map<String, Long>> acknowledged = new ArrayList<>();

  /** Counts up in one account, and then in an account of another group, again and again. */
  private final class Client {
    final String first;
    final String second;
    final Map<String, Long> counts = new ConcurrentHashMap<>();
    final CompletableFuture<Done> ended = new CompletableFuture<>();
    final ActorSystem<?> system;
    volatile boolean isStopped;

    Client(int number) {
      first = idIn(number % GROUPS, "first-" + number);
      second = idIn((number + 1 + number / GROUPS % (GROUPS - 1)) % GROUPS, "second-" + number);
      system = nodes.system(NODES.get(number % NODES.size()));
      write(first);
    }

    private void write(String id) {
      Account.deposit(system, id, TIMEOUT)
          .whenComplete((balance, failure) -> {
            if (failure != null) {
              ended.completeExceptionally(failure);
              return;
            }
            counts.put(id, balance.amount());
            if (isStopped) {
              ended.complete(Done.done());
            } else {
              write(id.equals(first) ? second : first);
            }
          });
    }
  }

  private static String idIn(int group, String prefix) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> prefix + "-" + i)
        .filter(id -> Slices.groupOf("Account|" + id, GROUPS) == group)
        .findFirst()
        .orElseThrow();
  }

  private static long amount(ActorTestKit kit, String id) {
    var replies = kit.<StatusReply<Balance>>createTestProbe();
    kit.spawn(new Account(id)).tell(new Account.Get(replies.ref()));
    return replies.receiveMessage(TIMEOUT).getValue().amount();
  }

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    directory = temporary;
    nodes = new ClusterNodes(directory, "pekko-raft.event-store.groups = " + GROUPS);
    nodes.startThree();
    nodes.initAll();
    awaitUntil(() -> await(PlacementAdmin.of(nodes.system("n1")).status()).balanced());
  }

  /**
   * Delays the read handles of one node. Otherwise all handles are taken within the time of one
   * write.
   */
  private void stall(String node, int millis) {
    var system = nodes.system(node);
    var threads = "pekko-raft.blocking-dispatcher.thread-pool-executor.fixed-pool-size";
    var end = new CompletableFuture<>().completeOnTimeout(null, millis, TimeUnit.MILLISECONDS);
    for (var i = 0; i < system.settings().config().getInt(threads); i++) {
      RaftDispatchers.blocking(system).execute(end::join);
    }
  }

  private Path backup(int number) {
    return directory.resolve("backup-" + number);
  }

  private void assertConsistent(ActorTestKit restored, int backup) {
    for (var client : clients) {
      var first = amount(restored, client.first);
      var second = amount(restored, client.second);
      assertThat(second).as("backup %d, %s", backup, client.second).isBetween(first - 1, first);
      assertThat(first).isGreaterThanOrEqualTo(acknowledged.get(backup).get(client.first));
      assertThat(second).isGreaterThanOrEqualTo(acknowledged.get(backup).get(client.second));
    }
  }

  private void restoreAndCheck(Path backup, int like) throws Exception {
    var data = directory.resolve("from-" + backup.getFileName());
    Backups.restore(backup, RestoreTarget.of(List.of(data)).withCluster(false).withReplicas(1));
    var config =
        ConfigFactory.parseMap(
            Map.of(
                "pekko-raft.data-dir",
                data.toString(),
                "pekko-raft.placement.replicas",
                1,
                "pekko-raft.event-store.groups",
                GROUPS));

    var kit =
        ActorTestKit.create(
            "restored", config.withFallback(ConfigFactory.load("pekko-raft-persistence")));
    try {
      assertConsistent(kit, like);
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @Order(1)
  @DisplayName(
      "in each restore, the second entity is never ahead of the first, and no write that was"
          + " acknowledged before the backup is missing")
  void consistentCut() throws Exception {
    IntStream.range(0, CLIENTS).mapToObj(Client::new).forEach(clients::add);
    for (var number = 0; number < BACKUPS; number++) {
      var counts = new HashMap<String, Long>();
      for (var client : clients) {
        var before = client.counts.getOrDefault(client.second, 0L);
        awaitUntil(
            () -> client.ended.isDone() || client.counts.getOrDefault(client.second, 0L) > before);
      }
      clients.forEach(client -> counts.putAll(client.counts));
      acknowledged.add(counts);
      // A short stall is within the pause of the writers, a long one outlasts it.
      stall(NODES.get((number + 1) % 3), number % 2 == 0 ? 300 : 1200);
      await(RaftStore.get(nodes.system(NODES.get(number % 3))).backups().create(backup(number)));
    }
    clients.forEach(client -> client.isStopped = true);
    for (var client : clients) {
      await(client.ended);
    }

    for (var number = 0; number < BACKUPS; number++) {
      restoreAndCheck(backup(number), number);
    }
  }

  @Test
  @Order(2)
  @DisplayName("every node knows the last backup, and shows it in the status of the cluster")
  void lastBackup() throws Exception {
    var last = Backups.verify(backup(BACKUPS - 1));
    for (var node : NODES) {
      awaitValue(
          () -> await(ClusterMonitor.get(nodes.system(node)).status()).lastBackup(),
          Optional.of(last)::equals);
    }
  }

  @Test
  @Order(3)
  @DisplayName("a backup begins again if a node is lost before its groups are read")
  void killedNode() throws Exception {
    var lastGroup = JournalNode.get(nodes.system("n1")).store().groups().get(GROUPS - 1);
    var leader =
        awaitValue(() -> await(lastGroup.admin().leader()), Optional::isPresent).get().id();
    var address = Node.get(nodes.system("n1")).placement().nodeOf(leader).orElseThrow();
    var victim =
        NODES.stream().filter(id -> nodes.address(id).equals(address)).findAny().orElseThrow();
    var backups = RaftStore.get(nodes.system(victim.equals("n1") ? "n2" : "n1")).backups();
    var victimNode = RaftNode.get(nodes.system(victim));
    var target = directory.resolve("backup-with-kill");

    var backup =
        await(
            backups.create(
                target, Backups.DEFAULT_BYTES_PER_SECOND, progress -> victimNode.disconnect()));

    assertThat(backups.last()).contains(backup);
    nodes.kill(victim);
    restoreAndCheck(target, BACKUPS - 1);
  }
}
