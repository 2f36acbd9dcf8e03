package io.pekkoraft.testkit;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A random simulation that injects faults into three to six hosts while hosts are added and drained
 * and the number of replicas changes. The faults overlap, and can last long enough to cause
 * evictions of members and to exceed the time limit of the {@link AvailabilityOracle}. The store
 * has one event group if the seed modulo 4 is 0 or 1, and three otherwise.
 */
final class PlacementChaos {
  private static final int STEPS = 16;
  private static final int MAX_HOSTS = 6;

  private final Hosts hosts;
  private final SplittableRandom random;
  private boolean hasDrained;
  private int mostReplicas;

  private PlacementChaos(Hosts hosts) {
    this.hosts = hosts;
    this.random = hosts.random();
  }

  static Hosts run(long seed) {
    return Hosts.run(
        seed,
        3 + Math.floorMod(seed, 3),
        Math.floorMod(seed, 4) < 2 ? 1 : 3,
        hosts -> new PlacementChaos(hosts).run());
  }

  /** The same faults, while a machine group is founded and serves. */
  static Hosts runWithMachine(long seed) {
    return Hosts.run(
        seed,
        3 + Math.floorMod(seed, 3),
        hosts -> {
          var machine = new MachineLoad(hosts);
          machine.start();
          new PlacementChaos(hosts).run();
          machine.finish();
        });
  }

  private void run() {
    hosts.all().forEach(host -> hosts.later(upTo(6), host::start));
    hosts.runFor(upTo(12));
    anyHost().kill();
    hosts.found();
    var load = new EntityLoad(hosts);
    load.expectFaults();
    load.start(Duration.ofMillis(500));
    changeReplicas();
    var faults = hosts.faults().someOf(Fault.ALL);
    for (var i = 0; i < STEPS; i++) {
      switch (random.nextInt(16)) {
        case 0 -> addHost();
        case 1 -> drain();
        case 2, 3 -> changeReplicas();
        case 4 -> hitAll(hosts.anyOf(List.of(Fault.POWER_LOSS, Fault.NEW_ADDRESS)));
        case 5 -> hitAll(hosts.anyOf(faults));
        default ->
            hosts
                .faults()
                .inject(hosts.anyOf(faults), anyHost(), upTo(hosts.anyOf(List.of(2, 15, 40))));
      }
      hosts.runFor(random.nextBoolean() ? upTo(2) : AvailabilityOracle.BOUND.plus(upTo(10)));
    }
    while (hasDrained && hosts.all().size() <= mostReplicas) {
      hosts.add();
    }
    load.finish();
  }

  private Duration upTo(int seconds) {
    return hosts.upTo(Duration.ofSeconds(seconds));
  }

  private Host anyHost() {
    return hosts.anyOf(hosts.all());
  }

  /** The hosts return in any order, and one of them may be late. */
  private void hitAll(Fault fault) {
    var late = anyHost();
    hosts.all().forEach(host -> hosts.faults().inject(fault, host, upTo(host == late ? 30 : 6)));
  }

  private void addHost() {
    if (hosts.all().size() < MAX_HOSTS) {
      hosts.add().start();
    }
  }

  private void drain() {
    if (!hasDrained && hosts.running().size() > 3) {
      hasDrained = true;
      var name = anyHost().toString();
      hosts.record(name + " is drained");
      hosts.anyOf(hosts.running()).operate(operations -> operations.setDraining(name, true));
    }
  }

  /**
   * With fewer than three replicas, the lost disk could destroy a quorum. The request may be
   * refused.
   */
  private void changeReplicas() {
    if (!hosts.running().isEmpty()) {
      var replicas = random.nextInt(3, Math.min(5, hosts.all().size()) + 1);
      mostReplicas = Math.max(mostReplicas, replicas);
      hosts.record(replicas + " replicas are requested");
      hosts.anyOf(hosts.running()).operate(operations -> operations.setReplicas(replicas));
    }
  }
}
