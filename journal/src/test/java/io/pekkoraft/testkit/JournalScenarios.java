package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Scenarios that run persistent actors and queries on three simulated hosts, mostly under short
 * faults in quick succession. A leader that is cut off or paused continues to receive the requests
 * of the readers on its own host, so the scenarios can reveal stale reads.
 */
public final class JournalScenarios {
  private static final int ROUNDS = 10;

  private JournalScenarios() {}

  private static Hosts run(long seed, int groups, Consumer<EntityLoad> scenario) {
    return Hosts.run(
        seed,
        3,
        groups,
        hosts -> {
          hosts.settle();
          var load = new EntityLoad(hosts);
          load.start(Duration.ofMillis(200));
          scenario.accept(load);
          load.finish();
        });
  }

  /** Actors write, restart, move and compete. No command fails, except in a competition. */
  public static void withoutFaults(long seed) {
    run(
        seed,
        1,
        load -> {
          for (var i = 0; i < 3 * ROUNDS; i++) {
            load.burst();
            load.projections.rewind(/* mayStall= */ true);
            load.hosts.runFor(Duration.ofMillis(100));
            load.projections.endStalls();
          }
        });
  }

  /** Transfers of leadership fail no command, and delay none for a second. */
  static void transfers(long seed) {
    run(
        seed,
        1,
        load -> {
          for (var i = 0; i < ROUNDS; i++) {
            strike(load, Fault.LEADERSHIP_TRANSFER, Duration.ZERO);
            load.hosts.runFor(Duration.ofMillis(300));
          }
        });
  }

  /**
   * Actors recover beside a leader whose clock is so slow that it has not noticed its successor.
   */
  static void deposedLeader(long seed) {
    run(
        seed,
        1,
        load -> {
          var hosts = load.hosts;
          var old = hosts.lastLeaderOf(Placement.groupName(0));
          load.expectFaults();
          old.process().clockRate(0.05);
          strike(load, Fault.ISOLATION, Duration.ofSeconds(3));
          for (var i = 0; i < 3 * ROUNDS; i++) {
            load.burst();
            hosts.runFor(Duration.ofMillis(100));
          }
          old.kill(); // Its timers would stay slow.
        });
  }

  /** The others down a silent or killed leader within 6.5 s, after it has stopped. */
  public static void failover(long seed) {
    Hosts.run(
        seed,
        3,
        1,
        hosts -> {
          hosts.configure("pekko-raft.downing.trust-refused-connections = off");
          hosts.settle();
          var load = new EntityLoad(hosts);
          load.start(Duration.ofMillis(200));
          load.expectFaults();
          var limit = Duration.ofMillis(6500);
          for (var fault : List.of(Fault.ISOLATION, Fault.KILL)) {
            hosts.runFor(Duration.ofSeconds(30)); // New members have longer leases.
            var member = hosts.lastLeaderOf(Placement.groupName(0)).cluster();
            strike(load, fault, limit);
            hosts.await("the leader's member is down", limit, member::isDown);
            hosts.settle();
          }
          assertThat(hosts.table().evictions())
              .extracting(Eviction::reason)
              .containsExactly(Eviction.Reason.LEASE_EXPIRED, Eviction.Reason.LEASE_EXPIRED);
          load.finish();
        });
  }

  /** One fault after the other hits the leader of the only group. */
  static void eachFault(long seed) {
    run(
        seed,
        1,
        load -> {
          load.expectFaults();
          for (var fault : Fault.ALL) {
            strike(load, fault, Duration.ofMillis(1500));
            load.hosts.runFor(Duration.ofSeconds(2));
            if (fault.losesData()) {
              load.hosts.settle();
            }
          }
        });
  }

  /** Short partitions lose replies and change the leader. Commands wait, but none fails. */
  public static void lostReplies(long seed) {
    run(
        seed,
        1,
        load -> {
          load.expectDelays();
          for (var i = 0; i < ROUNDS; i++) {
            strike(load, Fault.ISOLATION, Duration.ofMillis(700));
            load.hosts.runFor(Duration.ofSeconds(2));
          }
        });
  }

  /**
   * Leaders of three groups are cut off or stand still, while the clocks differ too little to be
   * corrected.
   */
  public static void skewedClocks(long seed) {
    run(
        seed,
        3,
        load -> {
          for (var host : load.hosts.all()) {
            host.setClockSkew(load.hosts.upTo(Duration.ofMillis(400)));
          }
          strikeAtRandom(load, List.of(Fault.ISOLATION, Fault.PAUSE, Fault.BUSY_ACTORS));
        });
  }

  /**
   * With three groups and agreeing clocks, each write follows all that were acknowledged before it.
   */
  static void oneClock(long seed) {
    run(
        seed,
        3,
        load -> {
          load.order.expectOneClock();
          strikeAtRandom(load, Fault.ALL.stream().filter(it -> !it.changesClock()).toList());
        });
  }

  /** Any faults. An odd seed has one group, and an even one three. */
  static Hosts chaos(long seed) {
    return run(
        seed,
        seed % 2 == 0 ? 3 : 1,
        load -> strikeAtRandom(load, load.hosts.faults().someOf(Fault.ALL)));
  }

  /** Like {@link #chaos}, while each deletion waits for a projection. No disk fills up. */
  static Hosts heldDeletions(long seed) {
    var fullDisks = List.of(Fault.NEARLY_FULL_DISK, Fault.FULL_DISK);
    var faults = Fault.ALL.stream().filter(it -> !fullDisks.contains(it)).toList();
    return Hosts.run(
        seed,
        3,
        seed % 2 == 0 ? 3 : 1,
        hosts -> {
          hosts.settle();
          var load = new EntityLoad(hosts);
          load.importSome();
          var projection = new LateProjection(load);
          load.keepBusy(Duration.ofMillis(200));
          strikeAtRandom(load, hosts.faults().someOf(faults));
          load.finish();
          projection.catchUp();
        });
  }

  private static void strikeAtRandom(EntityLoad load, List<Fault> faults) {
    var hosts = load.hosts;
    load.expectFaults();
    for (var i = 0; i < ROUNDS; i++) {
      strike(load, hosts.anyOf(faults), hosts.upTo(Duration.ofSeconds(4)));
      hosts.runFor(hosts.upTo(Duration.ofSeconds(2)));
      load.burst();
      load.projections.rewind(/* mayStall= */ false);
      hosts.runFor(hosts.upTo(Duration.ofSeconds(3)));
    }
  }

  /** Hits a leader while writes are under way. */
  private static void strike(EntityLoad load, Fault fault, Duration duration) {
    var hosts = load.hosts;
    var group = Placement.groupName(hosts.random().nextInt(hosts.groups()));
    load.burst();
    hosts.runFor(hosts.upTo(Duration.ofMillis(15)));
    hosts.faults().inject(fault, hosts.lastLeaderOf(group), duration);
  }
}
