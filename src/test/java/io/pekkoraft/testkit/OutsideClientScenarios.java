package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.KeyedMachine;
import io.pekkoraft.KeyedMachine.Changed;
import io.pekkoraft.KeyedMachine.Write;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.testkit.Registers.Put;
import io.pekkoraft.testkit.Request.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;

/** Scenarios for outside clients, which reach the peers through {@link SimulatedPorts}. */
public final class OutsideClientScenarios {
  private static final Duration DURATION = Duration.ofSeconds(12);
  private static final int[] GROUP_SIZES = {3, 5, 3, 2, 3, 4, 1};
  private static final PeerId SEED = PeerId.of("p1");
  private static final long AMPLE_MEMORY = 32 << 20;

  private OutsideClientScenarios() {}

  private static Simulation registers(long seed) {
    return Simulation.of(Registers::new)
        .seed(seed)
        .linearizable(Registers.OnKey.class, Registers.OnKey::key);
  }

  /** Adds faults of connections and changes of addresses to those of {@link Chaos}. */
  public static void chaos(long seed) {
    var hasWatchers = seed % 2 == 0;
    (hasWatchers ? Simulation.of(KeyedMachine::new).seed(seed).linearizable() : registers(seed))
        .peers(GROUP_SIZES[(int) (seed % GROUP_SIZES.length)])
        .settings(Chaos.settings(seed))
        .settings("notifications.timeout = 1 minute")
        .run(cluster -> {
          // Without memory, a node serves only a few requests of each client at a time.
          var ports = new SimulatedPorts(cluster, SEED, seed % 3 == 0 ? 0 : AMPLE_MEMORY);
          var veteran = cluster.newClient();
          var watchers =
              (hasWatchers ? List.of(Keys.all(), Keys.prefix("/1")) : List.<Keys>of())
                  .stream().map(it -> cluster.subscribe(Changed.class, it, LogIndex.ZERO)).toList();
          disturb(cluster, ports, cluster.time().plus(DURATION));
          Chaos.run(
              cluster,
              DURATION,
              hasWatchers ? new Writes() : new Registers.Workload().withSessionClients(3));
          if (!cluster.hasLostQuorumPermanently()) {
            cluster.recover();
            awaitService(
                cluster,
                veteran,
                n -> hasWatchers ? new Write(-n, List.of("/1")) : new Put("k", "last" + n));
            cluster.awaitSubscribers();
            watchers.forEach(watcher ->
                assertThat(NotificationScenarios.reasonOf(watcher).map(Enum::name).stream())
                    .allMatch("VALUES_DISCARDED"::equals));
          }
        });
  }

  private static final class Writes implements Chaos.Workload {
    @Override
    public Command<?> command(int number, RandomGenerator random) {
      return new Write(number, List.of("/" + random.nextInt(3)));
    }

    @Override
    public int sessionClients() {
      return 2;
    }
  }

  private static void disturb(Cluster cluster, SimulatedPorts ports, Duration end) {
    var random = cluster.random();
    cluster.later(
        Duration.ofMillis(1 + random.nextInt(600)),
        () -> {
          if (cluster.time().compareTo(end) < 0) {
            var peers = List.copyOf(cluster.peers());
            var peer = peers.get(random.nextInt(peers.size()));
            if (random.nextInt(10) == 0 && !peer.equals(SEED)) {
              ports.move(peer);
            } else {
              ports.disturbOne();
            }
            disturb(cluster, ports, end);
          }
        });
  }

  /** Repeats commands until one succeeds, which a client that resumes must reach. */
  private static void awaitService(
      Cluster cluster, SimulatedClient client, IntFunction<Command<?>> commands) {
    var end = cluster.time().plusSeconds(40);
    for (var attempt = 1; ; attempt++) {
      var request = client.propose(commands.apply(attempt));
      cluster.await("a reply", Duration.ofMinutes(1), () -> request.outcome() != Outcome.PENDING);
      if (request.outcome() == Outcome.DONE) {
        return;
      }
      assertThat(cluster.time()).as("the client resumes, but got %s", request).isLessThan(end);
    }
  }

  /** One node after the other changes its address, the only seed last. */
  public static void allAddressesChange(long seed) {
    registers(seed)
        .run(cluster -> {
          var ports = new SimulatedPorts(cluster, SEED, AMPLE_MEMORY);
          var client = cluster.newClient();
          for (var peer : List.copyOf(cluster.peers()).reversed()) {
            awaitService(cluster, client, n -> new Put("k", peer + "-" + n));
            ports.move(peer);
            cluster.runFor(Duration.ofSeconds(5));
          }
          awaitService(cluster, client, n -> new Put("k", "last" + n));
        });
  }

  /** The values that the watchers lack are far more than a node without memory can send at once. */
  public static void watchersCatchUpWithoutMemory(long seed) {
    Simulation.of(KeyedMachine::new)
        .seed(seed)
        .run(cluster -> {
          new SimulatedPorts(cluster, SEED, 0);
          var leader = cluster.awaitLeader();
          for (var number = 0; number < 200; number++) {
            cluster.propose(leader, new Write(number, List.of("/" + number % 2)));
          }
          cluster.runFor(Duration.ofSeconds(1));

          var all = cluster.subscribe(Changed.class, Keys.all(), LogIndex.ZERO);
          var some = cluster.subscribe(Changed.class, Keys.prefix("/1"), LogIndex.ZERO);
          cluster.runFor(Duration.ofSeconds(5));

          assertThat(all.values()).hasSize(200);
          assertThat(some.values()).hasSize(100);
        });
  }

  /** All nodes restart, except the only seed. */
  public static void seedNeverReturns(long seed) {
    registers(seed)
        .run(cluster -> {
          new SimulatedPorts(cluster, SEED, AMPLE_MEMORY);
          var client = cluster.newClient();
          awaitService(cluster, client, n -> new Put("k", "first" + n));
          cluster.peers().forEach(cluster::crash);
          cluster.runFor(Duration.ofSeconds(20));
          cluster.peers().stream().filter(peer -> !peer.equals(SEED)).forEach(cluster::start);
          awaitService(cluster, client, n -> new Put("k", "last" + n));
        });
  }

  /** Connections break all the time, also between a command and its reply. */
  public static void brokenConnections(long seed) {
    registers(seed)
        .settings("client.timeout = 400 ms")
        .run(cluster -> {
          var ports = new SimulatedPorts(cluster, SEED, AMPLE_MEMORY);
          var client = cluster.newClient();
          for (var i = 0; i < 300; i++) {
            client.propose(new Put("k", "v" + i));
            cluster.runFor(Duration.ofNanos(1 + cluster.random().nextLong(6_000_000)));
            if (i % 10 == 9) {
              ports.disturbOne();
              cluster.runFor(Duration.ofSeconds(1));
            }
          }
          awaitService(cluster, client, n -> new Put("k", "last" + n));
        });
  }
}
