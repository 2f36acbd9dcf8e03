package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.entity.region.Account.Balance;
import io.pekkoraft.internal.entity.region.Account.Deposit;
import io.pekkoraft.internal.entity.region.Account.Get;
import io.pekkoraft.internal.entity.region.Account.Unsendable;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.sharding.javadsl.EntityRef;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.demo.NetworkPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests entities on a cluster of three nodes, which communicate over the loopback interface. */
@FullTier
@FourEventLoops
class ShardingOverNodesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final List<String> NODE_IDS = List.of("n1", "n2", "n3");
  private static final String FOUR_GROUPS = "pekko-raft.event-store { groups = 4 }";

  @TempDir private Path directory;

  private ClusterNodes startThreeNodes(String settings) throws Exception {
    var nodes = new ClusterNodes(directory, settings);
    nodes.startThree();
    nodes.initAll();
    if (settings.equals(FOUR_GROUPS)) { // These tests expect that leaders stay in place.
      await(RaftStore.get(nodes.system("n1")).placement().pause());
    }
    return nodes;
  }

  private static CompletableFuture<Outcome> deposit(EntityRef<Account.Command> account) {
    return account
        .<Balance>askWithStatus(replyTo -> new Deposit(1, replyTo), TIMEOUT)
        .handle(
            (balance, failure) -> {
              var cause = Causes.unwrapped(failure);
              if (cause == null) {
                return Outcome.DONE;
              }
              if (cause instanceof RaftException.OutcomeUnknown) {
                return Outcome.UNKNOWN;
              }
              assertThat(cause).isInstanceOf(RaftException.class);
              return Outcome.NO_EFFECT;
            })
        .toCompletableFuture();
  }

  private enum Outcome {
    DONE,
    NO_EFFECT,
    UNKNOWN
  }

  private static Balance balance(EntityRef<Account.Command> account) throws Exception {
    return await(account.<Balance>askWithStatus(Get::new, TIMEOUT));
  }

  private static long count(List<CompletableFuture<Outcome>> outcomes, Outcome outcome) {
    return outcomes.stream().filter(each -> each.join() == outcome).count();
  }

  private static void requireBalanceMatchesOutcomes(
      Balance balance, List<CompletableFuture<Outcome>> outcomes) {
    var done = count(outcomes, Outcome.DONE);
    assertThat(balance.amount()).isEqualTo(balance.changes());
    assertThat(balance.amount()).isBetween(done, done + count(outcomes, Outcome.UNKNOWN));
  }

  @Test
  @DisplayName("while a node stops gracefully, each command succeeds and takes effect once")
  void gracefulStop() throws Exception {
    try (var nodes = startThreeNodes(FOUR_GROUPS)) {
      var outcomes = new ArrayList<CompletableFuture<Outcome>>();
      var stopping = CompletableFuture.runAsync(() -> {});
      for (var round = 0; round < 60 || !stopping.isDone(); round++) {
        for (var i = 0; i < ClusterNodes.ACCOUNTS; i++) {
          outcomes.add(deposit(nodes.account(i % 2 == 0 ? "n2" : "n3", ClusterNodes.accountId(i))));
        }
        outcomes.get(outcomes.size() - 1).get(40, TimeUnit.SECONDS);
        if (round == 20) {
          stopping = CompletableFuture.runAsync(() -> stop(nodes, "n1"));
        }
      }
      stopping.get(60, TimeUnit.SECONDS);
      for (var outcome : outcomes) {
        assertThat(outcome.get(40, TimeUnit.SECONDS)).isEqualTo(Outcome.DONE);
      }
      var sum = 0L;
      for (var i = 0; i < ClusterNodes.ACCOUNTS; i++) {
        sum += balance(nodes.account("n3", ClusterNodes.accountId(i))).amount();
      }
      assertThat(sum).isEqualTo(outcomes.size());
    }
  }

  private static void stop(ClusterNodes nodes, String id) {
    try {
      nodes.stop(id);
    } catch (Exception e) {
      throw new CompletionException(e);
    }
  }

  @Test
  @DisplayName("after a restart of a node, the leaders are evenly distributed again")
  void spreadsLeaders() throws Exception {
    var settings = "pekko-raft.event-store { groups = 6 }";
    try (var nodes = startThreeNodes(settings)) {
      awaitEvenLeaders(nodes);
      nodes.stop("n1");
      assertThat(deposit(nodes.account("n2", "a")).get(40, TimeUnit.SECONDS))
          .isEqualTo(Outcome.DONE);
      nodes.start("n1");
      await(nodes.init("n1"));
      awaitEvenLeaders(nodes);
    }
  }

  private static void awaitEvenLeaders(ClusterNodes nodes) throws Exception {
    awaitValue(
        () -> leaderCounts(nodes),
        leaders -> List.copyOf(leaders.values()).equals(List.of(2, 2, 2)));
  }

  /** The number of groups that each peer leads. */
  private static Map<PeerId, Integer> leaderCounts(ClusterNodes nodes) throws Exception {
    var sharding = RaftSharding.get(nodes.system("n2"));
    var leaders = new TreeMap<PeerId, Integer>();
    for (var group = 0; group < 6; group++) {
      await(RaftStore.get(nodes.system("n2")).groups().get(group).admin().leader())
          .ifPresent(leader -> leaders.merge(leader.id(), 1, Integer::sum));
    }
    return leaders;
  }

  @Test
  @DisplayName(
      "a command that can't be sent to the leader's node is refused, and later commands succeed")
  void refusesUnserializableCommand() throws Exception {
    try (var nodes = startThreeNodes(FOUR_GROUPS)) {
      assertThat(deposit(nodes.account("n1", "a")).get(40, TimeUnit.SECONDS))
          .isEqualTo(Outcome.DONE);
      var problems = new ArrayList<String>();
      for (var id : NODE_IDS) {
        // On the leader's node, the command is not serialized, and the command handler refuses it.
        var account = nodes.account(id, "a");
        assertThatThrownBy(
                () -> await(account.<Balance>askWithStatus(replyTo -> new Unsendable(), TIMEOUT)))
            .hasCauseInstanceOf(RaftException.class)
            .satisfies(failure -> problems.add(failure.getCause().getMessage()));
        assertThat(balance(account)).isEqualTo(new Balance(1, 1));
      }
      assertThat(problems).anyMatch(problem -> problem.contains("can't be serialized"));
    }
  }

  @Test
  @DisplayName("asks through all nodes are answered while Pekko's remoting drops all messages")
  void answersWithoutRemoting() throws Exception {
    try (var nodes =
        startThreeNodes(FOUR_GROUPS + "\npekko.remote.artery.advanced.test-mode = on")) {
      NODE_IDS.forEach(
          id -> NetworkPartition.isolate(nodes.system(id), NODE_IDS.stream().map(nodes::address)));

      for (var id : NODE_IDS) {
        assertThat(await(deposit(nodes.account(id, "a")))).isEqualTo(Outcome.DONE);
      }
    }
  }

  @Test
  @DisplayName("all commands of a burst of 8000 from one node succeed")
  void handlesBurst() throws Exception {
    try (var nodes = startThreeNodes(FOUR_GROUPS)) {
      assertThat(deposit(nodes.account("n1", "a")).get(40, TimeUnit.SECONDS))
          .isEqualTo(Outcome.DONE);
      var outcomes = new ArrayList<CompletableFuture<Outcome>>();
      for (var i = 0; i < 8000; i++) {
        outcomes.add(deposit(nodes.account("n1", "e" + i)));
      }
      for (var outcome : outcomes) {
        outcome.get(40, TimeUnit.SECONDS);
      }
      assertThat(count(outcomes, Outcome.DONE)).isEqualTo(outcomes.size());
    }
  }

  @Test
  @DisplayName("while no leader can be elected, each sender learns that its command had no effect")
  void refusesCommandsWithoutLeader() throws Exception {
    try (var nodes = startThreeNodes(FOUR_GROUPS)) {
      for (var i = 0; i < ClusterNodes.ACCOUNTS; i++) {
        assertThat(deposit(nodes.account("n1", "e" + i)).get(40, TimeUnit.SECONDS))
            .isEqualTo(Outcome.DONE);
      }
      nodes.kill("n2");
      nodes.kill("n3");
      var sharding = RaftSharding.get(nodes.system("n1"));
      for (var number = 0; number < 4; number++) {
        var group = RaftStore.get(nodes.system("n1")).groups().get(number);
        awaitUntil(() -> await(group.admin().leader()).isEmpty());
      }
      var node = RaftNode.get(nodes.system("n1"));
      for (var id : List.of("n2", "n3")) {
        awaitUntil(() -> node.uidOf(nodes.address(id)).isEmpty());
      }
      var failures = new ArrayList<CompletionStage<Throwable>>();
      for (var i = 0; i < 100; i++) {
        failures.add(
            nodes
                .account("n1", "e" + i % ClusterNodes.ACCOUNTS)
                .<Balance>askWithStatus(
                    replyTo -> new Deposit(1, replyTo), Duration.ofMillis(500 + i))
                .handle((balance, failure) -> failure));
      }
      for (var failure : failures) {
        assertThat(await(failure)).isInstanceOf(RaftException.NotLeader.class);
      }
    }
  }

  @Test
  @DisplayName(
      "with writes from all nodes and one node killed and restarted, each deposit takes effect at"
          + " most once")
  void writesFromAllNodes() throws Exception {
    try (var nodes = startThreeNodes(FOUR_GROUPS)) {
      var outcomes = new ArrayList<CompletableFuture<Outcome>>();
      for (var round = 0; round < 10; round++) {
        for (var id : NODE_IDS) {
          outcomes.add(deposit(nodes.account(id, "a")));
        }
      }
      for (var outcome : outcomes) {
        outcome.get(40, TimeUnit.SECONDS);
      }
      assertThat(count(outcomes, Outcome.DONE)).isEqualTo(30);
      // Commands from all nodes are decided on one node, whose peer leads the group.
      assertThat(NODE_IDS.stream().filter(id -> nodes.decidedDeposits(id) > 0)).hasSize(1);
      assertThat(NODE_IDS.stream().mapToInt(nodes::decidedDeposits).sum()).isEqualTo(30);
      for (var id : NODE_IDS) {
        requireBalanceMatchesOutcomes(balance(nodes.account(id, "a")), outcomes);
      }

      nodes.kill("n1");
      // Until the crash is detected, the outcome of commands may be unknown. The loop therefore
      // runs until five deposits have succeeded in addition to the first 30.
      for (var i = 0; i < 10 || count(outcomes, Outcome.DONE) < 35; i++) {
        assertThat(i).as("deposits after the crash").isLessThan(100);
        outcomes.add(deposit(nodes.account(i % 2 == 0 ? "n2" : "n3", "a")));
        outcomes.get(outcomes.size() - 1).get(40, TimeUnit.SECONDS);
      }
      requireBalanceMatchesOutcomes(balance(nodes.account("n2", "a")), outcomes);

      nodes.start("n1");
      await(nodes.init("n1"));
      requireBalanceMatchesOutcomes(balance(nodes.account("n1", "a")), outcomes);
    }
  }
}
