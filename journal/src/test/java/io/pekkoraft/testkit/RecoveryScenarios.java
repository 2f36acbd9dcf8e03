package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Scenarios in which groups on simulated hosts lose their quorum and a {@link RecoveryOperator}
 * recovers them. The {@link RecoveryOracle} checks that only the announced writes are lost.
 */
public final class RecoveryScenarios {
  private static final int COMMANDS = 8;

  /** These faults lose no data and leave the clocks alone, so only the disaster loses writes. */
  private static final List<Fault> FAULTS =
      List.of(
          Fault.KILL,
          Fault.POWER_LOSS,
          Fault.PAUSE,
          Fault.BUSY_ACTORS,
          Fault.LEADERSHIP_TRANSFER,
          Fault.ISOLATION,
          Fault.ONE_WAY_CUT,
          Fault.SLOW_LINKS,
          Fault.UNRELIABLE_LINKS,
          Fault.SLOW_DISK,
          Fault.STALLED_DISK,
          Fault.OUTDATED_TABLE);

  /** What has really happened to the nodes that the operator takes for lost. */
  private enum Disaster {
    /** The nodes are gone with their disks. */
    DESTROYED,
    /** The nodes have been started again with empty disks. */
    EMPTIED,
    /** The nodes have stopped, and may start again with their data. */
    STOPPED,
    /** The nodes still run, and may accept writes of their own. */
    CUT_OFF
  }

  private final RecoveryOperator operator;
  private final Hosts hosts;
  private final SplittableRandom random;
  private final List<Fault> faults;

  /** All plans so far, so that the operator can confirm an outdated one. */
  private final List<RecoveryOperator.Proposal> proposals = new ArrayList<>();

  private RecoveryScenarios(RecoveryOperator operator) {
    this.operator = operator;
    this.hosts = operator.hosts;
    this.random = hosts.random();
    this.faults = hosts.faults().someOf(FAULTS);
  }

  /**
   * One or two disasters strike three to five hosts. After each, the operator issues random
   * commands under faults, and then follows the guide.
   */
  public static Hosts chaos(long seed) {
    return RecoveryOperator.run(
        seed,
        3 + Math.floorMod(seed, 3),
        Math.floorMod(seed, 4) == 0 ? 3 : 1,
        operator -> {
          var scenario = new RecoveryScenarios(operator);
          scenario.surviveDisaster();
          if (scenario.random.nextInt(3) == 0) {
            scenario.surviveDisaster();
          }
        });
  }

  private Duration upTo(int seconds) {
    return hosts.upTo(Duration.ofSeconds(seconds));
  }

  private void surviveDisaster() {
    hosts.faults().inject(hosts.anyOf(faults), hosts.anyOf(hosts.all()), upTo(3));
    hosts.faults().awaitEnd();
    var victims = new ArrayList<>(hosts.all());
    // New nodes whose seed nodes are all new too would found a cluster of their own.
    victims.remove(hosts.host(random.nextInt(1, hosts.seeds().size() + 1)));
    for (var i = random.nextInt(hosts.all().size() - 2); i > 0; i--) {
      victims.remove(hosts.anyOf(victims));
    }
    var disaster = hosts.anyOf(List.of(Disaster.values()));
    strike(disaster, victims);
    hosts.runFor(upTo(8));
    for (var i = random.nextInt(COMMANDS); i > 0; i--) {
      issueRandomCommand(victims);
      hosts.runFor(random.nextBoolean() ? hosts.upTo(Duration.ofMillis(100)) : upTo(4));
    }
    if (disaster != Disaster.DESTROYED && random.nextBoolean()) {
      hosts.faults().awaitEnd();
      hosts.network().heal();
      operator.startLostNodes();
      hosts.runFor(upTo(10));
    }
    operator.followGuide();
  }

