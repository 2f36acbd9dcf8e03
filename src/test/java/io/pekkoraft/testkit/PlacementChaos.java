package io.pekkoraft.testkit;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.pekko.actor.Address;

/**
 * Injects random faults into a cluster of hosts, while hosts are added and drained, and the number
 * of replicas changes. Faults overlap. With an even seed, the members need leases. Seeds 0 and 1 of
 * each four have one group, and the others three.
 */
final class PlacementChaos {
  private static final int FAULTS = 20;
  private static final int MAX_HOSTS = 6;

  private final Hosts hosts;
  private final SplittableRandom random;
  private int lastPort = 1;
  private boolean hasLostDisk;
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
        hosts -> {
          if (seed % 2 == 0) {
            hosts.useQuorumDowning();
          }
          new PlacementChaos(hosts).run();
        });
  }

  private void run() {
    restartAllInAnyOrder();
    anyHost().kill();
    hosts.found();
    changeReplicas();
    List<Runnable> faults =
        List.of(
            () -> anyHost().kill(),
            () -> anyHost().losePower(),
            () -> anyHost().pause(upTo(15)),
            this::startOne,
            this::startOne,
            this::startOne,
            this::restartAllInAnyOrder,
            this::cutLink,
            this::cutOneWay,
            this::partition,
            this::heal,
            this::heal,
            this::changeAddress,
            this::changeAllAddresses,
            this::swapAddresses,
            this::addHost,
            this::drain,
            this::changeReplicas,
            this::changeReplicas,
            this::loseDisk);
    for (var i = 0; i < FAULTS; i++) {
      hosts.anyOf(faults).run();
      hosts.runFor(random.nextBoolean() ? upTo(2) : AvailabilityOracle.BOUND.plus(upTo(10)));
    }
    while (hasDrained && hosts.all().size() <= mostReplicas) {
      hosts.add();
    }
    hosts.settle();
  }

  private Duration upTo(int seconds) {
    return Duration.ofMillis(random.nextInt(seconds * 1000));
  }

  private Host anyHost() {
    return hosts.anyOf(hosts.all());
  }

  private void startOne() {
    var stopped = hosts.all().stream().filter(host -> !host.isRunning()).toList();
    if (!stopped.isEmpty()) {
      hosts.anyOf(stopped).start();
    }
  }

  private void restartAllInAnyOrder() {
    hosts.all().forEach(Host::losePower);
    for (var left = hosts.all().size() - random.nextInt(2); left > 0; left--) {
      startOne();
      hosts.runFor(upTo(3));
    }
  }

  private void cutLink() {
    var one = anyHost();
    var other = anyHost();
    hosts.disturb("the link between " + one + " and " + other + " is cut");
    hosts.network().cut(one, other);
  }

  /** Cuts some of the links from a host, or some of the links to it. */
  private void cutOneWay() {
    var host = anyHost();
    var others = someHosts();
    var isOutbound = random.nextBoolean();
    hosts.disturb(host + (isOutbound ? " can't send to " : " can't receive from ") + others);
    others.forEach(
        other -> hosts.network().cutOneWay(isOutbound ? host : other, isOutbound ? other : host));
  }

  private List<Host> someHosts() {
    return hosts.all().stream().filter(host -> random.nextBoolean()).toList();
  }

  private void partition() {
    hosts.partition(someHosts());
  }

  private void heal() {
    hosts.disturb("the network heals");
    hosts.network().heal();
  }

  private Address newAddress() {
    return new Address("pekko", "sim", "moved", ++lastPort);
  }

  private void changeAddress() {
    var host = anyHost();
    host.moveTo(newAddress());
    host.start();
  }

  private void changeAllAddresses() {
    hosts.all().forEach(host -> host.moveTo(newAddress()));
    restartAllInAnyOrder();
  }

  private void swapAddresses() {
    var one = anyHost();
    var other = anyHost();
    var address = one.address();
    one.moveTo(other.address());
    other.moveTo(address);
    one.start();
    other.start();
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

  /** A second lost disk could destroy a quorum. */
  private void loseDisk() {
    if (!hasLostDisk) {
      hasLostDisk = true;
      var host = anyHost();
      host.loseDisk();
      host.start();
    }
  }
}
