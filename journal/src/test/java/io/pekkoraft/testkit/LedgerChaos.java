package io.pekkoraft.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A random simulation that runs a {@link LedgerLoad} with continuous writes, deletions and reads.
 * Deployments and operator commands (such as pause and rebuild) occur in a random order, and
 * overlap with each other and with random faults.
 */
public final class LedgerChaos {
  private static final int MAX_INSTANCES = 5;

  private final LedgerLoad load;
  private final Hosts hosts;
  private final LedgerDeployment deployment;
  private final List<Fault> faults;

  /** What ends the pauses and rollouts that have begun. */
  private final List<Runnable> steps = new ArrayList<>();

  private LedgerChaos(LedgerLoad load, boolean hasFaults) {
    this.load = load;
    this.hosts = load.hosts;
    this.deployment = load.deployment;
    this.faults = hasFaults ? hosts.faults().someOf(Fault.ALL) : List.of();
  }

  /**
   * An odd seed has one group, and an even one three. A multiple of 3 has no faults, so no query
   * may fail.
   */
  public static Hosts run(long seed) {
    return LedgerLoad.run(
        seed, seed % 2 == 0 ? 3 : 1, load -> new LedgerChaos(load, seed % 3 != 0).run());
  }

  private void run() {
    hosts.all().forEach(host -> host.setClockSkew(hosts.upTo(Duration.ofMillis(400))));
    load.keepBusy();
    steps.addAll(List.of(this::rescale, this::rescale, deployment::moveInstances));
    maybe(this::rescale);
    maybe(() -> pause(Ledger.NAME));
    maybe(() -> pause(PublisherOracle.NAME));
    maybe(this::rebuild);
    maybe(this::rebuild);
    maybe(() -> load.writeBadEvents(3));
    if (hosts.random().nextBoolean()) {
      steps.add(deployment::skipByHand);
    }
    maybe(() -> hosts.all().forEach(host -> steps.add(() -> deployment.upgrade(host))));
    while (!steps.isEmpty()) {
      if (!faults.isEmpty()) {
        hosts.later(hosts.upTo(Duration.ofSeconds(1)), this::strike);
      }
      steps.remove(hosts.random().nextInt(steps.size())).run();
      hosts.runFor(Duration.ofSeconds(1).plus(hosts.upTo(Duration.ofSeconds(2))));
    }
  }

  /** One step can prevent the situations in which another reveals a bug. */
  private void maybe(Runnable step) {
    if (hosts.random().nextInt(3) > 0) {
      steps.add(step);
    }
  }

  private void strike() {
    load.inject(hosts.anyOf(faults), hosts.anyOf(hosts.all()), hosts.upTo(Duration.ofSeconds(4)));
  }

  private void rescale() {
    var count = 1 + hosts.random().nextInt(MAX_INSTANCES);
    deployment.rollTo(count, Duration.ofMillis(1).plus(hosts.upTo(Duration.ofSeconds(4))));
  }

  /** Other steps happen during the pause. Some pauses outlast the wait of the deletions. */
  private void pause(String name) {
    deployment.pause(name);
    if (hosts.random().nextInt(3) == 0) {
      hosts.runFor(load.history.longestWait());
    }
    steps.add(() -> deployment.resume(name));
  }

  private void rebuild() {
    if (!load.oracle.isRebuilding()) {
      deployment.rebuild();
      if (hosts.random().nextInt(4) == 0) {
        hosts.later(hosts.upTo(Duration.ofSeconds(3)), deployment::cancelRebuild);
      }
    }
  }
}
