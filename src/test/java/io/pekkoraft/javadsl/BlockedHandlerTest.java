package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.CountingMetrics;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.protocol.ClientMessage.Read;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Real peers that all share one thread, with handlers that block until the test releases them. */
@FullTier
class BlockedHandlerTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final Set<PeerId> THREE = PeerId.setOf("p1", "p2", "p3");
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  """
                  pekko-raft.dispatcher {
                    executor = thread-pool-executor
                    thread-pool-executor.fixed-pool-size = 1
                  }
                  pekko-raft.client.timeout = 60s
                  pekko-raft.monitoring.metrics = "io.pekkoraft.CountingMetrics"
                  include classpath("pekko-raft-test")
                  """)
              .withFallback(ConfigFactory.load("long-timeouts.conf")));

  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final CompletableFuture<Void> othersBlock = new CompletableFuture<>();
  private final AtomicInteger blockedCalls = new AtomicInteger();
  private final AtomicInteger emptyStates = new AtomicInteger();
  private final Set<String> threads = ConcurrentHashMap.newKeySet();

  record Block(boolean ignoresInterrupt) implements Command<Long>, CborSerializable {}

  record Scan() implements Query<Long>, CborSerializable {}

  private void block(boolean ignoresInterrupt) {
    blockedCalls.incrementAndGet();
    try {
      var _ = ignoresInterrupt ? released.join() : released.get();
    } catch (InterruptedException | ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  private class Blocking extends StateMachine<Long> {
    @Override
    public Long emptyState() {
      emptyStates.incrementAndGet();
      threads.add(Thread.currentThread().getName());
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      threads.add(Thread.currentThread().getName());
      return (_, sum, command) -> {
        if (command instanceof Block block) {
          block(block.ignoresInterrupt());
        }
        return Effect().persist(sum + 1).thenReply(sum + 1);
      };
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (sum, query) -> {
        if (query instanceof Scan) {
          block(false);
        }
        return sum;
      };
    }

    @Override
    public boolean allowsConcurrentQueries() {
      return true;
    }
  }

  /** Has an immutable state, but its handlers share a buffer that is not thread-safe. */
  private class SharedBuffer extends StateMachine<Long> {
    private final StringBuilder buffer = new StringBuilder();

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (_, sum, command) -> {
        buffer.setLength(0);
        buffer.append(sum + 1);
        if (command instanceof Block) {
          block(false);
        }
        var next = Long.parseLong(buffer.toString());
        return Effect().persist(next).thenReply(next);
      };
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (sum, _) -> {
        buffer.setLength(0);
        return Long.parseLong(buffer.append(sum).toString());
      };
    }
  }

  /** Changes its state in place, so that a query beside a command would see half of that. */
  private class Mutable extends StateMachine<AtomicLong> {
    @Override
    public AtomicLong emptyState() {
      return new AtomicLong();
    }

    @Override
    public CommandHandler<AtomicLong> commandHandler() {
      return (_, sum, command) -> {
        sum.incrementAndGet();
        if (command instanceof Block) {
          block(false);
        }
        return Effect().persist(sum).thenReply(sum.incrementAndGet());
      };
    }

    @Override
    public QueryHandler<AtomicLong> queryHandler() {
      return (sum, _) -> sum.get();
    }

    @Override
    public boolean allowsConcurrentQueries() {
      return true;
    }

    @Override
    public SnapshotFormat<AtomicLong> snapshotFormat(Serialization serialization) {
      return new SnapshotFormat<>() {
        @Override
        public void write(AtomicLong sum, OutputStream out) throws IOException {
          new DataOutputStream(out).writeLong(sum.get());
        }

        @Override
        public AtomicLong read(InputStream in) throws IOException {
          return new AtomicLong(new DataInputStream(in).readLong());
        }

        @Override
        public AtomicLong freeze(AtomicLong sum) {
          threads.add(Thread.currentThread().getName());
          return new AtomicLong(sum.get());
        }
      };
    }
  }

  record Unbound() implements Command<Long> {}

  /**
   * {@link Block} blocks on two peers. It then starts a timer without a serializer on the peer that
   * has answered a {@link Scan}.
   */
  private class FailsOnOnePeer extends StateMachine<Long> {
    private boolean hasScanned;

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (_, sum, command) -> {
        if (command instanceof Block) {
          if (hasScanned) {
            othersBlock.join();
            return Effect()
                .persist(sum + 1)
                .thenStartTimer("faulty", Duration.ofHours(1), new Unbound())
                .thenReply(sum + 1);
          }
          block(false);
        }
        return Effect().persist(sum + 1).thenReply(sum + 1);
      };
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (sum, query) -> {
        hasScanned |= query instanceof Scan;
        return sum;
      };
    }
  }

  @AfterEach
  void release() {
    othersBlock.complete(null);
    released.complete(null);
  }

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  private static List<String> problems(RaftGroup group, Problem.Kind kind) throws Exception {
    return await(group.admin().explain()).values().stream()
        .flatMap(explanation -> explanation.problems().stream())
        .filter(problem -> problem.kind() == kind)
        .map(Problem::text)
        .toList();
  }

  @Test
  @DisplayName("blocked groups delay no other group, and the status and the metrics name the class")
  void blockedCommands() throws Exception {
    var groups =
        IntStream.range(0, 8)
            .mapToObj(i -> RaftGroup.spawn(KIT.system(), "blocked-" + i, THREE, Blocking::new))
            .toList();
    var writes = groups.stream().map(group -> group.propose(new Block(false))).toList();
    awaitUntil(() -> blockedCalls.get() == 3 * groups.size());

    var other = RaftGroup.spawn(KIT.system(), "other", THREE, SumMachine::new);
    assertThat(await(other.propose(new Add(5)))).isEqualTo(5);
    assertThat(await(other.read(new Get()))).isEqualTo(5);
    var first = groups.getFirst();
    assertThat(awaitValue(() -> problems(first, Problem.Kind.SLOW_HANDLER), it -> it.size() == 3))
        .allMatch(text -> text.contains("has been running the command " + Block.class.getName()));
    assertThat(problems(first, Problem.Kind.APPLY_BACKLOG)).hasSize(3);
    assertThat(CountingMetrics.countersOf("blocked-0").slowHandlers)
        .containsExactly("command Block");
    assertThat(threads).noneMatch(name -> name.contains("pekko-raft.dispatcher"));

    released.complete(null);
    for (var i = 0; i < groups.size(); i++) {
      assertThat(await(writes.get(i))).isEqualTo(1);
      await(groups.get(i).stop());
    }
    await(other.stop());
  }

  @Test
  @DisplayName("a slow query runs once, although its client resends it, and writes continue")
  void slowQuery() throws Exception {
    var group = RaftGroup.spawn(KIT.system(), "scanned", THREE, Blocking::new);
    await(group.propose(new Add(1)));
    var settings =
        RaftSettings.create(KIT.system(), ConfigFactory.parseString("client.timeout = 4s"));
    var impatient = RaftGroup.of(KIT.system(), "scanned", THREE, settings);
    var client = RaftClient.start(impatient);
    var scan = client.read(new Scan());
    awaitUntil(() -> blockedCalls.get() == 1);

    assertThat(await(group.propose(new Add(1)))).isEqualTo(2);
    var cause = "has been running the query " + Scan.class.getName();
    assertThat(awaitValue(() -> problems(group, Problem.Kind.SLOW_HANDLER), it -> !it.isEmpty()))
        .singleElement()
        .asString()
        .contains(cause);
    assertThatThrownBy(() -> await(impatient.read(new Get()))).hasMessageContaining(cause);
    assertThatThrownBy(() -> await(scan)).hasMessageContaining(cause);

    await(client.close());
    await(group.propose(new Add(1))); // The leader has then handled the last resent query.
    released.complete(null);
    var patient = RaftClient.start(group); // It retries until the query has returned.
    assertThat(await(patient.read(new Get()))).isEqualTo(3);
    assertThat(blockedCalls).hasValue(1);
    await(patient.close());
    await(group.stop());
  }

  @Test
  @DisplayName("a query of a state that commands change in place waits for the running command")
  void mutableState() throws Exception {
    var group = RaftGroup.spawn(KIT.system(), "mutable", Set.of(P1), Mutable::new);
    await(group.propose(new Add(1)));
    var index = await(group.readWithIndex(new Get())).index();
    var write = group.propose(new Block(false));
    awaitUntil(() -> blockedCalls.get() == 1);

    var read = group.read(new Get(), ReadConsistency.atLeast(index));
    awaitUntil(() -> !problems(group, Problem.Kind.SLOW_HANDLER).isEmpty());
    released.complete(null);

    assertThat(await(read)).isEqualTo(4);
    assertThat(await(write)).isEqualTo(4);
    assertThat(threads).noneMatch(name -> name.contains("pekko-raft.dispatcher"));
    await(group.stop());
  }

  @Test
  @DisplayName("by default a query waits for the running command, with which it may share objects")
  void sharedHelper() throws Exception {
    var group = RaftGroup.spawn(KIT.system(), "shared", Set.of(P1), SharedBuffer::new);
    await(group.propose(new Add(1)));
    var index = await(group.readWithIndex(new Get())).index();
    var write = group.propose(new Block(false));
    awaitUntil(() -> blockedCalls.get() == 1);

    var read = group.read(new Get(), ReadConsistency.atLeast(index));
    awaitUntil(() -> !problems(group, Problem.Kind.SLOW_HANDLER).isEmpty());
    released.complete(null);

    assertThat(await(write)).isEqualTo(2);
    assertThat(await(read)).isEqualTo(2);
    await(group.stop());
  }

  @Test
  @DisplayName("a follower discards a command that the group skips while its handler is running")
  void skipDuringBatch() throws Exception {
    var group = RaftGroup.spawn(KIT.system(), "skipping", THREE, FailsOnOnePeer::new);
    var admin = group.admin();
    await(group.propose(new Add(1)));
    await(group.read(new Scan()));
    var leader = await(admin.leader()).orElseThrow().id();
    var follower = THREE.stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
    var write = group.propose(new Block(false));
    awaitUntil(() -> blockedCalls.get() == 2);

    othersBlock.complete(null);
    assertThatThrownBy(() -> await(write)).hasMessageContaining("had no effect");
    var skip = await(admin.status(leader)).orElseThrow().lastIndex();
    for (var peer : THREE) {
      awaitUntil(() -> await(admin.status(peer)).orElseThrow().commitIndex().isAtLeast(skip));
    }
    released.complete(null);

    // The follower restarts, which can drop a request for its status.
    awaitUntil(() ->
        await(admin.groupPeers().status(follower, Duration.ofSeconds(1)))
            .filter(it -> it.lastApplied().isAtLeast(skip))
            .isPresent());
    var sum =
        admin
            .groupPeers()
            .<Long>ask(
                follower,
                replyTo -> new Read<>(new Get(), ReadConsistency.atLeast(skip), replyTo),
                Duration.ofMinutes(1));
    assertThat(await(sum)).isEqualTo(1);
    await(group.stop());
  }

  @Test
  @DisplayName("a restart interrupts a blocked handler, and the command is applied again")
  void interrupted() throws Exception {
    var group = RaftGroup.spawn(KIT.system(), "interrupted", Set.of(P1), Blocking::new);
    group.propose(new Block(false));
    awaitUntil(() -> blockedCalls.get() == 1);

    await(group.admin().stopPeer(P1));
    var started = group.admin().startPeer(P1);

    awaitUntil(() -> blockedCalls.get() == 2);
    released.complete(null);
    await(started);
    assertThat(await(group.read(new Get()))).isEqualTo(1);
    await(group.stop());
  }

  @Test
  @DisplayName("a peer stops although its handler ignores the interrupt, and its next start waits")
  void notInterruptible() throws Exception {
    var group = RaftGroup.spawn(KIT.system(), "stubborn", Set.of(P1), Blocking::new);
    group.propose(new Block(true));
    awaitUntil(() -> blockedCalls.get() == 1);
    var emptyStatesBefore = emptyStates.get();

    await(group.admin().stopPeer(P1));
    var started = group.admin().startPeer(P1);

    assertThat(awaitValue(() -> problems(group, Problem.Kind.RECOVERING), it -> !it.isEmpty()))
        .singleElement()
        .asString()
        .contains("waiting for a handler from before its restart");
    assertThat(emptyStates).hasValue(emptyStatesBefore);
    released.complete(null);
    await(started);
    assertThat(await(group.read(new Get()))).isEqualTo(1);
    await(group.stop());
  }
}
