package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException;
import io.pekkoraft.internal.entity.region.Account.Balance;
import io.pekkoraft.internal.entity.region.Account.Deposit;
import io.pekkoraft.internal.entity.region.Account.Unsendable;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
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
 * What {@code RaftEntity} does only between real nodes. {@code EntitiesInChaosTest} and {@code
 * RaftEntityNetworkTest} have the faults.
 */
@FullTier
@FourEventLoops
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ShardingOverNodesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @TempDir private static Path directory;
  @AutoClose private ClusterNodes nodes;

  @BeforeAll
  void start() throws Exception {
    nodes = new ClusterNodes(directory, "pekko-raft.event-store.min-groups = 4");
    nodes.startThree();
    nodes.initAll();
    await(RaftStore.get(nodes.system("n1")).placement().pause()); // The leaders stay in place.
  }

  private CompletionStage<Balance> deposit(String node, String id) {
    return nodes.account(node, id).askWithStatus(replyTo -> new Deposit(1, replyTo), TIMEOUT);
  }

  @Test
  @DisplayName(
      "a command that can't be sent to the leader's node is refused, and later commands succeed")
  void unserializableCommand() throws Exception {
    var problems = new ArrayList<String>();
    for (var node : NODES) {
      // On the leader's node, the command is not serialized, and the command handler refuses it.
      var account = nodes.account(node, "a");
      assertThatThrownBy(
              () -> await(account.<Balance>askWithStatus(replyTo -> new Unsendable(), TIMEOUT)))
          .hasCauseInstanceOf(RaftException.class)
          .satisfies(failure -> problems.add(failure.getCause().getMessage()));
      assertThat(await(deposit(node, "a")).changes()).isEqualTo(problems.size());
    }
    assertThat(problems).anyMatch(problem -> problem.contains("can't be serialized"));
  }

  @Test
  @DisplayName("the stored entities of a type that another node runs are not removed")
  void typeRunsElsewhere() throws Exception {
    var key = EntityTypeKey.create(Account.Command.class, "Retired");
    await(RaftSharding.get(nodes.system("n2")).init(Entity.of(key, context -> new Account())));

    var stored = RaftStore.get(nodes.system("n1")).storedEntities("Retired");
    assertThatThrownBy(() -> await(stored.removeAll()))
        .hasMessageContaining("runs the entity type Retired");
  }

  @Test
  @Order(Integer.MAX_VALUE)
  @DisplayName("while a node stops gracefully, each command succeeds and takes effect once")
  void gracefulStop() throws Exception {
    var stop =
        new FutureTask<>(
            () -> {
              nodes.stop("n1");
              return true;
            });
    var accounts =
        IntStream.range(0, ClusterNodes.ACCOUNTS).mapToObj(ClusterNodes::accountId).toList();
    for (var round = 1; round < 40 || !stop.isDone(); round++) {
      var node = NODES.get(1 + round % 2);
      var replies = accounts.stream().map(id -> deposit(node, id)).toList();
      if (round == 20) {
        new Thread(stop).start();
      }
      for (var reply : replies) {
        assertThat(await(reply)).isEqualTo(new Balance(round, round));
      }
    }
    stop.get();
  }
}