  /** Some hosts fall behind first, so that the remaining replicas differ and lack writes. */
  private void strike(Disaster disaster, List<Host> victims) {
    var mend = hosts.partition(hosts.all().stream().filter(it -> random.nextInt(3) == 0).toList());
    hosts.runFor(upTo(3));
    if (disaster == Disaster.CUT_OFF) {
      hosts.partition(victims);
    } else {
      victims.forEach(Host::losePower);
    }
    mend.run();
    operator.giveUp(victims, disaster == Disaster.EMPTIED);
  }

  private void issueRandomCommand(List<Host> victims) {
    var server = hosts.anyOf(operator.survivors());
    switch (random.nextInt(10)) {
      case 0 -> hosts.faults().inject(hosts.anyOf(faults), server, upTo(6));
      case 1 -> planWithWrongNames(server);
      case 2 -> operator.declareLost(server, hosts.anyOf(victims).toString());
      case 3 -> plan(server); // The operator declines, and may confirm it much later.
      case 4 -> {
        if (!proposals.isEmpty()) {
          operator.confirm(server, hosts.anyOf(proposals));
        }
      }
      case 5 ->
          plan(server)
              .ifPresent(it -> operator.survivors().forEach(each -> operator.send(each, it)));
      case 6, 7 -> plan(server).ifPresent(it -> confirmAndCrash(server, it));
      default -> plan(server).ifPresent(it -> operator.confirm(server, it));
    }
  }

  private Optional<RecoveryOperator.Proposal> plan(Host server) {
    var proposal = operator.plan(server, operator.lostNodesKnownTo(server));
    proposal.ifPresent(proposals::add);
    return proposal;
  }

  private void planWithWrongNames(Host server) {
    operator.plan(
        server,
        hosts.all().stream()
            .filter(it -> random.nextBoolean())
            .map(Host::toString)
            .collect(Collectors.toCollection(TreeSet::new)));
  }

  /** A node loses its power while the command runs, or while the replicas are rebuilt. */
  private void confirmAndCrash(Host server, RecoveryOperator.Proposal proposal) {
    var result = operator.send(server, proposal);
    if (random.nextBoolean()) {
      hosts.world().runUntil(result::isDone, hosts.time().plusSeconds(10).toNanos());
    }
    hosts.runFor(hosts.upTo(Duration.ofMillis(hosts.anyOf(List.of(3, 300, 3000)))));
    var victim = random.nextBoolean() ? server : hosts.anyOf(operator.survivors());
    hosts.faults().inject(Fault.POWER_LOSS, victim, upTo(3));
  }

  /** Two of three nodes are destroyed, after the third has missed their last writes. */
  public static void laggingSurvivor(long seed) {
    RecoveryOperator.run(
        seed,
        3,
        1,
        operator -> {
          var hosts = operator.hosts;
          var victims = List.of(hosts.host(1), hosts.host(2));
          hosts.partition(victims);
          hosts.runFor(Duration.ofSeconds(3));
          victims.forEach(Host::losePower);
          operator.giveUp(victims, /* areEmptied= */ false);
          operator.followGuide();
        });
  }

  /**
   * Only the leader survives, after it was cut off and has appended a write that it can't commit.
   * The others may have acknowledged writes since the partition, so the plan must show an earlier
   * time. It must still do so after a restart, when the peer has forgotten its commit index.
   */
  public static void deposedSurvivor(long seed) {
    RecoveryOperator.run(
        seed,
        3,
        1,
        operator -> {
          var hosts = operator.hosts;
          var survivor = hosts.lastLeaderOf(Placement.groupName(0));
          for (var i = 0; i < 6; i++) {
            operator.oracle.write(survivor);
            hosts.runFor(Duration.ofMillis(100));
          }
          hosts.partition(List.of(survivor));
          var cutOffAt = operator.oracle.trueTime();
          hosts.runFor(Duration.ofMillis(10));
          operator.oracle.write(survivor);
          hosts.runFor(Duration.ofSeconds(3));
          var victims = hosts.all().stream().filter(it -> it != survivor).toList();
          victims.forEach(Host::losePower);
          operator.giveUp(victims, /* areEmptied= */ false);

          hosts.runFor(Duration.ofSeconds(3)); // The node has not yet shut down as a minority.
          var beforeRestart = timeInPlan(operator, survivor);
          survivor.kill();
          survivor.start();
          hosts.runFor(Duration.ofSeconds(10));
          var afterRestart = timeInPlan(operator, survivor);

          assertThat(beforeRestart).isBetween(cutOffAt.minusMillis(101), cutOffAt);
          assertThat(afterRestart).isBetween(cutOffAt.minusMillis(501), cutOffAt);
          operator.followGuide();
        });
  }

