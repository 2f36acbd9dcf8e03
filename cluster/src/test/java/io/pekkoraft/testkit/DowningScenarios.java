package io.pekkoraft.testkit;

import static io.pekkoraft.testkit.DowningCluster.HOSTS;
import static io.pekkoraft.testkit.DowningCluster.nanos;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.downing.rules.MemberState.Status;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Scenarios for quorum-based downing, which run on a {@link DowningCluster}. In every scenario, a
 * member must have stopped before the other members remove it.
 */
public final class DowningScenarios {
  /** Leaves 1.5 s of an outage of 8 s for Cluster Sharding to recover the entities. */
  private static final double FAILOVER_SECONDS = 6.5;

  private DowningScenarios() {}

  private static void settled(long seed, int disks, Consumer<DowningCluster> scenario) {
    DowningCluster.run(
        seed,
        disks,
        false,
        cluster -> {
          cluster.runFor(35);
          scenario.accept(cluster);
        });
  }

  private static int anyHost(DowningCluster cluster) {
    return HOSTS.get(cluster.random.nextInt(HOSTS.size()));
  }

  private static List<Integer> someHosts(DowningCluster cluster) {
    return HOSTS.stream().filter(host -> cluster.random.nextBoolean()).toList();
  }

  private static void requireRemoved(DowningCluster cluster, int host, double seconds) {
    var victim = cluster.on(host);
    cluster.require(victim + " is removed", seconds, () -> !cluster.members.contains(victim));
    assertThat(cluster.selfDowned).as("the hosts that have downed themselves").isSubsetOf(host);
  }

  private static void requireNoEviction(DowningCluster cluster) {
    cluster.runFor(20);
    assertThat(cluster.selfDowned).as("the hosts that have downed themselves").isEmpty();
    assertThat(cluster.committed.evictions()).as("the evictions").isEmpty();
  }

  /** Bursts of overlapping faults. After each, all hosts must be in one cluster again. */
  static DowningCluster chaos(long seed) {
    return DowningCluster.run(
        seed,
        3 + Math.floorMod(seed, 3),
        seed % 2 == 0,
        cluster -> {
          var random = cluster.random;
          for (var burst = 0; burst < 3; burst++) {
            cluster.runFor(random.nextDouble(40));
            cluster.hasRelays = random.nextBoolean();
            for (var left = random.nextInt(1, 12); left > 0; left--) {
              injectFault(cluster, anyHost(cluster));
              cluster.runFor(random.nextDouble(random.nextBoolean() ? 2 : 20));
            }
            cluster.heal();
            cluster.loss = 0;
            cluster.maxDelaySeconds = 0.01;
            cluster.require(
                "one cluster of all hosts",
                120,
                () -> {
                  HOSTS.forEach(cluster::start);
                  return cluster.isOneCluster();
                });
          }
        });
  }

  private static void injectFault(DowningCluster cluster, int host) {
    var random = cluster.random;
    var process = cluster.on(host);
    var later = cluster.world.now() + nanos(random.nextDouble(20));
    List<Runnable> faults =
        List.of(
            process::kill,
            process::losePower,
            () -> {
              process.kill();
              cluster.start(host);
            },
            () -> HOSTS.forEach(cluster::start),
            () -> process.pause(random.nextDouble(15)),
            () ->
                someHosts(cluster).forEach(other -> cluster.on(other).pause(random.nextDouble(8))),
            () -> cluster.partition(someHosts(cluster)),
            () -> cluster.partition(List.of(host)),
            () -> cluster.cut(host, anyHost(cluster)),
            () -> someHosts(cluster).forEach(other -> cluster.cutOneWay(host, other)),
            () -> someHosts(cluster).forEach(other -> cluster.cutOneWay(other, host)),
            cluster::heal,
            cluster::heal,
            () -> HOSTS.forEach(target -> cluster.moveVoter(host, target)),
            () -> HOSTS.forEach(source -> cluster.moveVoter(source, host)),
            () -> cluster.resizeVoters(host),
            () -> process.diskStalledUntil = later,
            () -> cluster.leaderlessUntil = later,
            () -> cluster.loss = random.nextDouble(0.5),
            () -> cluster.maxDelaySeconds = random.nextDouble(0.01, 3));
    faults.get(random.nextInt(faults.size())).run();
  }

  /** No member is removed while it runs, and a failed one is removed within seconds. */
  public static void failures(long seed) {
    failedMember(seed);
    firewall(seed);
    downedEarly(seed);
    trustedRefusal(seed);
  }

  /** A killed or isolated member is removed within 6.5 s, even if it exits. */
  static void failedMember(long seed) {
    var host = 1 + Math.floorMod(seed, HOSTS.size());
    for (var status : List.of(Status.UP, Status.EXITING)) {
      for (var isKilled : List.of(true, false)) {
        settled(
            seed,
            3,
            cluster -> {
              cluster.on(host).status = status;
              cluster.runFor(cluster.random.nextDouble(0.5, 1.5));
              if (isKilled) {
                cluster.on(host).kill();
              } else {
                cluster.partition(List.of(host));
              }
              requireRemoved(cluster, host, FAILOVER_SECONDS);
            });
      }
    }
  }

