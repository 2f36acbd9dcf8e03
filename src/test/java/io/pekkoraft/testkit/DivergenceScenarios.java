package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.apache.pekko.pattern.StatusReply;

/** Scenarios in which the states of peers differ, and an operator repairs the group. */
public final class DivergenceScenarios {
  private static final String FREQUENT_CHECKS = "monitoring.state-check.interval = 500ms\n";
  private static final Duration SETTLE = Duration.ofSeconds(3);
  private static final long CHANGED_FEE = 7;
  private static final List<ReadConsistency> CONSISTENCIES =
      List.of(
          ReadConsistency.linearizable(),
          ReadConsistency.follower(),
          ReadConsistency.stale(Duration.ofHours(1)),
          ReadConsistency.atLeast(LogIndex.of(2)));

  private DivergenceScenarios() {}

  private static int nextId(Cluster cluster) {
    return cluster.requests().size();
  }

  private static void charge(Cluster cluster) {
    cluster.replicate(new Till.Charge(nextId(cluster)), cluster.running().size());
  }

  private static List<Problem> differencesOf(Cluster cluster, PeerId peer) {
    return cluster.explain(peer).stream()
        .flatMap(explanation -> explanation.problems().stream())
        .filter(
            it -> it.kind() == Problem.Kind.STATE_DIVERGED && it.peer().equals(Optional.of(peer)))
        .toList();
  }

  private static List<PeerId> quarantined(Cluster cluster) {
    return cluster.running().stream()
        .filter(peer -> !differencesOf(cluster, peer).isEmpty())
        .toList();
  }

  private static void awaitQuarantined(Cluster cluster, Collection<PeerId> peers) {
    cluster.await(
        "exactly " + peers + " are quarantined",
        Duration.ofSeconds(20),
        () -> Set.copyOf(quarantined(cluster)).equals(Set.copyOf(peers)));
  }

  /** Sends a command and each kind of read to each peer for a while. */
  private static Set<Long> feesServed(Cluster cluster, Till till) {
    return till.feesAnswering(
        cluster,
        () -> {
          for (var round = 0; round < 40; round++) {
            for (var peer : cluster.running()) {
              cluster.propose(peer, new Till.Sell(nextId(cluster)));
              for (var consistency : CONSISTENCIES) {
                cluster.runFor(Duration.ofMillis(1));
                cluster.read(peer, new Till.CountSales(), consistency);
              }
            }
            cluster.runFor(Duration.ofMillis(40));
          }
        });
  }

  private static boolean tryRepair(Cluster cluster, PeerId source) {
    var replies = cluster.admin().repairState(source);
    cluster.await("the repair has ended", Duration.ofSeconds(30), () -> !replies.isEmpty());
    return replies.getFirst().isSuccess();
  }

  private static void repair(Cluster cluster, PeerId source) {
    assertThat(tryRepair(cluster, source)).as("the repair from %s succeeds", source).isTrue();
    cluster.runFor(SETTLE);
    awaitQuarantined(cluster, List.of());
    // A backup reads the newest file, which must not be that of a replaced state at the same index.
    for (var peer : cluster.running()) {
      assertThat(cluster.disk(peer).snapshots().committed())
          .as("the snapshots of %s", peer)
          .hasSize(1);
    }
  }

  /** Each peer leads once, so that the answers show the state of each. */
  private static void requireFeesEverywhere(Cluster cluster, Till till, long fees) {
    for (var peer : cluster.peers()) {
      cluster.admin().transfer(cluster.awaitLeader(), Optional.of(peer));
      assertThat(feesServed(cluster, till)).containsExactly(fees);
    }
    assertThat(quarantined(cluster)).isEmpty();
  }

  /** The states are first compared under a new leader, which has answered no command. */
  public static void formerLeaderHasAnswered(long seed) {
    Till.run(
        seed,
        3,
        "",
        (cluster, till) -> {
          var former = cluster.awaitLeader();
          var successor = cluster.others(former).getFirst();
          till.setFee(former, CHANGED_FEE);
          till.setFee(successor, CHANGED_FEE + 1);
          charge(cluster);

          cluster.admin().transfer(former, Optional.of(successor));

          awaitQuarantined(cluster, cluster.peers());
          assertThat(cluster.peers())
              .filteredOn(peer -> differencesOf(cluster, peer).toString().contains("As the leader"))
              .containsExactly(former);
        });
  }

  /** The states are compared while all handlers are many entries behind the commit index. */
  public static void underLoad(long seed) {
    var interval = Duration.ofMillis(20);
    ScopedValue.where(NodeConfig.HANDLERS_IN_PLACE, false)
        .run(() ->
            Till.run(
                seed,
                3,
                FREQUENT_CHECKS + "max-apply-batch = 2",
                (cluster, till) -> {
                  var leader = cluster.awaitLeader();
                  var wrong = cluster.others(leader).getFirst();
                  till.setFee(wrong, CHANGED_FEE);
                  cluster.peers().forEach(peer -> cluster.slowHandler(peer, interval));
                  for (var sent = 0; sent < 100; sent++) {
                    cluster.propose(leader, new Till.Charge(nextId(cluster)));
                    cluster.runFor(sent < 10 ? Duration.ZERO : interval);
                  }
                  assertThat(quarantined(cluster)).containsExactly(wrong);
                  cluster.peers().forEach(peer -> cluster.slowHandler(peer, Duration.ZERO));
                  cluster.runFor(SETTLE);
                  repair(cluster, leader);
                }));
  }

