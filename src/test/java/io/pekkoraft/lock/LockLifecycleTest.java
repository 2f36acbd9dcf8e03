package io.pekkoraft.lock;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.lock.LockException.Reason;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what happens to the holders and waiters of a lock when their client's node shuts down, and
 * when the Raft group that manages the locks is deleted and created again. The tests use real actor
 * systems and a group of one peer.
 */
@FullTier
class LockLifecycleTest {
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.client.timeout = 40s")
              .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));

  @TempDir private Path directory;

  @AfterEach
  void shutdown() {
    kit.shutdownTestKit();
  }

  private RaftGroup spawn() {
    return spawn(Locks::stateMachine);
  }

  private RaftGroup spawn(Supplier<StateMachine<?>> machine) {
    var settings = ConfigFactory.parseMap(Map.of("snapshots.dir", directory.toString()));
    return RaftGroup.spawn(
        kit.system(),
        "locks",
        PeerId.setOf("p1"),
        machine,
        RaftSettings.create(kit.system(), settings));
  }

  private static Reason reasonOf(CompletionStage<?> failing) throws Exception {
    return ((LockException) await(failing.handle((lock, failure) -> failure))).reason();
  }

  @Test
  @DisplayName("a shutdown empties the queues first, and tells holders after singletons stopped")
  void coordinatedShutdown() throws Exception {
    var group = spawn();
    var stays = Locks.start(kit.system(), group).withTimeToLive(TimeToLive.MAX);
    var node =
        ActorSystem.create(
            Behaviors.empty(),
            "leaving",
            ConfigFactory.parseString(
                    "pekko.coordinated-shutdown.phases.cluster-exiting.timeout=5m")
                .withFallback(kit.system().settings().config()));
    var leaves = Locks.start(node, group).withTimeToLive(TimeToLive.MAX);
    await(stays.acquire("queue"));
    var waiting = leaves.acquire("queue");
    var held = await(leaves.acquire("held"));
    awaitUntil(() -> await(stays.contenders("queue")).size() == 2);
    var singletonsStopping = new CompletableFuture<Done>();
    var singletonsStopped = new CompletableFuture<Done>();
    CoordinatedShutdown.get(node)
        .addTask(
            CoordinatedShutdown.PhaseClusterExiting(),
            "singletons",
            () -> {
              singletonsStopping.complete(Done.done());
              return singletonsStopped;
            });

    CoordinatedShutdown.get(node).runAll(CoordinatedShutdown.unknownReason());
    await(singletonsStopping);

    assertThat(reasonOf(waiting)).isEqualTo(Reason.CLOSED);
    assertThat(reasonOf(leaves.acquire("queue"))).isEqualTo(Reason.CLOSED);
    var job = leaves.withLock("free", lock -> CompletableFuture.completedFuture("done"));
    assertThat(await(job)).isEqualTo("done");
    assertThat(await(stays.contenders("queue"))).hasSize(1);
    assertThat(held.isHeld()).isTrue();

    singletonsStopped.complete(Done.done());

    assertThat(await(held.lost()).reason()).isEqualTo(Reason.CLOSED);
    ActorTestKit.shutdown(node);
    assertThat(await(stays.contenders("held"))).as("the lock that was not released").hasSize(1);
  }

  @Test
  @DisplayName("a group that is deleted and spawned again grants higher tokens")
  void recreatedGroup() throws Exception {
    var group = spawn();
    var locks = Locks.start(kit.system(), group).withTimeToLive(TimeToLive.MIN);
    var former = await(locks.acquire("printer"));

    await(group.delete());
    var next = await(Locks.start(kit.system(), spawn()).acquire("printer"));

    assertThat(next.token()).isGreaterThan(former.token());
    await(former.lost());
  }

  @Test
  @DisplayName("a group that is founded again on empty disks grants higher tokens")
  void wipedGroup() throws Exception {
    var group = spawn();
    var locks = Locks.start(kit.system(), group).withTimeToLive(TimeToLive.MIN);
    var former = await(locks.acquire("printer"));

    await(group.delete());
    Files.delete(directory.resolve("locks@deleted"));
    var next = await(Locks.start(kit.system(), spawn()).acquire("printer"));

    assertThat(next.token()).isGreaterThan(former.token());
    await(former.lost());
  }

  @Test
  @DisplayName("a waiter fails and leaves the queue if a new group begins at a lower index")
  void newGroupWithLowerIndexes() throws Exception {
    var group = spawn();
    var holders = Locks.start(kit.system(), group).withTimeToLive(TimeToLive.MAX);
    await(holders.acquire("printer"));
    var waiters = Locks.start(kit.system(), group).withTimeToLive(TimeToLive.MIN);
    var waiting = waiters.acquire("printer");
    awaitUntil(() -> await(holders.contenders("printer")).size() == 2);
    await(waiters.tryAcquire("printer")); // This reply follows the reply to the waiter.

    await(group.delete());
    Files.delete(directory.resolve("locks@deleted"));
    var next = Locks.start(kit.system(), spawn(BeginsAtOne::new));

    assertThat(reasonOf(waiting)).isEqualTo(Reason.REVOKED);
    await(next.acquire("printer"));
  }

  /** The group of this machine has low indexes, like one that was founded with a slow clock. */
  private static final class BeginsAtOne extends StateMachine<LockTable> {
    @Override
    public LockTable emptyState() {
      return LockTable.EMPTY;
    }

    @Override
    public CommandHandler<LockTable> commandHandler() {
      return new LockMachine().commandHandler();
    }
  }
}
