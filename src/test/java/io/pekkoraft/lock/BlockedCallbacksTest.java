package io.pekkoraft.lock;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.javadsl.Raft;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.LockException.Reason;
import io.pekkoraft.lock.LockProtocol.Renew;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that locks keep working while the application blocks threads in its callbacks and jobs. The
 * tests use real threads, and a clock that only the test advances.
 */
@FullTier
class BlockedCallbacksTest {
  /** More than the threads of the client dispatcher, and of Pekko's blocking dispatcher. */
  private static final int MANY = 100;

  private final ActorTestKit kit =
      ActorTestKit.create(
          ManualTime.config().withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));
  private final ManualTime time = ManualTime.get(kit.system());
  private final Map<String, Integer> renewals = new ConcurrentHashMap<>();

  /** A fork-join pool would replace a thread that waits for a future, but not for a semaphore. */
  private final Semaphore endOfTest = new Semaphore(0);

  @AfterEach
  void shutdown() {
    endOfTest.release(Integer.MAX_VALUE);
    kit.shutdownTestKit();
  }

  @Test
  @DisplayName("with all callbacks blocked, locks are renewed, and each holder hears of its loss")
  void blockedCallbacks() throws Exception {
    var peers = PeerId.setOf("p1");
    var peer =
        kit.spawn(
            Raft.create("locks", PeerId.of("p1"), peers, CountingMachine::new),
            DispatcherSelector.fromConfig("pekko-raft.dispatcher"));
    var group = RaftGroup.of(kit.system(), "locks", peers);
    var locks = Locks.start(kit.system(), group).withTimeToLive(TimeToLive.MAX);
    var first = locks.acquire("lock-0");
    while (!first.isDone()) {
      time.timePasses(Duration.ofMillis(100));
    }
    var requests = IntStream.range(1, MANY).mapToObj(i -> locks.acquire("lock-" + i)).toList();
    passTimeUntil(() -> requests.stream().allMatch(CompletableFuture::isDone));
    var held = new CopyOnWriteArrayList<>(List.of(await(first)));
    requests.forEach(request -> held.add(request.join()));
    var losses = new CopyOnWriteArrayList<Reason>();
    held.forEach(lock -> lock.lost().thenAccept(loss -> recordAndBlock(losses, loss)));
    blockAllThreads(DispatcherSelector.fromConfig("pekko-raft.client-dispatcher"));
    blockAllThreads(DispatcherSelector.blocking());

    for (var round = 0; round < 6; round++) {
      renewals.clear();
      time.timePasses(TimeToLive.MAX.dividedBy(5).plusSeconds(1));
      passTimeUntil(() -> renewals.size() == MANY);
    }

    assertThat(held).as("after more than the time to live").allMatch(HeldLock::isHeld);
    assertThat(losses).isEmpty();

    kit.stop(peer, Duration.ofMinutes(1));
    time.timePasses(TimeToLive.MAX);
    passTimeUntil(() -> losses.size() == MANY);

    assertThat(losses).containsOnly(Reason.NOT_RENEWED);
  }

  @Test
  @DisplayName("many jobs can block at once, and their nested jobs still run")
  void nestedJobs() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "locks", PeerId.setOf("p1"), Locks::stateMachine);
    var locks = Locks.start(kit.system(), group).withTimeToLive(TimeToLive.MAX);
    var first = locks.acquire("first");
    while (!first.isDone()) {
      time.timePasses(Duration.ofMillis(100));
    }
    var started = new AtomicInteger();
    var nested = new AtomicInteger();

    for (var i = 0; i < MANY; i++) {
      locks.withLock(
          "outer-" + i,
          outer -> {
            started.incrementAndGet();
            locks.withLock(
                "inner-" + outer.token(),
                inner -> CompletableFuture.completedFuture(nested.incrementAndGet()));
            endOfTest.acquireUninterruptibly();
            return CompletableFuture.completedFuture("done");
          });
    }

    passTimeUntil(() -> nested.get() == MANY);
    assertThat(started).hasValue(MANY);
  }

  private void recordAndBlock(List<Reason> losses, LockException loss) {
    losses.add(loss.reason());
    endOfTest.acquireUninterruptibly();
  }

  private void blockAllThreads(DispatcherSelector selector) {
    var dispatcher = kit.system().dispatchers().lookup(selector);
    IntStream.range(0, MANY).forEach(i -> dispatcher.execute(endOfTest::acquireUninterruptibly));
  }

  /** The steps are so small that they can't add up to a loss before this method times out. */
  private void passTimeUntil(Callable<Boolean> condition) throws Exception {
    awaitUntil(() -> {
      time.timePasses(Duration.ofMillis(20));
      return condition.call();
    });
  }

  private final class CountingMachine extends StateMachine<LockTable> {
    @Override
    public LockTable emptyState() {
      return LockTable.EMPTY;
    }

    @Override
    public CommandHandler<LockTable> commandHandler() {
      var handler = new LockMachine().commandHandler();
      return (context, table, command) -> {
        if (command instanceof Renew renew) {
          renewals.merge(renew.lock(), 1, Integer::sum);
        }
        return handler.handle(context, table, command);
      };
    }
  }
}
