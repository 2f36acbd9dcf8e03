package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.UserPages;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.Locks;
import io.pekkoraft.lock.RaftLease;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.coordination.lease.javadsl.LeaseProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Contains and runs the code examples of docs/raft/locks.md. */
@FullTier
class LockExamplesTest {
  private static final class Invoices {
    private volatile boolean shouldStop;

    CompletionStage<Long> send(long token) {
      return CompletableFuture.completedFuture(shouldStop ? 0 : token);
    }

    void requestStop() {
      shouldStop = true;
    }
  }

  private static CompletionStage<Long> send(Locks locks, Invoices invoices) {
    return locks.withLock("invoices", lock -> invoices.send(lock.token()));
  }

  private static CompletionStage<Long> sendUntilLost(Locks locks, Invoices invoices) {
    return locks.withLock(
        "invoices",
        Duration.ofSeconds(30),
        lock -> {
          lock.lost().thenAccept(reason -> invoices.requestStop());
          return invoices.send(lock.token());
        });
  }

  @Test
  @DisplayName("jobs run one after the other with rising tokens, and the settings select the lease")
  void examples() throws Exception {
    var settings = UserPages.codeBlocks(Path.of("docs/raft/locks.md"), "hocon").get(0);
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString(settings)
                .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));
    try {
      var system = kit.system();
      var group = RaftGroup.spawn(system, "locks", PeerId.setOf("p1"), Locks::stateMachine);
      var locks = Locks.start(system, group);
      var impatient = locks.withTimeToLive(Duration.ofSeconds(5));
      RaftLease.init(system, locks);

      var first = await(send(locks, new Invoices()));

      assertThat(await(sendUntilLost(impatient, new Invoices()))).isGreaterThan(first);
      var section = kit.system().settings().config().getString("pekko.cluster.sharding.use-lease");
      var lease = LeaseProvider.get(Adapter.toClassic(system)).getLease("job", section, "me");
      assertThat(await(lease.acquire())).isTrue();
    } finally {
      kit.shutdownTestKit();
    }
  }
}
