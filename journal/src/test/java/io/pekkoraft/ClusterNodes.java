package io.pekkoraft;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Account.Balance;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityRef;

/**
 * Starts and stops the nodes of a Pekko Cluster in one process. The nodes are set up like a user's
 * application: they run {@link Account} entities on Pekko's Cluster Sharding, with the library's
 * replicated journal and its quorum-based downing provider.
 */
public final class ClusterNodes extends LocalCluster {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /** Enough accounts that each of four groups has at least one. */
  public static final int ACCOUNTS = 8;

  public ClusterNodes(Path directory, String settings) {
    super(directory, settings, "pekko-raft");
  }

  /** The id of an account in the given one of {@link #ACCOUNTS} blocks of slices. */
  public static String accountId(int block) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "e" + i)
        .filter(id -> Slices.groupOf(Account.KEY.name() + "|" + id, ACCOUNTS) == block)
        .findFirst()
        .orElseThrow();
  }

  /** Starts the shard region of a node. The result completes when the node's store is ready. */
  public CompletionStage<Done> init(String id) {
    Account.init(system(id));
    return RaftStore.get(system(id)).ready();
  }

  /**
   * Initializes the entity type on all nodes, and waits until they are ready. No node may be
   * stopped earlier, because a new group waits for all its founders.
   */
  public void initAll() throws Exception {
    var ready = new ArrayList<CompletionStage<Done>>();
    for (var id : ids()) {
      ready.add(init(id));
    }
    for (var started : ready) {
      await(started);
    }
    for (var id : ids()) {
      awaitValue(() -> await(Health.get(system(id)).ready()).problems(), List::isEmpty);
    }
  }

  public EntityRef<Account.Command> account(String node, String id) {
    return Account.ref(system(node), id);
  }

  /**
   * Makes a deposit in each account, and requires that each account then has at least {@code
   * minChanges} changes.
   */
  public void depositInEachAccount(String node, long minChanges) throws Exception {
    for (var i = 0; i < ACCOUNTS; i++) {
      assertThat(deposit(node, accountId(i)).changes()).isGreaterThanOrEqualTo(minChanges);
    }
  }

  /**
   * Deposits 1 in an account, exactly once. Cluster Sharding loses the commands for a node that has
   * just been killed, so this first repeats a read until the account answers.
   */
  public Balance deposit(String node, String id) throws Exception {
    var account = account(node, id);
    awaitValue(
        () ->
            await(
                account
                    .<Balance>askWithStatus(Account.Get::new, RETRY_AFTER)
                    .handle((balance, failure) -> failure)),
        Objects::isNull);
    return await(Account.deposit(system(node), id, TIMEOUT));
  }
}
