package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FourEventLoops;
import io.pekkoraft.TestMatrix;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import shop.Sales;
import shop.WitnessedShop;

/**
 * Injects kills, pauses and partitions into five processes of the reference application (the sample
 * shop), which run under a supervisor and of which n4 and n5 have no disk. The test fails as soon
 * as a node exits that the current fault does not affect.
 *
 * <p>By default, the main faults are a partition, the kill of a node that runs the projection, and
 * the kill of the leader. {@code -Dprocess.minutes=10} instead injects a random fault every 30 s
 * and also checks the duration of each outage, so it needs an otherwise idle machine.
 */
@Processes
@FourEventLoops
class ShopFaultsTest {
  private static final int MINUTES = Integer.getInteger("process.minutes", 0);
  private static final Duration PERIOD = Duration.ofSeconds(30);

  /**
   * Bounds for cold JVMs, which include the longest lease, because a new member has that lease.
   * Pekko's split brain resolver needs 45 s for either.
   */
  private static final Duration OUTAGE_AFTER_KILL = Duration.ofSeconds(24);

  private static final Duration OUTAGE_AFTER_SILENCE = Duration.ofSeconds(30);

  private static final int[] ALL = {1, 2, 3, 4, 5};

  @Test
  @DisplayName(
      "kills, pauses and partitions lose no sale, end no healthy node, and leave one cluster with"
          + " an exact view and index")
  void faults() throws Exception {
    Network.runIsolated(ShopFaultsTest.class);
  }

  public static void main(String[] args) throws Exception {
    var network = new Network();
    try (var cluster =
            new ShopCluster("faults", WitnessedShop.class, TestMatrix.groups(), network::addHost);
        var load = new Load(cluster)) {
      var scenario = new Scenario(network, cluster, load, cluster.directory().resolve("witness"));
      cluster.useDefaultDowning();
      cluster.set("shop.witness = \"%s\"".formatted(scenario.witness()));
      cluster.set("shop.projection-witness = \"%s\"".formatted(scenario.projectionWitness()));
      // An instance must not leave its node just before the kill that is meant for it.
      cluster.set("pekko.cluster.sharded-daemon-process.sharding.rebalance-interval = 1h");
      cluster.set("pekko-raft.placement.role = disk");
      cluster.nodes(1, 2, 3).forEach(node -> node.set("pekko.cluster.roles = [disk]"));

      scenario.coldStart(ALL);
      var catalog = Catalog.write(cluster);
      scenario.harmlessFaults();
      load.audit();

      if (MINUTES > 0) {
        scenario.randomFaults(new Random(Long.getLong("process.seed", 1)));
        scenario.partition(1, 4, 5); // most of the members, but no quorum
      } else {
        scenario.partition(scenario.oldest());
        scenario.killProjectionAndSingletons();
        scenario.kill(scenario.leaderOfView());
      }
      load.audit();

      load.atFullSpeed(() -> cluster.kill(ALL));
      scenario.coldStart(MINUTES > 0 ? ALL : new int[] {1, 2, 3});
      catalog.audit();
      cluster.node(2).stop(); // Now each quorum needs n1.
      load.audit();
      scenario.requireOneSingleton();
    }
  }

  private enum Fault {
    KILL,
    PAUSE,
    SILENT_HOST,
    CUT_LINK
  }

  private record Scenario(Network network, ShopCluster cluster, Load load, Path witness) {
    /** Requests arrive from the moment in which a node listens. */
    void coldStart(int... numbers) throws Exception {
      for (var node : cluster.nodes(numbers)) {
        node.launch();
        node.admit();
      }
      load.awaitSales();
      awaitOneCluster(numbers);
    }

    void harmlessFaults() throws Exception {
      var members = awaitOneCluster(ALL);
      cluster.report("3 %% of the packets are lost");
      network.drop(cluster.nodes(ALL), cluster.nodes(ALL), "numgen random mod 100 < 3");
      cluster.runFor(Duration.ofSeconds(MINUTES > 0 ? 40 : 6));
      network.heal();

      for (var number : MINUTES > 0 ? ALL : new int[] {1, 2, 3}) {
        pauseBriefly(number);
      }
      electPlacementLeader();
      pauseBriefly(ALL);
      load.awaitSales();
      assertThat(awaitOneCluster(ALL)).isEqualTo(members);
    }