  /** The leader's handler was changed. The majority takes over, and its state repairs the group. */
  public static void outvotedLeader(long seed) {
    Till.run(
        seed,
        3,
        FREQUENT_CHECKS,
        (cluster, till) -> {
          var wrong = cluster.awaitLeader();
          till.setFee(wrong, CHANGED_FEE);
          charge(cluster);
          awaitQuarantined(cluster, List.of(wrong));
          assertThat(feesServed(cluster, till)).containsExactly(Till.FEE);

          cluster.admin().transfer(cluster.awaitLeader(), Optional.of(wrong));
          cluster.restart(wrong);
          assertThat(feesServed(cluster, till)).containsExactly(Till.FEE);
          assertThat(cluster.awaitLeader()).isNotEqualTo(wrong);

          // The group remembers the difference, and keeps the peer, also while that peer is down.
          cluster.crash(wrong);
          cluster.restart(cluster.awaitLeader());
          cluster.runFor(SETTLE);
          var version = cluster.members().orElseThrow().version();
          var removal =
              cluster
                  .admin()
                  .change(
                      cluster.awaitLeader(),
                      new MembershipChange(
                          PeerId.setOf(), PeerId.setOf(wrong.value()), PeerId.setOf(), version));
          cluster.await("the removal has ended", () -> removal.get().isPresent());
          assertThat(removal.get().orElseThrow().isError()).as("the removal is refused").isTrue();
          assertThat(removal.get().orElseThrow().getError()).hasMessageContaining("repair-state");
          assertThat(cluster.explain(cluster.awaitLeader()).orElseThrow().problems())
              .anyMatch(it ->
                  it.kind() == Problem.Kind.STATE_DIVERGED && it.peer().equals(Optional.of(wrong)));

          cluster.start(wrong);
          repair(cluster, cluster.others(wrong).getFirst());
          requireFeesEverywhere(cluster, till, Till.FEE);
          assertThat(cluster.disk(wrong).snapshots().keptAside()).isPresent();
        });
  }

  /** The minority is right. A peer that is down during the repair receives its state later. */
  public static void rightMinority(long seed) {
    Till.run(
        seed,
        3,
        FREQUENT_CHECKS,
        (cluster, till) -> {
          var right = cluster.others(cluster.awaitLeader()).getFirst();
          cluster.others(right).forEach(peer -> till.setFee(peer, CHANGED_FEE));
          charge(cluster);
          awaitQuarantined(cluster, List.of(right));
          var absent = cluster.others(right, cluster.awaitLeader()).getFirst();
          cluster.runFor(SETTLE);
          cluster.crash(absent);

          repair(cluster, right);
          assertThat(feesServed(cluster, till)).containsExactly(Till.FEE);

          cluster.start(absent);
          cluster.runFor(SETTLE);
          requireFeesEverywhere(cluster, till, Till.FEE);
        });
  }

  /** All states differ. They survive a restart with a corrected handler, and none is served. */
  public static void noMajority(long seed) {
    Till.run(
        seed,
        3,
        FREQUENT_CHECKS,
        (cluster, till) -> {
          var peers = List.copyOf(cluster.peers());
          peers.forEach(peer -> till.setFee(peer, 10 + peers.indexOf(peer)));
          charge(cluster);
          awaitQuarantined(cluster, peers);
          assertThat(feesServed(cluster, till)).isEmpty();
          assertThat(cluster.leader()).isEmpty();

          peers.forEach(peer -> till.setFee(peer, Till.FEE));
          peers.forEach(cluster::restart);
          assertThat(feesServed(cluster, till)).isEmpty();

          var chosen = (int) (seed % 3);
          repair(cluster, peers.get(chosen));
          requireFeesEverywhere(cluster, till, 10 + chosen);
        });
  }

  /** A peer crashes before the snapshot that would record its quarantine. */
  public static void quarantineWithoutSnapshot(long seed) {
    Till.run(
        seed,
        3,
        FREQUENT_CHECKS,
        (cluster, till) -> {
          var wrong = cluster.others(cluster.awaitLeader()).getFirst();
          till.setFee(wrong, CHANGED_FEE);
          charge(cluster);
          cluster.await(
              "the peer has a snapshot",
              () -> {
                cluster.ask(
                    wrong, ClientMessage.TakeSnapshot::new, (StatusReply<LogPosition> _) -> {});
                return cluster.disk(wrong).snapshots().newest().isPresent();
              });
          cluster.runFor(Duration.ofMillis(20));
          cluster.disk(wrong).snapshots().refuseNew(true);
          awaitQuarantined(cluster, List.of(wrong));
          cluster.runFor(Duration.ofMillis(100));

          cluster.isolate(wrong);
          cluster.restart(wrong);
          assertThat(feesServed(cluster, till)).containsExactly(Till.FEE);

          cluster.disk(wrong).snapshots().refuseNew(false);
          cluster.heal();
          repair(cluster, cluster.awaitLeader());
        });
  }