  /** The time that a plan shows for the first event group; null if it shows none. */
  private static Instant timeInPlan(RecoveryOperator operator, Host server) {
    var proposal = operator.plan(server, operator.lostNodesKnownTo(server)).orElseThrow();
    return proposal.plan().groups().stream()
        .filter(it -> it.name().equals(Placement.groupName(0)))
        .flatMap(it -> it.lastWrite().stream())
        .findAny()
        .orElse(null);
  }

  /** Three of five replicas are lost. Of the other two, only one has the last writes. */
  public static void unequalSurvivors(long seed) {
    RecoveryOperator.run(
        seed,
        5,
        1,
        operator -> {
          var proposal = planWithUnequalSurvivors(operator);
          assertThat(proposal.plan().groups())
              .filteredOn(it -> it.name().equals(Placement.groupName(0)))
              .extracting(RecoveryPlan.Group::node)
              .containsExactly("n2");
          operator.followGuide();
        });
  }

  private static RecoveryOperator.Proposal planWithUnequalSurvivors(RecoveryOperator operator) {
    var hosts = operator.hosts;
    hosts.repeat(
        "each host has a replica",
        () -> hosts.host(1).operate(it -> it.setReplicas(5)),
        () -> hosts.table().replicas() == 5);
    hosts.awaitNoProblem();
    hosts.partition(List.of(hosts.host(1)));
    hosts.runFor(Duration.ofSeconds(3));
    var victims = hosts.all().subList(2, 5);
    victims.forEach(Host::losePower);
    operator.giveUp(victims, /* areEmptied= */ false);
    hosts.network().heal();
    hosts.runFor(Duration.ofSeconds(20));
    return operator.plan(hosts.host(1), Set.of("n3", "n4", "n5")).orElseThrow();
  }

  /**
   * A recovery chooses the replicas of n2, which is destroyed before it has founded the new groups.
   * The second recovery must continue from the outdated replicas of n1, which no longer run.
   */
  public static void founderIsLost(long seed) {
    RecoveryOperator.run(
        seed,
        5,
        1,
        operator -> {
          var hosts = operator.hosts;
          var server = hosts.host(1);
          assertThat(operator.confirm(server, planWithUnequalSurvivors(operator))).isTrue();
          hosts.host(2).losePower();
          operator.giveUp(List.of(hosts.host(2)), /* areEmptied= */ false);
          hosts.runFor(Duration.ofSeconds(20));

          var plan = operator.plan(server, Set.of("n2")).orElseThrow().plan();

          assertThat(plan.groups())
              .filteredOn(it -> it.last().isPresent())
              .extracting(RecoveryPlan.Group::name)
              .as("the groups that keep their data")
              .contains(Placement.groupName(0), RecoveryOracle.MACHINE_GROUP);
          operator.followGuide();
        });
  }

  /** All seed nodes return with empty disks. They must not create a second store beside n4. */
  public static void allSeedsAreEmptied(long seed) {
    RecoveryOperator.run(
        seed,
        4,
        3,
        operator -> {
          var hosts = operator.hosts;
          var id = hosts.table().id();
          operator.giveUp(hosts.all().subList(0, 3), /* areEmptied= */ true);
          hosts.runFor(Duration.ofSeconds(30));

          assertThat(hosts.all().stream().flatMap(it -> it.table().stream()).map(it -> it.id()))
              .as("the ids of the placement tables")
              .containsOnly(id);
          operator.followGuide();
        });
  }

