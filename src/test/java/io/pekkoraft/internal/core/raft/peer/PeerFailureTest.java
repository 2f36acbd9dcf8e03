package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.StateMachine;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.TestSettings;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.MessageBatcher;
import io.pekkoraft.internal.core.raft.protocol.RequestBatch;
import io.pekkoraft.javadsl.Raft;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.RaftMessage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.testkit.JournalOperation;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.ProcessingPolicy;
import org.apache.pekko.persistence.testkit.ProcessingResult;
import org.apache.pekko.persistence.testkit.ProcessingSuccess;
import org.apache.pekko.persistence.testkit.StorageFailure;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PeerFailureTest {
  private static final PeerId P1 = PeerId.of("p1");

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  """
                  pekko-raft.wal.journal-plugin-id = "pekko.persistence.testkit.journal"
                  pekko.persistence.testkit.journal {
                    replay-filter.mode = fail
                    circuit-breaker.max-failures = 2147483647
                  }
                  """)
              .withFallback(PersistenceTestKitPlugin.getInstance().config())
              .withFallback(ConfigFactory.load()));

  private final PersistenceTestKit journal = PersistenceTestKit.create(kit.system());

  /** Spawns the only peer of a group, and waits until it leads. */
  private ActorRef<ClientMessage> spawnLeader(
      String group, Supplier<? extends StateMachine<?>> machine) {
    var peer = kit.spawn(Raft.create(group, P1, PeerId.setOf("p1"), machine));
    var status = kit.<RaftStatus>createTestProbe();
    status.awaitAssert(() -> {
      peer.tell(new GetStatus(status.getRef()));
      assertThat(status.receiveMessage().lastApplied().value()).isPositive();
      return true;
    });
    return peer;
  }

  @Test
  @DisplayName("a failed write stops the peer and is logged; waiting clients get an error")
  void failedWrite() {
    var peer = spawnLeader("failing", SumMachine::new);
    var reply = kit.<StatusReply<Long>>createTestProbe();
    LoggingTestKit.error("stops, because its persistence failed")
        .expect(
            kit.system(),
            () -> {
              journal.failNextPersisted("raft|failing/p1");
              peer.tell(new Propose<>(new Add(5), reply.getRef()));
              assertThat(reply.receiveMessage().getError())
                  .isInstanceOf(RaftException.OutcomeUnknown.class);
              reply.expectTerminated(peer);
              return null;
            });
  }

  @Test
  @DisplayName("a request to a stopped peer gets an error, so that the client can ask another peer")
  void requestAfterStop() {
    var peer = spawnLeader("stopped", SumMachine::new);
    var reply = kit.<StatusReply<Long>>createTestProbe();
    kit.stop(peer);
    peer.tell(new Propose<>(new Add(5), reply.getRef()));
    assertThat(reply.receiveMessage().getError()).isInstanceOf(RaftException.NotLeader.class);
  }

  @Test
  @DisplayName("each request of a batch to a stopped peer gets an error")
  void batchAfterStop() {
    var peer = spawnLeader("stopped-with-reads", SumMachine::new);
    kit.stop(peer);

    requireRequestBatchRefused(peer);
  }

  @Test
  @DisplayName("each request of a batch to a peer that has no group yet gets an error")
  void batchWhileJoining() {
    var founders = PeerId.setOf("p1", "p2", "p3");

    requireRequestBatchRefused(kit.spawn(Raft.create("joining", P1, founders, SumMachine::new)));
  }

  private void requireRequestBatchRefused(ActorRef<ClientMessage> peer) {
    var replies = kit.<StatusReply<Long>>createTestProbe();
    var batches = new ArrayList<RequestBatch>();
    var batcher = new MessageBatcher<Request<?>>(batch -> batches.add(new RequestBatch(batch)));
    batcher.tell(new Read<>(new SumMachine.Get(), replies.getRef()));
    batcher.tell(new Propose<>(new Add(1), replies.getRef()));

    batches.forEach(peer.<RaftMessage>unsafeUpcast()::tell);

    assertThat(replies.receiveSeveralMessages(2))
        .extracting(StatusReply::getError)
        .hasOnlyElementsOfType(RaftException.NotLeader.class);
  }

  @Test
  @DisplayName("a peer that can't read its journal stops and logs the reason")
  void failedRecovery() {
    journal.failNextRead("raft|unreadable/p1");
    var probe = kit.<StatusReply<Long>>createTestProbe();
    LoggingTestKit.error("stops, because its persistence failed")
        .expect(
            kit.system(),
            () -> {
              var peer =
                  kit.spawn(Raft.create("unreadable", P1, PeerId.setOf("p1"), SumMachine::new));
              probe.expectTerminated(peer);
              return null;
            });
  }

  /** More than the 10 failures after which Pekko's circuit breaker opens for 30 s by default. */
  private static final int FAILURES = 12;

  /** Fails the first {@link #FAILURES} operations. */
  private static final class FailingJournalPolicy implements ProcessingPolicy<JournalOperation> {
    private final AtomicInteger remainingFailures = new AtomicInteger(FAILURES);

    @Override
    public ProcessingResult tryProcess(String persistenceId, JournalOperation operation) {
      return remainingFailures.getAndDecrement() > 0
          ? new StorageFailure(new IOException("simulated outage"))
          : ProcessingSuccess.getInstance();
    }
  }

  @Test
  @DisplayName(
      "a group resumes soon after an outage of its journal, although many operations have failed")
  void journalOutage() throws Exception {
    var settings =
        TestSettings.of(
            kit.system(), "client.timeout = 20s, group.restart-backoff { min = 1ms, max = 20ms }");
    var group =
        RaftGroup.spawn(kit.system(), "outage", PeerId.setOf("p1"), SumMachine::new, settings);
    assertThat(await(group.propose(new Add(2)))).isEqualTo(2);
    journal.withPolicy(new FailingJournalPolicy());
    try {
      assertThatThrownBy(() -> await(group.propose(new Add(3))))
          .hasCauseInstanceOf(RaftException.OutcomeUnknown.class);
      assertThat(await(group.propose(new Add(4)))).isEqualTo(6);
    } finally {
      journal.resetPolicy();
    }
    group.stop();
  }

  @Test
  @DisplayName("a journal with Pekko's circuit breaker causes a warning that names the setting")
  void circuitBreaker() {
    var kitWithCircuitBreaker =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    """
                    pekko-raft.wal.journal-plugin-id = pekko.persistence.journal.inmem
                    pekko.persistence.journal.inmem.replay-filter.mode = fail
                    """)
                .withFallback(ConfigFactory.load()));
    try {
      LoggingTestKit.warn(
              "Set pekko.persistence.journal.inmem.circuit-breaker.max-failures = 2147483647.")
          .withOccurrences(1)
          .expect(
              kitWithCircuitBreaker.system(),
              () -> {
                RaftGroup.spawn(
                    kitWithCircuitBreaker.system(), "g", PeerId.setOf("p1"), SumMachine::new);
                return RaftGroup.spawn(
                    kitWithCircuitBreaker.system(), "h", PeerId.setOf("p1"), SumMachine::new);
              });
    } finally {
      kitWithCircuitBreaker.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("a peer that already runs in the actor system does not start a second time")
  void samePeerTwice() {
    spawnLeader("twice", SumMachine::new);
    var probe = kit.<StatusReply<Long>>createTestProbe();
    LoggingTestKit.error("already running")
        .expect(
            kit.system(),
            () -> {
              var second = kit.spawn(Raft.create("twice", P1, PeerId.setOf("p1"), SumMachine::new));
              probe.expectTerminated(second);
              return null;
            });
  }

  @Test
  @DisplayName("a peer that can't be started logs the same reason at each attempt")
  void failsToStartTwice() {
    var broken =
        ActorTestKit.create(
            ConfigFactory.parseString("pekko-raft.snapshot-dispatcher = null")
                .withFallback(ConfigFactory.load("in-memory.conf")));
    try {
      var probe = broken.<StatusReply<Long>>createTestProbe();
      LoggingTestKit.error("Dispatcher [pekko-raft.snapshot-dispatcher] not configured")
          .withOccurrences(2)
          .expect(
              broken.system(),
              () -> {
                for (var i = 0; i < 2; i++) {
                  probe.expectTerminated(
                      broken.spawn(
                          Raft.create("unstartable", P1, PeerId.setOf("p1"), SumMachine::new)));
                }
                return null;
              });
    } finally {
      broken.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("a replay filter that may drop events is rejected, and the error names the setting")
  void replayFilter() {
    var kitWithDefaultFilter =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    "pekko-raft.wal.journal-plugin-id = pekko.persistence.journal.inmem")
                .withFallback(ConfigFactory.load()));
    try {
      assertThatThrownBy(() ->
              RaftGroup.spawn(
                  kitWithDefaultFilter.system(), "g", PeerId.setOf("p1"), SumMachine::new))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("replay-filter.mode")
          .hasMessageContaining("fail");
    } finally {
      kitWithDefaultFilter.shutdownTestKit();
    }
  }
}