    private void pauseBriefly(int... numbers) throws Exception {
      cluster.report("%s pause for 2 s", cluster.nodes(numbers));
      cluster.signal("STOP", numbers);
      cluster.runFor(Duration.ofSeconds(2));
      cluster.signal("CONT", numbers);
      cluster.runFor(Duration.ofMillis(500));
    }

    /**
     * A pause may cause no election: after its own pause or lost packets, a follower waits up to
     * 2.4 s for its leader. A pause that lasts until the election may outlast the lease.
     */
    private void electPlacementLeader() throws Exception {
      var term = placementTerm();
      cluster.poll(
          () -> cluster.node(1).ctl("transfer", "--group=raft-placement"),
          outcome -> outcome.exitCode() == 0);
      cluster.poll(this::placementTerm, now -> now > term);
    }

    private long placementTerm() throws Exception {
      return cluster
          .poll(
              () -> cluster.node(1).admin("/raft/status?group=raft-placement"),
              ShopNode.Response::isOk)
          .json()
          .get("term")
          .asLong();
    }

    /**
     * A fault waits until the nodes are back from the previous one; later ones make up the time.
     */
    void randomFaults(Random random) throws Exception {
      var faults = new ArrayList<>(List.of(Fault.values()));
      var began = Instant.now();
      for (var i = 0; i < Duration.ofMinutes(MINUTES).dividedBy(PERIOD); i++) {
        if (i % faults.size() == 0) {
          Collections.shuffle(faults, random);
        }
        var victim = random.nextBoolean() ? oldest() : 1 + random.nextInt(ALL.length);
        switch (faults.get(i % faults.size())) {
          case KILL -> kill(victim);
          case PAUSE -> pause(victim);
          case SILENT_HOST -> partition(victim);
          case CUT_LINK -> cutLink(victim, except(victim)[random.nextInt(ALL.length - 1)]);
        }
        cluster.runFor(Duration.between(Instant.now(), began.plus(PERIOD.multipliedBy(i + 1))));
      }
    }

    void kill(int victim) throws Exception {
      var earlier = cluster.evictionsOf(victim);
      load.atFullSpeed(() -> cluster.kill(victim));
      var killed = System.nanoTime();
      cluster.requireEviction(victim, Eviction.Reason.LEASE_EXPIRED, earlier);
      cluster.node(victim).launch();
      awaitAnswers(cluster.anyNode(), OUTAGE_AFTER_KILL.minusNanos(System.nanoTime() - killed));
      recover();
    }

    /** Kills a node that is committing to the view, and the oldest node, which may be the same. */
    void killProjectionAndSingletons() throws Exception {
      Files.writeString(projectionWitness(), "");
      load.awaitSales();
      var projecting =
          cluster
              .poll(() -> Files.readAllLines(projectionWitness()), lines -> !lines.isEmpty())
              .stream()
              .map(Integer::valueOf)
              .distinct()
              .toList();
      cluster.report("the nodes %s commit to the view", projecting);
      var oldest = oldest();
      if (!projecting.contains(oldest)) {
        kill(projecting.get(0));
      }
      kill(oldest);
    }

    Path projectionWitness() {
      return cluster.directory().resolve("projection-witness");
    }

    int leaderOfView() throws Exception {
      var groups = cluster.admin("/raft/placement").json().get("groups").asInt();
      var slice = Slices.sliceOf(ProjectionIds.idOf(Sales.SALES.name()));
      var leader = cluster.leaderOf(RaftStore.groupName(Slices.groupOfSlice(slice, groups)));
      cluster.report("%s leads the group of the view", leader);
      return leader.number();
    }