  /** Two nodes start again with their data after a recovery has given them up, and are refused. */
  public static void lostNodesReturn(long seed) {
    RecoveryOperator.run(
        seed,
        3,
        1,
        operator -> {
          var hosts = operator.hosts;
          var server = hosts.host(3);
          var victims = List.of(hosts.host(1), hosts.host(2));
          victims.forEach(Host::losePower);
          operator.giveUp(victims, /* areEmptied= */ false);
          hosts.runFor(Duration.ofSeconds(20));
          var proposal = operator.plan(server, Set.of("n1", "n2")).orElseThrow();
          assertThat(operator.confirm(server, proposal)).isTrue();
          operator.startLostNodes();
          hosts.await(
              "the lost nodes are refused",
              () -> victims.stream().allMatch(RecoveryScenarios::isRefused));
          operator.followGuide();
        });
  }

  private static boolean isRefused(Host host) {
    var node = io.pekkoraft.internal.node.Node.get(host.process().system());
    return node.placement().refused().toCompletableFuture().isDone();
  }

  /**
   * A machine group loses its quorum, while the placement group keeps its own and begins to replace
   * a lost replica. The empty replica of that move must not keep the group from being recovered.
   */
  public static void moveWithoutQuorum(long seed) {
    moveWithoutQuorum(seed, /* restartsTarget= */ false);
  }

  /**
   * Like {@link #moveWithoutQuorum(long)}, but the target of the move restarts. Its journal is then
   * no longer empty, because the peer has stored its identity while it waited to be added.
   */
  public static void restartedMoveTarget(long seed) {
    moveWithoutQuorum(seed, /* restartsTarget= */ true);
  }

  private static void moveWithoutQuorum(long seed, boolean restartsTarget) {
    RecoveryOperator.run(
        seed,
        5,
        3,
        operator -> {
          var hosts = operator.hosts;
          var group = RecoveryOracle.MACHINE_GROUP;
          var victims =
              hosts.all().stream()
                  .filter(it -> hosts.groupsOn(it).contains(group))
                  .limit(2)
                  .toList();
          operator.giveUp(victims, /* areEmptied= */ true);
          hosts.await(
              "a replica of the machine group is being moved",
              () -> hosts.table().moves().stream().anyMatch(it -> it.group().equals(group)));
          if (restartsTarget) {
            hosts.runFor(Duration.ofSeconds(3));
            var move =
                hosts.table().moves().stream()
                    .filter(it -> it.group().equals(group))
                    .findFirst()
                    .orElseThrow();
            var dataDir = hosts.table().dataDirs().get(move.to()).id();
            for (var host : hosts.all()) {
              if (host.dataDirId().equals(dataDir)) {
                host.kill();
                host.start();
              }
            }
          }
          operator.followGuide();
        });
  }

  /**
   * The operator gets a plan while two nodes are cut off. They return, write on and are then
   * destroyed. The first plan no longer describes the recovery, so the node must reject it.
   */
  public static void outdatedPlan(long seed) {
    RecoveryOperator.run(
        seed,
        3,
        1,
        operator -> {
          var hosts = operator.hosts;
          var server = hosts.host(3);
          var victims = List.of(hosts.host(1), hosts.host(2));
          var mend = hosts.partition(victims);
          hosts.runFor(Duration.ofSeconds(8));
          var outdated = operator.plan(server, Set.of("n1", "n2")).orElseThrow();
          mend.run();
          hosts.awaitNoProblem();
          assertThat(operator.confirm(server, outdated)).as("answering nodes are lost").isFalse();
          victims.forEach(Host::losePower);
          operator.giveUp(victims, /* areEmptied= */ false);
          hosts.runFor(Duration.ofSeconds(20));
          assertThat(operator.plan(server, Set.of("n1"))).as("a plan without n2").isEmpty();
          assertThat(operator.confirm(server, outdated)).as("an old plan is accepted").isFalse();
          operator.followGuide();
        });
  }
}
