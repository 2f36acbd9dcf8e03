package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.admin.health.HealthReport;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class BusyApplicationTest {
  private static final int THREADS_PER_DISPATCHER = 2;

  private final CountDownLatch testEnded = new CountDownLatch(1);
  private ActorTestKit kit;

  @BeforeEach
  void start() {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    """
                    include classpath("pekko-raft-peers")
                    pekko.actor {
                      default-dispatcher {
                        executor = thread-pool-executor
                        thread-pool-executor.fixed-pool-size = %1$d
                      }
                      default-blocking-io-dispatcher.thread-pool-executor.fixed-pool-size = %1$d
                    }
                    pekko.persistence.dispatchers.default-replay-dispatcher {
                      executor = thread-pool-executor
                      thread-pool-executor.fixed-pool-size = %1$d
                    }
                    """
                        .formatted(THREADS_PER_DISPATCHER))
                .withFallback(ConfigFactory.load("long-timeouts.conf")));
  }

  @AfterEach
  void stop() {
    testEnded.countDown();
    kit.shutdownTestKit();
  }

  /** Blocks all threads of a dispatcher until the test ends. */
  private void block(DispatcherSelector dispatcher) {
    for (var i = 0; i < THREADS_PER_DISPATCHER; i++) {
      kit.system()
          .dispatchers()
          .lookup(dispatcher)
          .execute(() -> {
            try {
              testEnded.await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
          });
    }
  }

  @Test
  @DisplayName(
      "commands, reads, administration, events and new groups work while the application blocks"
          + " the default dispatchers")
  void groupsWork() throws Exception {
    var peers = PeerId.setOf("p1", "p2", "p3");
    var group = RaftGroup.spawn(kit.system(), "busy", peers, SumMachine::new);
    assertThat(await(group.propose(new Add(1)))).isEqualTo(1);
    var events = new LinkedBlockingQueue<RaftEvent>();
    var listener =
        kit.system()
            .systemActorOf(
                Behaviors.<RaftEvent>receiveMessage(event -> {
                  events.add(event);
                  return Behaviors.same();
                }),
                "listener",
                RaftDispatchers.PEERS);

    block(DispatcherSelector.defaultDispatcher());
    block(DispatcherSelector.blocking());
    block(DispatcherSelector.fromConfig("pekko.persistence.dispatchers.default-replay-dispatcher"));

    kit.system().eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, listener));
    assertThat(await(group.propose(new Add(2)))).isEqualTo(3);
    assertThat(await(group.read(new Get()))).isEqualTo(3);
    var leader = await(group.admin().leader()).orElseThrow().id();
    await(group.admin().takeSnapshot(leader, Duration.ofSeconds(30)));
    await(group.admin().stopPeer(leader));
    assertThat(await(group.propose(new Add(3)))).isEqualTo(6);
    await(group.admin().startPeer(leader));
    for (var peer : List.copyOf(peers)) {
      await(group.admin().restartPeer(peer));
    }
    assertThat(await(group.propose(new Add(4)))).isEqualTo(10);
    assertThat(await(Health.get(kit.system()).alive())).matches(HealthReport::isHealthy);
    assertThat(await(RaftClient.start(group).propose(new Add(5)))).isEqualTo(15);

    assertThat(events.poll(30, TimeUnit.SECONDS)).as("event within 30 s").isNotNull();

    var laterGroup = RaftGroup.spawn(kit.system(), "later", peers, SumMachine::new);
    assertThat(await(laterGroup.propose(new Add(7)))).isEqualTo(7);
  }
}