  /** With trust in refused connections, a killed member is removed within 1.5 s. */
  static void trustedRefusal(long seed) {
    var host = 1 + Math.floorMod(seed, HOSTS.size());
    for (var status : List.of(Status.UP, Status.EXITING)) {
      DowningCluster.run(
          seed,
          3,
          true,
          cluster -> {
            cluster.runFor(35);
            cluster.on(host).status = status;
            cluster.runFor(0.5);
            cluster.on(host).kill();
            requireRemoved(cluster, host, 1.5);
            assertThat(cluster.committed.evictions()).hasSize(status == Status.UP ? 1 : 0);
          });
    }
  }

  /** An operator, or a second process with the same address, downs a member that is cut off. */
  static void downedEarly(long seed) {
    for (var isSuperseded : List.of(false, true)) {
      settled(
          seed,
          3,
          cluster -> {
            var victim = cluster.on(4);
            cluster.partition(List.of(4));
            victim.status = Status.DOWN;
            victim.isSuperseded = isSuperseded;
            requireRemoved(cluster, 4, FAILOVER_SECONDS);
            assertThat(cluster.committed.evictions())
                .as("the evictions before the removal, which fence the member")
                .hasSize(1);
          });
    }
  }

  /** The placement group grows to five voters, and then two of its first three are killed. */
  public static void fiveVoters(long seed) {
    settled(
        seed,
        5,
        cluster -> {
          for (var host : List.of(4, 5)) {
            cluster.resizeVoters(host);
            cluster.require("host " + host + " votes", 60, () -> cluster.voters().contains(host));
          }
          cluster.runFor(2);
          var killed = List.of(1 + Math.floorMod(seed, 3), 1 + Math.floorMod(seed + 1, 3));
          killed.forEach(host -> cluster.on(host).kill());
          cluster.runFor(30);

          assertThat(cluster.selfDowned).as("the hosts that have downed themselves").isEmpty();
          assertThat(cluster.members).hasSize(3).noneMatch(member -> killed.contains(member.host));
        });
  }

  /** A member is isolated before it has a placement table. */
  public static void withoutFirstLease(long seed) {
    settled(
        seed,
        3,
        cluster -> {
          cluster.on(5).kill();
          requireRemoved(cluster, 5, FAILOVER_SECONDS);
          cluster.start(5);
          cluster.on(5).diskStalledUntil = Long.MAX_VALUE;
          cluster.runFor(30);
          assertThat(cluster.isOneCluster()).isTrue();
          cluster.partition(List.of(5));
          requireRemoved(cluster, 5, 32);
        });
  }

  /** A firewall rejects the connections of a running member. */
  static void firewall(long seed) {
    DowningCluster.run(
        seed,
        3,
        false,
        cluster -> {
          cluster.runFor(35);
          cluster.partition(List.of(4));
          cluster.on(4).refuseConnections();
          requireRemoved(cluster, 4, FAILOVER_SECONDS);
        });
  }

  /** The other members learn an eviction before they take over, unless that takes too long. */
  static void uninformedSuccessor(long seed) {
    settled(
        seed,
        4,
        cluster -> {
          cluster.on(4).diskStalledUntil = Long.MAX_VALUE;
          cluster.on(5).kill();
          cluster.runFor(8);
          assertThat(cluster.members).as("the members").contains(cluster.on(5));
          requireRemoved(cluster, 5, 3);
        });
  }

  /** An operator downs a running member, which Pekko's gossip does not reach. */
  static void downedByOperator(long seed) {
    settled(
        seed,
        3,
        cluster -> {
          cluster.on(4).status = Status.DOWN;
          cluster.require("the member stops", 2, () -> !cluster.on(4).stays());
          assertThat(cluster.committed.evictions())
              .extracting(Eviction::reason)
              .containsExactly(Eviction.Reason.DOWNED);
        });
  }

  /**
   * Only one end of a cut link stops, however often it is restarted. Its gossip reaches the others.
   */
  static void cutLink(long seed) {
    settled(
        seed,
        3,
        cluster -> {
          var one = anyHost(cluster);
          var other = 1 + (one + cluster.random.nextInt(4)) % 5;
          cluster.cutOneWay(one, other);
          cluster.require("an eviction", 12, () -> !cluster.selfDowned.isEmpty());
          cluster.runFor(70);
          assertThat(Set.copyOf(cluster.selfDowned))
              .as("the ended hosts")
              .hasSize(1)
              .isSubsetOf(one, other);
        });
  }

  /** A slow start, short pauses, loss, an election, moving voters, and a pause of all hosts. */
  public static void harmlessFaults(long seed) {
    DowningCluster.run(
        seed,
        5,
        false,
        cluster -> {
          cluster.loss = 0.03;
          cluster.maxDelaySeconds = 5;
          cluster.runFor(40);
          cluster.maxDelaySeconds = 0.01;
          cluster.runFor(35);
          for (var round = 0; round < 5; round++) {
            someHosts(cluster).forEach(host -> cluster.on(host).pause(2));
            cluster.runFor(3);
          }
          cluster.leaderlessUntil = cluster.world.now() + nanos(19);
          requireNoEviction(cluster);
          cluster.moveVoter(1, 4);
          requireNoEviction(cluster);
          cluster.moveVoter(2, 5);
          requireNoEviction(cluster);
          var seconds = cluster.random.nextDouble(4, 100);
          HOSTS.forEach(host -> cluster.on(host).pause(seconds + cluster.random.nextDouble(2)));
          cluster.runFor(seconds);
          requireNoEviction(cluster);
        });
  }
}