  /** All peers are killed, and restart with a handler that was changed without a new version. */
  public static void changedHandlerOnAllPeers(long seed) {
    Till.run(
        seed,
        seed % 2 == 0 ? 1 : 3,
        "",
        (cluster, till) -> {
          charge(cluster);
          cluster.runFor(SETTLE);
          restartAllWithFee(cluster, till, CHANGED_FEE);
          assertThat(feesServed(cluster, till)).isEmpty();
          awaitQuarantined(cluster, cluster.peers());
          assertThat(differencesOf(cluster, cluster.peers().first()).getFirst().text())
              .contains("StateMachine.version()");
          cluster
              .peers()
              .forEach(peer ->
                  cluster.ask(
                      peer, ClientMessage.TakeSnapshot::new, (StatusReply<LogPosition> _) -> {}));
          cluster.runFor(SETTLE);

          restartAllWithFee(cluster, till, Till.FEE);
          requireFeesEverywhere(cluster, till, Till.FEE);

          restartAllWithFee(cluster, till, CHANGED_FEE);
          awaitQuarantined(cluster, cluster.peers());
          repair(cluster, cluster.peers().last());
          requireFeesEverywhere(cluster, till, CHANGED_FEE);
        });
  }

  private static void restartAllWithFee(Cluster cluster, Till till, long fee) {
    cluster.peers().forEach(peer -> till.setFee(peer, fee));
    cluster.peers().forEach(cluster::restart);
  }

  /** One killed peer restarts with a changed handler. It keeps its log until the repair. */
  public static void changedHandlerOnOnePeer(long seed) {
    Till.run(
        seed,
        3,
        "",
        (cluster, till) -> {
          charge(cluster);
          cluster.runFor(SETTLE);
          var changed = cluster.awaitLeader();
          till.setFee(changed, CHANGED_FEE);
          cluster.restart(changed);
          assertThat(feesServed(cluster, till)).containsExactly(Till.FEE);
          cluster.runFor(SETTLE);
          assertThat(quarantined(cluster)).containsExactly(changed);

          repair(cluster, cluster.awaitLeader());
          requireFeesEverywhere(cluster, till, Till.FEE);
        });
  }

  /** Some handlers draw random numbers. Then come random faults, also during the repair. */
  public static void chaos(long seed) {
    var size = seed % 4 == 0 ? 5 : 3;
    Till.run(
        seed,
        size,
        Chaos.settings(seed) + "\n" + FREQUENT_CHECKS,
        (cluster, till) -> {
          var random = cluster.random();
          var peers = new ArrayList<>(cluster.peers());
          Collections.shuffle(peers, random);
          var wrong = peers.subList(0, 1 + random.nextInt(size));
          var hasMajority = 2 * wrong.size() < size;
          cluster.runFor(SETTLE);
          wrong.forEach(till::makeNondeterministic);
          charge(cluster);
          awaitQuarantined(cluster, hasMajority ? wrong : peers);
          cluster.runFor(Duration.ofSeconds(1));
          wrong.forEach(peer -> till.setFee(peer, Till.FEE));

          var served = till.feesAnswering(cluster, () -> injectFaults(cluster));
          // A state from before the charge is merely stale.
          assertThat(served).isSubsetOf(hasMajority ? Set.of(0L, Till.FEE) : Set.of(0L));

          cluster.admin().repairState(peers.get(random.nextInt(size)));
          injectFaults(cluster);
          cluster.healAndStartAll();
          cluster.runFor(Duration.ofSeconds(25));
          Collections.shuffle(peers, random);
          assertThat(peers.stream().anyMatch(peer -> tryRepair(cluster, peer)))
              .as("a repair succeeds")
              .isTrue();
          cluster.runFor(Duration.ofSeconds(10));
          awaitQuarantined(cluster, List.of());
          assertThat(feesServed(cluster, till)).hasSize(1);
        });
  }

  private static void injectFaults(Cluster cluster) {
    Chaos.run(
        cluster,
        Duration.ofSeconds(5),
        new Chaos.Workload() {
          @Override
          public Command<?> command(int number, RandomGenerator random) {
            return new Till.Sell(nextId(cluster));
          }

          @Override
          public Optional<Query<?>> query(RandomGenerator random) {
            return random.nextBoolean() ? Optional.of(new Till.CountSales()) : Optional.empty();
          }

          @Override
          public boolean allowsMembershipChanges() {
            return false;
          }
        });
  }
}
