package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts peers with a handler that was changed without a new version. */
class SnapshotAtStopTest {
  private static final Set<PeerId> PEERS = PeerId.setOf("p1", "p2", "p3");

  @TempDir Path directory;

  private final AtomicInteger charges = new AtomicInteger();

  record Charge() implements Command<Long>, CborSerializable {}

  record Total() implements Query<Long>, CborSerializable {}

  final class Fees extends StateMachine<Long> {
    private final long fee;

    Fees(long fee) {
      this.fee = fee;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (_, total, _) -> {
        charges.incrementAndGet();
        return Effect().persist(total + fee).thenReply(total + fee);
      };
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (total, _) -> total;
    }
  }

  private ActorTestKit start() {
    // A slow machine must not run out of time for the snapshots.
    var config =
        Map.of(
            "pekko-raft.data-dir", directory.toString(),
            "pekko-raft.client.timeout", "30s",
            "pekko.actor.testkit.typed.system-shutdown-default", "60s",
            "pekko.coordinated-shutdown.phases.before-actor-system-terminate.timeout", "30s");
    return ActorTestKit.create(ConfigFactory.parseMap(config).withFallback(ConfigFactory.load()));
  }

  private RaftGroup spawn(ActorTestKit kit, long fee) {
    return RaftGroup.spawn(kit.system(), "fees", PEERS, () -> new Fees(fee));
  }

  @Test
  @DisplayName("after an orderly stop of a group or its actor system, no peer replays a command")
  void replaysNothing() throws Exception {
    var first = start();
    try {
      var group = spawn(first, 5);
      assertThat(await(group.propose(new Charge()))).isEqualTo(5);
      await(group.stop());

      group = spawn(first, 7);
      assertThat(await(group.propose(new Charge()))).isEqualTo(12);
    } finally {
      first.shutdownTestKit();
    }

    charges.set(0);
    var second = start();
    try {
      var group = spawn(second, 100);
      assertThat(await(group.read(new Total()))).isEqualTo(12);
      assertThat(charges).hasValue(0);
    } finally {
      second.shutdownTestKit();
    }
  }
}
