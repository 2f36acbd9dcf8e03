package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.KeyedMachine;
import io.pekkoraft.KeyedMachine.Changed;
import io.pekkoraft.KeyedMachine.Write;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.SubscriptionFailed.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * A random simulation of subscribers that select values by key, under all faults of {@link Chaos}.
 * The subscribers pause, lose their peers, crash and resume, and {@link NotificationOracle} checks
 * their values. With a large buffer no subscriber may fail, whatever snapshots the peers take. With
 * a small buffer or lost values, only a subscriber with unread values may fail. A third of the runs
 * keep the state on disk.
 */
public final class WatchChaos implements Chaos.Workload {
  private static final Duration DURATION = Duration.ofSeconds(15);
  private static final int[] GROUP_SIZES = {3, 5, 3, 2, 3, 4, 1};
  private static final List<Keys> SELECTIONS =
      List.of(
          Keys.prefix("/a"),
          Keys.prefix("/a/b"),
          Keys.exact("/a"),
          Keys.prefix("/rare"),
          Keys.prefix("/never"));
  private static final List<String> KEYS = List.of("/a", "/a/a", "/a/b", "/a/b/c", "/b", "/c", "");

  private final Cluster cluster;
  private final SplittableRandom random;
  private final Duration end;
  private final boolean hasLosses;
  private final List<Watcher> live = new ArrayList<>();
  private final List<Watcher> resumed = new ArrayList<>();

  private record Watcher(Keys keys, SimulatedSubscriber<Changed> subscriber) {}

  private WatchChaos(Cluster cluster, boolean hasLosses) {
    this.cluster = cluster;
    this.random = cluster.random();
    this.end = cluster.time().plus(DURATION);
    this.hasLosses = hasLosses;
  }

  /** Returns the number of values that the subscribers have received. */
  public static int run(long seed) {
    var hasLosses = seed % 2 == 1;
    var values = new int[1];
    Simulation.of(() -> seed % 3 == 0 ? new KeyedMachine.OnDisk() : new KeyedMachine())
        .peers(GROUP_SIZES[(int) (seed % GROUP_SIZES.length)])
        .seed(seed)
        .settings(Chaos.settings(seed))
        .settings("notifications.timeout = 1 minute")
        .settings("notifications.buffer-size = " + (hasLosses ? "1500" : "8 MiB"))
        .run(cluster -> values[0] = new WatchChaos(cluster, hasLosses).run());
    return values[0];
  }

  private int run() {
    cluster.tolerateUnserializableEffects();
    SELECTIONS.forEach(keys -> live.add(resume(keys, LogIndex.ZERO)));
    disturbLater();
    Chaos.run(cluster, DURATION, this);
    if (cluster.hasLostQuorumPermanently()) {
      return 0;
    }
    cluster.recover();
    cluster.awaitSubscribers();
    resumed.forEach(this::assertFailureIsDue);
    return resumed.stream().mapToInt(it -> it.subscriber().values().size()).sum();
  }

  private void assertFailureIsDue(Watcher watcher) {
    var subscriber = watcher.subscriber();
    if (subscriber.failure().isPresent()) {
      assertThat(NotificationScenarios.reasonOf(subscriber)).contains(Reason.VALUES_DISCARDED);
      var position = subscriber.position().orElseThrow();
      assertThat(
              hasLosses
                  && cluster.oracles().notifications().hasValuesAfter(position, watcher.keys()))
          .as("%s at %s is concerned by %s", watcher.keys(), position, subscriber.failure())
          .isTrue();
    }
  }

  private Watcher resume(Keys keys, LogIndex after) {
    resumed.add(new Watcher(keys, cluster.subscribe(Changed.class, keys, after)));
    return resumed.getLast();
  }

  private void disturbLater() {
    cluster.later(
        Duration.ofMillis(1 + random.nextInt(600)),
        () -> {
          if (cluster.time().compareTo(end) < 0) {
            var number = random.nextInt(live.size());
            live.set(number, disturb(live.get(number)));
            disturbLater();
          }
        });
  }

  private Watcher disturb(Watcher watcher) {
    var subscriber = watcher.subscriber();
    if (subscriber.failure().isPresent()) {
      return new Watcher(watcher.keys(), cluster.subscribe(Changed.class, watcher.keys()));
    }
    var wait = Duration.ofMillis(random.nextInt(3000));
    switch (random.nextInt(4)) {
      case 0 -> {
        if (subscriber.position().isPresent()) {
          subscriber.crash();
          return resume(watcher.keys(), subscriber.position().orElseThrow());
        }
      }
      case 1 -> {
        subscriber.pause();
        cluster.later(wait, subscriber::resume);
      }
      default -> {
        var peers = List.copyOf(cluster.peers());
        subscriber.disconnect(peers.get(random.nextInt(peers.size())));
        cluster.later(wait, subscriber::reconnect);
      }
    }
    return watcher;
  }

  @Override
  public Command<?> command(int number, RandomGenerator random) {
    return new Write(number, Stream.generate(() -> key(random)).limit(random.nextInt(4)).toList());
  }

  private String key(RandomGenerator random) {
    var key = random.nextInt(50) == 0 ? "/rare" : KEYS.get(random.nextInt(KEYS.size()));
    return hasLosses && random.nextInt(100) == 0 ? key + "!" : key;
  }

  @Override
  public int sessionClients() {
    return 1;
  }
}
