package io.pekkoraft.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A random simulation of a {@link ViewLoad} in which handlers fail and some projection instances
 * run twice. Each run starts with the eviction of a node from the cluster. A rebuild, lost replies,
 * moves of instances and the rollout of a new index then follow in a random order. A random fault
 * is injected after each of these steps, and the faults can overlap.
 */
final class ViewChaos {

  private final Hosts hosts;
  private final ViewLoad load;
  private final List<Fault> faults;

  private ViewChaos(Hosts hosts) {
    hosts.settle();
    hosts.runFor(Duration.ofSeconds(35)); // New members have longer leases.
    this.hosts = hosts;
    this.load = new ViewLoad(hosts);
    this.faults = hosts.faults().someOf(Fault.ALL);
  }

  /** An odd seed begins with one group, and an even one with three. */
  static Hosts run(long seed) {
    return Hosts.run(seed, 3, seed % 2 == 0 ? 3 : 1, hosts -> new ViewChaos(hosts).run());
  }

  private void run() {
    hosts.all().forEach(host -> host.setClockSkew(hosts.upTo(Duration.ofMillis(400))));
    load.startAll();
    load.start(0, hosts.host(2));
    load.start(hosts.random().nextInt(ViewLoad.INSTANCES), hosts.anyOf(hosts.all()));
    load.letHandlersFail();
    load.keepWriting(Duration.ofMillis(300), load::writeAny);
    evict(hosts.anyOf(hosts.all()));

    var steps =
        new ArrayList<Runnable>(
            List.of(
                this::recoverFromDataLoss,
                this::recoverFromDataLoss,
                this::loseReply,
                this::loseReply,
                this::move,
                load::rebuild,
                load::startPublisher));
    hosts.all().forEach(host -> steps.add(() -> load.upgrade(host)));
    while (!steps.isEmpty()) {
      steps.remove(hosts.random().nextInt(steps.size())).run();
      strike(
          hosts.anyOf(faults),
          hosts.anyOf(List.of(load.leader(), load.follower())),
          hosts.upTo(Duration.ofSeconds(4)));
      hosts.runFor(hosts.upTo(Duration.ofSeconds(2)));
      load.burst();
      hosts.runFor(hosts.upTo(Duration.ofSeconds(2)));
    }
    load.oracle.onNextCommit(() -> {});
    recoverFromDataLoss();
    load.finish();
    hosts.await("all events are published", load.oracle::hasPublishedAll);
  }

  /** Hits a host while transactions are under way. */
  private void strike(Fault fault, Host victim, Duration duration) {
    load.burst();
    hosts.runFor(hosts.upTo(Duration.ofMillis(100)));
    hosts.faults().inject(fault, victim, duration);
  }

  /** The host's instances continue when their successors have taken over. */
  private void evict(Host victim) {
    var member = victim.cluster();
    strike(Fault.PAUSE, victim, Duration.ofSeconds(12));
    hosts.await("the paused member is down", member::isDown);
    hosts.faults().awaitEnd();
  }

  private void loseReply() {
    var fault = hosts.anyOf(List.of(Fault.ISOLATION, Fault.ONE_WAY_CUT));
    load.oracle.onNextCommit(
        () -> hosts.faults().inject(fault, load.leader(), hosts.upTo(Duration.ofSeconds(2))));
  }

  /** Until the hosts have settled, no further fault may lose data. */
  private void recoverFromDataLoss() {
    if (hosts.faults().hasLostData()) {
      load.oracle.onNextCommit(() -> {}); // No fault may begin while the hosts settle.
      hosts.settle();
    }
  }

  private void move() {
    load.daemons.forEach(daemon ->
        hosts.later(
            hosts.upTo(Duration.ofMillis(100)), () -> daemon.moveTo(hosts.anyOf(hosts.all()))));
  }
}