    /** A singleton that wakes up after its eviction may run briefly beside its successor. */
    private void pause(int victim) throws Exception {
      var node = cluster.node(victim);
      var members = new HashSet<>(awaitOneCluster(ALL));
      node.supervise();
      load.atFullSpeed(() -> cluster.signal("STOP", victim));
      cluster.report("%s pauses", node);
      members.removeAll(awaitServiceWithout(victim));
      var downed = members.iterator().next() + " is downed";
      cluster.poll(() -> cluster.evictionsOf(victim), all -> all.toString().contains(downed));
      requireOneSingleton();
      cluster.signal("CONT", victim);
      cluster.poll(node::wasRestarted, restarted -> restarted);
      Files.writeString(witness, "");
      recover();
    }

    /** Clients still reach both sides. */
    void partition(int... victims) throws Exception {
      var nodes = cluster.nodes(victims);
      nodes.forEach(ShopNode::supervise);
      load.atFullSpeed(() -> network.cut(nodes, cluster.nodes(except(victims))));
      cluster.report("%s are cut off", nodes);
      awaitServiceWithout(victims);
      cluster.poll(
          () -> nodes.stream().filter(node -> !node.wasRestarted()).toList(), List::isEmpty);
      load.awaitSales();
      recover();
    }

    void cutLink(int one, int other) throws Exception {
      var ends = cluster.nodes(one, other);
      ends.forEach(ShopNode::supervise);
      load.atFullSpeed(() -> network.cut(cluster.nodes(one), cluster.nodes(other)));
      cluster.report("the link between %s is cut", ends);
      cluster.poll(() -> ends.stream().anyMatch(ShopNode::wasRestarted), ended -> ended);
      awaitServiceWithout(ends.get(0).wasRestarted() ? one : other);
      recover();
      assertThat(ends).filteredOn(ShopNode::wasRestarted).hasSize(1);
    }

    private Set<String> awaitServiceWithout(int... victims) throws Exception {
      var others = except(victims);
      awaitAnswers(cluster.node(others[0]), OUTAGE_AFTER_SILENCE);
      return awaitOneCluster(others);
    }

    private void awaitAnswers(ShopNode node, Duration limitOfLongRun) throws Exception {
      var outage = load.awaitAnswers(node);
      if (MINUTES > 0) {
        assertThat(outage).as("the outage").isLessThan(limitOfLongRun);
      }
    }

    private void recover() throws Exception {
      network.heal();
      awaitOneCluster(ALL);
      cluster.nodes(ALL).forEach(ShopNode::forbidExit);
      requireOneSingleton();
    }

    /** Waits until these nodes serve, and Pekko tells each that they are the reachable members. */
    private Set<String> awaitOneCluster(int... numbers) throws Exception {
      var agreed =
          cluster.poll(
              () -> {
                var views = new HashSet<Set<String>>();
                for (var node : cluster.nodes(numbers)) {
                  views.add(node.members());
                }
                return List.copyOf(views);
              },
              views -> views.size() == 1 && views.get(0).size() == numbers.length);
      cluster.start(numbers);
      return agreed.get(0);
    }

    void requireOneSingleton() throws Exception {
      assertThat(singletons())
          .as("the singletons in the order of their activity")
          .doesNotHaveDuplicates();
    }

    /** The node of the singletons, including the shard coordinator. */
    int oldest() throws Exception {
      var singletons = singletons();
      return Integer.parseInt(singletons.get(singletons.size() - 1).split(" ")[0]);
    }

    /** Waits until a singleton runs. */
    private List<String> singletons() throws Exception {
      var before = witness.toFile().length();
      cluster.poll(witness.toFile()::length, length -> length > before);
      var lines = Files.readAllLines(witness);
      return IntStream.range(0, lines.size())
          .filter(i -> i == 0 || !lines.get(i).equals(lines.get(i - 1)))
          .mapToObj(lines::get)
          .toList();
    }

    private static int[] except(int... victims) {
      return IntStream.of(ALL).filter(n -> IntStream.of(victims).noneMatch(v -> v == n)).toArray();
    }
  }
}
