package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.javadsl.EntityRef;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class BlockingEntitiesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int BLOCKED_ENTITIES = 20;
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @TempDir Path directory;

  private static CompletionStage<Account.Balance> deposit(EntityRef<Account.Command> account) {
    return account.askWithStatus(replyTo -> new Account.Deposit(1, replyTo), TIMEOUT);
  }

  private static long term(ClusterNodes nodes) throws Exception {
    return await(RaftStore.get(nodes.system("n1")).groups().get(0).admin().status())
        .values()
        .stream()
        .mapToLong(status -> status.term().value())
        .max()
        .orElseThrow();
  }

  @Test
  @DisplayName(
      "while handlers block, other entities of their group are served, and no election or unknown"
          + " outcome follows")
  void blockedHandlers() throws Exception {
    var blocked = new CountDownLatch(BLOCKED_ENTITIES);
    var release = new Semaphore(0);
    var key = EntityTypeKey.create(Account.Command.class, "Slow");
    var slow =
        Entity.of(
            key,
            context ->
                new Account(
                    () -> {
                      blocked.countDown();
                      release.acquireUninterruptibly();
                    }));
    try (var nodes = new ClusterNodes(directory, "pekko-raft.event-store.groups = 1")) {
      nodes.startThree();
      nodes.initAll();
      for (var node : NODES) {
        await(RaftSharding.get(nodes.system(node)).init(slow));
      }
      nodes.deposit("n1", "other");
      var term = term(nodes);
      var replies = new ArrayList<CompletionStage<Account.Balance>>();
      try {
        for (var i = 0; i < 128; i++) {
          replies.add(
              deposit(
                  RaftSharding.get(nodes.system(NODES.get(i % 3)))
                      .entityRefFor(key, "e" + i % BLOCKED_ENTITIES)));
        }
        assertThat(blocked.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        for (var i = 0; i < 60; i++) {
          await(deposit(nodes.account(NODES.get(i % 3), "other")));
        }
      } finally {
        release.release(Integer.MAX_VALUE);
      }
      for (var reply : replies) {
        await(reply);
      }
      assertThat(term(nodes)).isEqualTo(term);
    }
  }
}
