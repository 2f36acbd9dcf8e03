package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.TestMatrix;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.entity.region.Account.Balance;
import io.pekkoraft.internal.entity.region.Account.Deposit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
@FourEventLoops
class NodesWithoutPeersTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final String FOUR_GROUPS = "pekko-raft.event-store.groups = 4";

  @TempDir private Path directory;

  /**
   * Makes a deposit in at least one account of each group, and requires that each of these accounts
   * then has received {@code deposits} deposits.
   */
  private static void depositInEachGroup(ClusterNodes nodes, String node, long deposits)
      throws Exception {
    for (var i = 0; i < ClusterNodes.ACCOUNTS; i++) {
      var account = nodes.account(node, ClusterNodes.accountId(i));
      assertThat(await(account.<Balance>askWithStatus(replyTo -> new Deposit(1, replyTo), TIMEOUT)))
          .isEqualTo(new Balance(deposits, deposits));
    }
  }

  private static void awaitReadinessProblems(
      ClusterNodes nodes, String node, Predicate<String> condition) throws Exception {
    var health = Health.get(nodes.system(node));
    awaitValue(() -> await(health.ready()).problems().toString(), condition);
  }

  @Test
  @DisplayName(
      "a node without a disk sends commands without using a disk, and is ready only while the"
          + " groups are available")
  void servesWhileGroupsAreAvailable() throws Exception {
    try (var nodes = new ClusterNodes(directory, FOUR_GROUPS)) {
      nodes.startThree();
      nodes.startWithoutDisk("web");
      var started = nodes.init("web");
      awaitReadinessProblems(
          nodes, "web", problems -> problems.contains("nodes with a data directory are present"));
      assertThat(started.toCompletableFuture()).as("there is no placement yet").isNotDone();

      nodes.initAll();
      depositInEachGroup(nodes, "web", 1);
      assertThat(directory.resolve("web")).doesNotExist();
      assertThat(nodes.decidedDeposits("web")).isZero();

      // After a graceful stop of a node, no command fails.
      nodes.stop("n1");
      depositInEachGroup(nodes, "web", 2);
      awaitReadinessProblems(nodes, "web", "[]"::equals);
      nodes.kill("n2");
      awaitReadinessProblems(nodes, "web", problems -> problems.contains("can't reach a quorum"));
      assertThat(await(Health.get(nodes.system("web")).started()).isHealthy())
          .as("the node still counts as started, because a restart would not help")
          .isTrue();
    }
  }

  @Test
  @DisplayName(
      "a node without a disk still reaches entities after all other nodes have restarted with"
          + " empty disks")
  void reachesEntitiesAfterAllDisksAreEmptied() throws Exception {
    try (var nodes = new ClusterNodes(directory, FOUR_GROUPS)) {
      nodes.startThree();
      nodes.startWithoutDisk("web");
      nodes.initAll();
      depositInEachGroup(nodes, "web", 1);
      var storing = List.of("n1", "n2", "n3");
      for (var id : storing) {
        nodes.kill(id);
      }
      storing.forEach(id -> nodes.start(id, directory.resolve("empty-" + id)));
      for (var started : storing.stream().map(nodes::init).toList()) {
        await(started);
      }
      depositInEachGroup(nodes, "web", 1);
    }
  }

  @Test
  @DisplayName("a node without a disk can join and send commands while another node is unreachable")
  void joinsWhileOneIsUnreachable() throws Exception {

    try (var nodes = new ClusterNodes(directory, FOUR_GROUPS)) {
      nodes.startThree();
      nodes.initAll();
      nodes.kill("n3");
      nodes.startWithoutDisk("web");
      await(nodes.init("web"));
      depositInEachGroup(nodes, "web", 1);
      awaitReadinessProblems(nodes, "web", "[]"::equals);
    }
  }

  @Test
  @DisplayName("a node with a new data directory sends commands before it is up")
  void newNodeSendsBeforeItIsUp() throws Exception {

    try (var nodes = new ClusterNodes(directory, FOUR_GROUPS)) {
      nodes.startThree();
      nodes.initAll();
      nodes.kill("n3"); // No node becomes up while a member is unreachable.
      var added = nodes.start("n4");
      assertThat(added.settings().config().getString(TestMatrix.EVENT_LOOPS))
          .as("the fixture passes the number of event loops on")
          .isEqualTo(System.getProperty(TestMatrix.EVENT_LOOPS));
      await(nodes.init("n4"));

      depositInEachGroup(nodes, "n4", 1);

      assertThat(Cluster.get(added).selfMember().status()).isNotEqualTo(MemberStatus.up());
    }
  }

  @Test
  @DisplayName(
      "a node without a disk and with another number of groups is refused, because it"
          + " would look for entities in the wrong groups")
  void groupCountMismatch() throws Exception {
    try (var nodes = new ClusterNodes(directory, FOUR_GROUPS)) {
      nodes.startThree();
      nodes.initAll();
      nodes.configure("pekko-raft.event-store.groups = 5");
      nodes.startWithoutDisk("web");
      var started = nodes.init("web");
      assertThatThrownBy(() -> await(started))
          .hasMessageContaining("pekko-raft.event-store.groups = 4");
      awaitReadinessProblems(
          nodes, "web", problems -> problems.contains("pekko-raft.event-store.groups = 4"));
    }
  }

  @Test
  @DisplayName("init fails if the node terminates before its entities are available")
  void terminatesBeforeItIsReady() throws Exception {
    try (var nodes = new ClusterNodes(directory, FOUR_GROUPS)) {
      nodes.start("n1");
      var started = nodes.init("n1"); // init waits for two other nodes.
      nodes.kill("n1");
      assertThatThrownBy(() -> await(started))
          .hasMessageContaining("terminated before the event store");
    }
  }
}
