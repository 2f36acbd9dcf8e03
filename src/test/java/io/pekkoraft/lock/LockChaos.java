package io.pekkoraft.lock;

import static io.pekkoraft.lock.SimulatedLocks.TTL;

import io.pekkoraft.Command;
import io.pekkoraft.lock.LockProtocol.Acquire;
import io.pekkoraft.lock.LockProtocol.Renew;
import io.pekkoraft.lock.SimulatedLocks.Client;
import io.pekkoraft.testkit.Chaos;
import io.pekkoraft.testkit.Cluster;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A simulation in which clients contend for two locks under all the faults of {@link Chaos}. At
 * random, the clients wait for a lock, try to acquire it without waiting, time out, cancel their
 * requests and release the lock. In addition, lock holders are paused or partitioned for longer
 * than the time to live of their lock. {@link SimulatedLocks} checks each grant.
 */
public final class LockChaos {
  private static final List<String> NAMES = List.of("printer", "scanner");
  private static final Duration DURATION = Duration.ofSeconds(30);

  private final SimulatedLocks locks;
  private final Cluster cluster;
  private final SplittableRandom random;
  private boolean hasFaults = true;

  private LockChaos(SimulatedLocks locks) {
    this.locks = locks;
    this.cluster = locks.cluster();
    this.random = cluster.random();
  }

  /**
   * @param grants how many grants the clients have received
   * @param hash equal in two runs only if all their steps were
   */
  public record Result(int grants, long hash) {}

  public static Result run(long seed) {
    var grants = new AtomicInteger();
    var run =
        SimulatedLocks.run(
            simulation ->
                simulation.peers(seed % 2 == 0 ? 3 : 5).seed(seed).settings(Chaos.settings(seed)),
            locks -> {
              new LockChaos(locks).run();
              grants.set(locks.grants());
            });
    return new Result(grants.get(), run.hash());
  }

  private void run() {
    locks.start(client -> NAMES.forEach(name -> contendLater(client, name)));
    disturbHolderLater();
    Chaos.run(cluster, DURATION, LockChaos::commandOfDeadClient);
    hasFaults = false;
    if (!cluster.hasLostQuorumPermanently()) {
      cluster.runFor(TTL.multipliedBy(2));
      cluster.recover();
      var leader = cluster.awaitLeader();
      for (var name : NAMES) {
        var acquired = locks.on(leader).acquire(name);
        cluster.await(name + " is granted again", Duration.ofMinutes(1), acquired::isDone);
        acquired.join();
      }
    }
  }

  /** A few claims whose client dies at once, amid other traffic. */
  private static Command<?> commandOfDeadClient(int number) {
    var name = NAMES.get(number % 2);
    return Integer.bitCount(number / 7) == 1 && number % 7 == 0
        ? new Acquire(name, "dead-" + number, TTL, true)
        : new Renew(name, "unknown-" + number, TTL);
  }

  private void contendLater(Client client, String name) {
    cluster.later(
        upTo(500),
        () -> {
          if (hasFaults) {
            request(client, name)
                .whenComplete((lock, failure) -> {
                  if (failure == null && lock.isPresent()) {
                    hold(client, lock.get());
                  } else {
                    contendLater(client, name);
                  }
                });
          }
        });
  }

  private CompletableFuture<Optional<HeldLock>> request(Client client, String name) {
    return switch (random.nextInt(6)) {
      case 0 -> client.call(it -> it.tryAcquire(name));
      case 1 -> client.call(it -> it.acquire(name, upTo(2000))).thenApply(Optional::of);
      case 2 -> {
        var acquired = client.call(it -> it.acquire(name));
        cluster.later(upTo(200), () -> client.process.run(() -> acquired.cancel(false)));
        yield acquired.thenApply(Optional::of);
      }
      default -> client.call(it -> it.acquire(name)).thenApply(Optional::of);
    };
  }

  private void hold(Client client, HeldLock lock) {
    client.check(lock);
    cluster.later(
        upTo(random.nextInt(8) == 0 ? 6000 : 100),
        () -> {
          client.release(lock);
          contendLater(client, lock.name());
        });
  }

  private void disturbHolderLater() {
    cluster.later(
        upTo(8000),
        () -> {
          if (hasFaults) {
            disturbHolder();
            disturbHolderLater();
          }
        });
  }

  private void disturbHolder() {
    var holders = locks.holders();
    if (holders.isEmpty()) {
      return;
    }
    var victim = holders.get(random.nextInt(holders.size()));
    var duration = upTo(2 * TTL.toMillis());
    cluster.others(victim).forEach(other -> cluster.drift(other, 1.05));
    cluster.drift(victim, 0.95);
    if (random.nextBoolean()) {
      cluster.pause(victim, duration);
    } else {
      cluster.isolate(victim);
      cluster.later(duration, () -> cluster.heal(victim));
    }
  }

  private Duration upTo(long millis) {
    return Duration.ofNanos(1 + random.nextLong(millis * 1_000_000));
  }
}
