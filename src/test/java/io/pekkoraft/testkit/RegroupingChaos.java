package io.pekkoraft.testkit;

import io.pekkoraft.testkit.RegroupedCluster.Step;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Changes the number of groups again and again, on three to five hosts. A random time would almost
 * never fall into a seal, so each fault waits for a step of the regrouping, and hits a host that
 * has a part in it. Faults overlap.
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

  private final Hosts hosts;
  private final RegroupedCluster cluster;
  private final SplittableRandom random;
  private final Coverage coverage;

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
        Math.floorMod(seed, 4) < 3 ? 1 : 2,
        hosts -> {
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
    var faults = hosts.faults().someOf(Fault.ALL);
    for (var round = 0; round < regroupings - 1; round++) {
      var isSystematic = round < targets.size();
      begin();
      for (var step : STEPS) {
        if (isSystematic) {
          await(step);
          inject(targets.get((round + step.ordinal()) % targets.size()), hosts.anyOf(faults));
        } else if (random.nextInt(3) == 0) {
          await(step);
          hosts.runFor(Duration.ofNanos(random.nextInt(hosts.anyOf(List.of(1, 5_000_000)))));
          if (random.nextInt(6) == 0) {
            cluster.cancel(hosts.anyOf(hosts.all()));
          } else {
            inject(hosts.anyOf(targets), hosts.anyOf(faults));
          }
        }
      }
      endRound();
    }
    cluster.load.finish();
    coverage.count(Coverage.Kind.TRANSITION, "copy begun again", cluster.restarts());
  }

  private void begin() {
    var now = cluster.grouping().layout().count();
    cluster.begin(
        hosts.anyOf(
            IntStream.rangeClosed(hosts.groups(), MAX_GROUPS)
                .filter(it -> it != now)
                .boxed()
                .toList()));
  }

  private void await(Step step) {
    if (step == Step.COPYING) {
      cluster.awaitCopied(random.nextInt(10));
    } else {
      cluster.await(step);
    }
  }

  private void endRound() {
    hosts.faults().awaitEnd();
    cluster.awaitEnd();
    coverage.count(Coverage.Kind.TRANSITION, cluster.grouping().lastEnd().orElseThrow().name());
    if (hosts.faults().hasLostData()) {
      hosts.settle();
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
    var step = cluster.step();
    hosts.record("at " + step + ", a fault hits " + target);
    coverage.count(Coverage.Kind.FAULT, hit(step, target));
    var duration = Duration.ofMillis(random.nextInt(hosts.anyOf(List.of(300, 3000, 12_000))));
    for (var victim : victims) {
      var fault = hosts.faults().inject(wanted, victim, duration);
      coverage.count(Coverage.Kind.FAULT, hit(step, fault));
      if (fault == Fault.POWER_LOSS) {
        hosts.faults().inject(Fault.CLOCK_JUMP, victim, Duration.ZERO);
      }
    }
  }
}
