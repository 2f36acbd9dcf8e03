package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import shop.Shop;

/**
 * Tests real processes of the reference application (the sample shop) under the network faults that
 * {@link ShopFaultsTest} does not cover, such as a blocked remoting port or a slow link. In this
 * test, the cluster forms through seed nodes.
 */
@Processes
@LongRun
class ShopNetworkTest {
  @Test
  @DisplayName("three nodes serve whenever two of them can talk, and no healthy node ends")
  void faults() throws Exception {
    Network.runIsolated(Scenario.class);
  }

  record Scenario(Network network, ShopCluster cluster, Load load) {
    /** 60 s outlast the wait of the first seed node, and make TCP's retransmissions rare. */
    private static final Duration FAULT =
        Duration.ofSeconds(Long.getLong("process.fault-seconds", 1));

    private enum Fault {
      PAUSE,
      BROKEN_LINK,
      BLOCKED_REMOTING,
      NO_OUTBOUND_CONNECTIONS
    }

    public static void main(String[] args) throws Exception {
      var network = new Network();
      try (var cluster = new ShopCluster("network", Shop.class, 4, network::addHost);
          var load = new Load(cluster)) {
        cluster.useSeedNodes();
        cluster.start(1, 2, 3);
        var scenario = new Scenario(network, cluster, load);
        scenario.randomFaults(Long.getLong("process.seed", 1));
        scenario.slowLink();
        scenario.firstSeedRestartsAloneWithNewcomer();
      }
    }

    private void randomFaults(long seed) throws Exception {
      var random = new Random(seed);
      var faults = new ArrayList<>(List.of(Fault.values()));
      for (var round = 0; round < Integer.getInteger("process.rounds", 1); round++) {
        Collections.shuffle(faults, random);
        for (var fault : faults) {
          var victim = 1 + random.nextInt(3);
          // The quorum may evict either end of a broken link.
          var suspects =
              fault == Fault.BROKEN_LINK
                  ? cluster.nodes(victim, 1 + victim % 3)
                  : cluster.nodes(victim);
          var earlier = cluster.evictionsOf(victim);
          suspects.forEach(ShopNode::supervise);
          load.atFullSpeed(() -> inject(fault, victim));
          suspects.forEach(ShopNode::withdraw);
          cluster.runFor(FAULT);
          if (fault == Fault.PAUSE) {
            cluster.poll(() -> cluster.evictionsOf(victim), all -> !earlier.containsAll(all));
            load.awaitSales();
            cluster.signal("CONT", victim);
          }
          cluster.poll(() -> suspects.stream().anyMatch(ShopNode::wasRestarted), ended -> ended);
          load.awaitSales();
          network.heal();
          cluster.start(1, 2, 3);
          suspects.forEach(ShopNode::forbidExit);
        }
      }
      load.auditProducts();
    }

    private void inject(Fault fault, int number) {
      cluster.report("%s of n%d", fault, number);
      var victim = cluster.node(number);
      var others = cluster.nodes(1 + number % 3, 1 + (number + 1) % 3);
      switch (fault) {
        case PAUSE -> cluster.signal("STOP", number);
        case BROKEN_LINK -> network.cut(List.of(victim), others.subList(0, 1));
        case BLOCKED_REMOTING ->
            network.drop(others, List.of(victim), "tcp dport " + victim.arteryPort());
        case NO_OUTBOUND_CONNECTIONS -> network.drop(List.of(victim), others, "tcp dport < 32768");
      }
    }

    /** A follower catches up over a slow link, and is sent little more than it lacks. */
    private void slowLink() throws Exception {
      var follower = cluster.node(3);
      follower.kill();
      load.auditProducts();
      Catalog.write(cluster);
      network.limitInbound(follower, 16);
      var before = network.receivedBytes(follower);

      follower.launch();
      cluster.poll(() -> network.receivedBytes(follower) - before, bytes -> bytes > Catalog.BYTES);
      cluster.start(3);
      cluster.kill(1); // Now each quorum needs the follower.
      load.auditProducts();

      var received = network.receivedBytes(follower) - before;
      cluster.report("n3 has received %d bytes for %d", received, Catalog.BYTES);
      assertThat(received).isLessThan(2 * Catalog.BYTES);
    }

    private void firstSeedRestartsAloneWithNewcomer() throws Exception {
      cluster.node(2).ctl("placement", "pause").exits(0); // The replicas stay on n1 to n3.
      network.cut(cluster.nodes(1, 4), cluster.nodes(2, 3));
      for (var node : cluster.nodes(1, 4)) {
        node.launch();
      }
      for (var node : cluster.nodes(1, 4)) {
        cluster.poll(() -> node.admin("/health/alive"), ShopNode.Response::isOk);
      }
      cluster.runFor(FAULT);
      assertThat(cluster.node(1).get("/products/probe").isOk()).isFalse();

      network.heal();
      cluster.start(1, 4);
      load.audit();
    }
  }
}
