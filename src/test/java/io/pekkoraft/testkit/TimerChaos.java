package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.Query;
import io.pekkoraft.testkit.Alarms.Cancel;
import io.pekkoraft.testkit.Alarms.Start;
import java.time.Duration;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * A random simulation that starts, restarts and cancels the timers of a state machine under faults.
 * If the seed is even, releases of the state machine are also deployed and rolled back at random.
 * The simulator's oracles check the run.
 */
public final class TimerChaos implements Chaos.Workload {
  private static final int MILLIS = 15_000;
  private static final int NEWEST_VERSION = 3;

  private final long seed;

  private TimerChaos(long seed) {
    this.seed = seed;
  }

  public static Simulation.Run run(long seed) {
    var deploys = seed % 2 == 0;
    return Simulation.of(Alarms::new)
        .peers(seed % 5 == 0 ? 5 : 3)
        .seed(seed)
        .settings(Chaos.settings(seed))
        .linearizable()
        .run(cluster -> {
          if (deploys) {
            deployAtRandom(cluster);
          }
          Chaos.run(cluster, Duration.ofMillis(MILLIS), new TimerChaos(seed));
          if (deploys) {
            cluster.peers().forEach(id -> cluster.deploy(id, () -> new Alarms(NEWEST_VERSION)));
          }
        });
  }

  private static void deployAtRandom(Cluster cluster) {
    var random = cluster.random();
    for (var id : cluster.peers()) {
      for (var i = 0; i < 3; i++) {
        var version = i == 0 ? 1 : 2 + random.nextInt(NEWEST_VERSION - 1);
        cluster.later(
            Duration.ofMillis(random.nextInt(MILLIS)),
            () -> cluster.deploy(id, () -> new Alarms(version)));
      }
    }
  }

  /** Few names, so that commands often meet a timer whose entry is under way. */
  @Override
  public Command<?> command(int number, RandomGenerator random) {
    var name = "t" + random.nextInt(random.nextBoolean() ? 3 : 200);
    if (random.nextInt(5) == 0) {
      return new Cancel(name, number);
    }
    var delay = random.nextInt(RandomSettings.oneOf(random, 1, 30, 500, 5000));
    if (number % 4 == 0) {
      return new Alarms.StartAt(name, delay - 10, number);
    }
    return new Start(name, delay, RandomSettings.oneOf(random, 0, 1, 1, 1, 4), number);
  }

  @Override
  public Optional<Query<?>> query(RandomGenerator random) {
    return random.nextInt(5) == 0 ? Optional.of(new Alarms.Get()) : Optional.empty();
  }

  @Override
  public int sessionClients() {
    return (int) (seed % 3);
  }
}
