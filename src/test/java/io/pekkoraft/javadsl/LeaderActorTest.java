package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.SumMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.protocol.RaftMessage;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.Serialization;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the leader's actor, which is an application actor that runs on a node while the node's peer
 * is the leader. These tests use a real peer. The simulation tests cover elections and partitions.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class LeaderActorTest {
  private static final PeerId P1 = PeerId.of("p1");

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft { client.timeout = 40s, temporary-data-dir = on }")
              .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));

  private TestProbe<String> jobs;

  @BeforeEach
  void newProbe() {
    jobs = kit.createTestProbe();
  }

  private RaftGroup spawn(String name) {
    return RaftGroup.spawn(kit.system(), name, PeerId.setOf("p1"), SumMachine::new);
  }

  private Behavior<Void> job(Term term) {
    return job(term, () -> {});
  }

  private Behavior<Void> job(Term term, Runnable whileStopping) {
    var probe = jobs.ref();
    probe.tell("start " + term);
    return Behaviors.receive(Void.class)
        .onSignal(
            PostStop.class,
            stopped -> {
              whileStopping.run();
              probe.tell("stop " + term);
              return Behaviors.same();
            })
        .build();
  }

  private void tellPeer(String group, RaftMessage message) {
    PeerRegistry.get(kit.system()).find(group, P1).orElseThrow().tell(message);
  }

  @Test
  @DisplayName(
      "when the leader's journal fails, its actor stops, and an event says that it no longer leads")
  void journalFails() {
    var roles = kit.<RoleChanged>createTestProbe();
    var group = spawn("journal");
    group.spawnWhileLeader("job", this::job);
    jobs.expectMessage("start 1");
    subscribe(roles);

    tellPeer("journal", new SelfMessage.PersistenceFailed(new IOException("on purpose")));

    jobs.expectMessage("stop 1");
    var stopped = new RoleChanged("journal", P1, Role.FOLLOWER, Term.of(1), Optional.empty());
    assertThat(nextRole(roles, "journal")).isEqualTo(stopped);
    jobs.expectMessage("start 2");
  }

  private void subscribe(TestProbe<RoleChanged> roles) {
    var events = kit.system().classicSystem().eventStream();
    events.subscribe(Adapter.toClassic(roles.ref()), RoleChanged.class);
  }

  private static RoleChanged nextRole(TestProbe<RoleChanged> roles, String group) {
    var event = roles.receiveMessage();
    return event.group().equals(group) ? event : nextRole(roles, group);
  }

  @ParameterizedTest(name = "crashes: {0}")
  @ValueSource(booleans = {true, false})
  @DisplayName(
      "the actor stops with its peer, even while a snapshot keeps the peer from terminating")
  void peerEndsDuringSnapshot(boolean crashes) throws Exception {
    var name = "snapshot-" + crashes;
    var machine = new SlowSnapshots();
    var group = RaftGroup.spawn(kit.system(), name, PeerId.setOf("p1"), () -> machine);
    group.spawnWhileLeader("job", this::job);
    jobs.expectMessage("start 1");
    try {
      machine.isSlow = true;
      group.admin().takeSnapshot(P1, Duration.ofMinutes(1));
      await(machine.began);

      if (crashes) {
        tellPeer(name, secondRecovery());
      } else {
        group.admin().stopPeer(P1);
      }

      jobs.expectMessage("stop 1");
    } finally {
      machine.mayEnd.complete(null);
    }
    await(group.stop()); // A restarted peer would start its job during the next test.
  }

  /** A message at which a running peer throws an exception. */
  private static RaftMessage secondRecovery() {
    return new SelfMessage.Recovered(
        Term.ZERO,
        Optional.empty(),
        0,
        Optional.empty(),
        LogPosition.ORIGIN,
        new EntryList(),
        Optional.empty(),
        true,
        0);
  }

  @Test
  @DisplayName("a registration works before and after the election, whoever spawns the peer")
  void peerComesAndGoes() throws Exception {
    var handle = RaftGroup.of(kit.system(), "moving", PeerId.setOf("p1"));
    var early = handle.spawnWhileLeader("job", this::job);
    var first = spawn("moving");
    jobs.expectMessage("start 1");
    await(first.stop());
    jobs.expectMessage("stop 1");
    spawn("moving");
    jobs.expectMessage("start 2");

    assertThatIllegalStateException().isThrownBy(() -> handle.spawnWhileLeader("job", this::job));
    await(early.stop());
    jobs.expectMessage("stop 2");
    handle.spawnWhileLeader("job", this::job);
    jobs.expectMessage("start 2");
    await(handle.stop());
    jobs.expectMessage("stop 2");
  }

  @Test
  @DisplayName("an actor that fails is restarted in the same term, off the peers' dispatcher")
  void actorFails() throws Exception {
    var attempts = new AtomicInteger();
    var thread = new CompletableFuture<String>();
    spawn("failing")
        .spawnWhileLeader(
            "job",
            term -> {
              thread.complete(Thread.currentThread().getName());
              if (attempts.incrementAndGet() < 3) {
                throw new IllegalStateException("on purpose");
              }
              return job(term);
            });

    jobs.expectMessage("start 1");
    assertThat(await(thread)).contains("default-dispatcher");
  }

  @Test
  @DisplayName("the actor of a new term starts only when that of the old term has terminated")
  void noOverlap() throws Exception {
    var mayStop = new CompletableFuture<Void>();
    var group = spawn("overlap");
    group.spawnWhileLeader("job", term -> job(term, mayStop::join));
    jobs.expectMessage("start 1");
    var witness = new AtomicInteger();
    try {
      await(group.admin().restartPeer(P1));
      group.spawnWhileLeader(
          "witness",
          term -> {
            witness.set((int) term.value());
            return Behaviors.empty();
          });
      awaitUntil(() -> witness.get() == 2);
    } finally {
      mayStop.complete(null);
    }

    jobs.expectMessage("stop 1");
    jobs.expectMessage("start 2");
  }

  /** A machine whose snapshots can be made to wait. */
  private static final class SlowSnapshots extends StateMachine<Long> {
    private final CompletableFuture<Void> began = new CompletableFuture<>();
    private final CompletableFuture<Void> mayEnd = new CompletableFuture<>();
    private volatile boolean isSlow;

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (context, state, command) -> Effect().reply(state);
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (state, query) -> state;
    }

    @Override
    public SnapshotFormat<Long> snapshotFormat(Serialization serialization) {
      return new SnapshotFormat<>() {
        @Override
        public void write(Long state, OutputStream out) {
          if (isSlow) {
            began.complete(null);
            mayEnd.join();
          }
        }

        @Override
        public Long read(InputStream in) {
          return 0L;
        }
      };
    }
  }
}
