package io.pekkoraft.testkit;

import io.pekkoraft.testkit.RegroupedCluster.Step;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Changes the number of groups again and again, on three to five hosts. A random time would almost
 * never fall into a seal, so each fault waits for a step of the regrouping, and hits a host that
 * has a part in it. Faults overlap. With an even seed, the members need leases.
 */
final class RegroupingChaos {
  private static final int MAX_GROUPS = 5;
  private static final List<Step> STEPS = List.of(Step.values()).subList(0, Step.NONE.ordinal());

  enum Target {
    REGROUPER,
    OLD_LEADER,
    NEW_LEADER,
    ALL_HOSTS
  }

  enum Fault {
    KILL,
    POWER_LOSS,
    LOST_DISK,
    PAUSE,
    PARTITION,
    ONE_WAY_CUT,
    CLOCK_JUMP,

    /** The host can't save newer tables, and goes on with an outdated one. */
    OUTDATED_TABLE,

    CANCELLATION
  }

  private final Hosts hosts;
  private final RegroupedCluster cluster;
  private final SplittableRandom random;
  private final Coverage coverage;
  private boolean hasLostDisk;
  private int openFaults;

  private RegroupingChaos(Hosts hosts, int rate, Coverage coverage) {
    this.hosts = hosts;
    this.cluster = new RegroupedCluster(hosts, Duration.ofMillis(500), rate);
    this.random = hosts.random();
    this.coverage = coverage;
  }

  /**
   * The first regrouping has no faults. The next four aim at each step and each target, and further
   * ones at random.
   *
   * @param coverage counts each fault, with the step at which it has hit
   */
  static Hosts run(long seed, int regroupings, Coverage coverage) {
    return Hosts.run(
        seed,
        3 + Math.floorMod(seed, 3),
        Math.floorMod(seed, 4) < 2 ? 1 : 3,
        hosts -> {
          if (seed % 2 == 0) {
            hosts.useQuorumDowning();
          }
          var rate = seed % 5 == 0 ? RegroupedCluster.HIGH_RATE : RegroupedCluster.LOW_RATE;
          new RegroupingChaos(hosts, rate, coverage).run(regroupings);
        });
  }

  /** The names under which a run counts the faults that have hit each step with these values. */
  static List<String> hits(Enum<?>... values) {
    return STEPS.stream()
        .flatMap(step -> Stream.of(values).map(value -> hit(step, value)))
        .toList();
  }

  private static String hit(Step step, Enum<?> value) {
    return step + " " + value;
  }

  private void run(int regroupings) {
    begin();
    cluster.awaitEnd();
    cluster.load.expectFaults();
    var targets = List.of(Target.values());
    var faults = List.of(Fault.values());
    for (var round = 0; round < regroupings - 1; round++) {
      var isSystematic = round < targets.size();
      begin();
      for (var step : STEPS) {
        if (isSystematic) {
          await(step);
          inject(
              targets.get((round + step.ordinal()) % targets.size()),
              hosts.anyOf(faults.subList(0, Fault.CANCELLATION.ordinal())));
        } else if (random.nextInt(3) == 0) {
          await(step);
          hosts.runFor(Duration.ofNanos(random.nextInt(hosts.anyOf(List.of(1, 5_000_000)))));
          inject(hosts.anyOf(targets), hosts.anyOf(faults));
        }
      }
      endRound();
    }
    cluster.finish();
    coverage.count(Coverage.Kind.TRANSITION, "copy begun again", cluster.restarts());
  }

  private void begin() {
    var now = cluster.grouping().layout().count();
    cluster.begin(1 + (now + random.nextInt(MAX_GROUPS - 1)) % MAX_GROUPS);
  }

  private void await(Step step) {
    if (step == Step.COPYING) {
      cluster.awaitCopied(random.nextInt(10));
    } else {
      cluster.await(step);
    }
  }

  private void endRound() {
    hosts.await("the faults have ended", () -> openFaults == 0);
    cluster.awaitEnd();
    coverage.count(Coverage.Kind.TRANSITION, cluster.grouping().lastEnd().orElseThrow().name());
    if (hasLostDisk) {
      hosts.settle();
      hasLostDisk = false;
    }
  }

  private void inject(Target target, Fault wanted) {
    var victims =
        switch (target) {
          case REGROUPER -> List.of(cluster.regrouper());
          case OLD_LEADER -> List.of(cluster.oldLeader());
          case NEW_LEADER -> List.of(cluster.newLeader());
          case ALL_HOSTS -> hosts.all();
        };
    // A second lost disk could destroy a quorum.
    var fault =
        wanted == Fault.LOST_DISK && (hasLostDisk || victims.size() > 1)
            ? Fault.POWER_LOSS
            : wanted;
    var step = cluster.step();
    hosts.record("at " + step + ", " + fault + " hits " + target + " " + victims);
    coverage.count(Coverage.Kind.FAULT, hit(step, target));
    coverage.count(Coverage.Kind.FAULT, hit(step, fault));
    var duration = Duration.ofMillis(random.nextInt(hosts.anyOf(List.of(300, 3000, 12_000))));
    victims.forEach(victim -> inject(victim, fault, duration));
    openFaults++;
    hosts.later(
        duration,
        () -> {
          hosts.disturb(fault + " of " + victims + " ends");
          if (fault == Fault.PARTITION || fault == Fault.ONE_WAY_CUT) {
            hosts.network().heal();
          }
          for (var victim : victims) {
            victim.setSavesTables(true);
            victim.start();
          }
          openFaults--;
        });
  }

  private void inject(Host victim, Fault fault, Duration duration) {
    switch (fault) {
      case KILL -> victim.kill();
      case POWER_LOSS -> {
        victim.losePower();
        letClockJump(victim);
      }
      case LOST_DISK -> {
        hasLostDisk = true;
        victim.loseDisk();
      }
      case PAUSE -> victim.pause(duration);
      case PARTITION -> hosts.partition(List.of(victim));
      case ONE_WAY_CUT -> {
        var isOutbound = random.nextBoolean();
        for (var other : hosts.all()) {
          hosts.network().cutOneWay(isOutbound ? victim : other, isOutbound ? other : victim);
        }
      }
      case CLOCK_JUMP -> letClockJump(victim);
      case OUTDATED_TABLE -> victim.setSavesTables(false);
      case CANCELLATION -> cluster.cancel(victim);
    }
  }

  private void letClockJump(Host host) {
    var millis = hosts.anyOf(List.of(300, 10_000, 3_600_000));
    host.setClockSkew(Duration.ofMillis(random.nextInt(-millis, millis)));
  }
}
