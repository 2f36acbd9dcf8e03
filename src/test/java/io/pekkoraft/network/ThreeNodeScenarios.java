package io.pekkoraft.network;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;

/** Faults of a cluster of three nodes, one after the other. */
final class ThreeNodeScenarios {
  private final Sales sales = new Sales();
  private final Network network;
  private final List<Host> all;

  private ThreeNodeScenarios(Network network) {
    this.network = network;
    this.all = network.start(3, "--sharding");
  }

  public static void main(String[] arguments) throws Exception {
    new ThreeNodeScenarios(new Network(arguments[0])).run();
  }

  private void run() throws Exception {
    Host.awaitBalanced(all);
    sales.awaitServing(all);
    silentHosts();
    node(3).measureRestart("entities", () -> sales.sell(node(3), 0).join() == 200);
    brokenLink();
    blockedRemoting();
    noOutboundConnections();
    firstSeedRestartsAlone();
    firstSeedIsDead();
    longPartitionWithNewcomers();
    sales.requireNoneLost(node(1));
  }

  private Host node(int number) {
    return all.get(number - 1);
  }

  private List<Host> nodes(int... numbers) {
    return IntStream.of(numbers).mapToObj(this::node).toList();
  }

  private void silentHosts() throws Exception {
    for (var host : all) {
      Host.awaitBalanced(all);
      sales.awaitServing(all);
      network.lasts(1); // The groups become quiescent.
      host.unplug();
      Network.report(
          "%s goes silent: all groups serve after %.2f s",
          host, sales.awaitServing(host.others(all)));
      host.plugIn();
    }
  }

  /** Lasts longer than a split brain resolver would wait. */
  private void brokenLink() throws Exception {
    Host.awaitBalanced(all);
    network.cut(nodes(2), nodes(3));
    Network.report("the link n2-n3 breaks: all groups serve after %.2f s", sales.awaitServing(all));
    network.lasts(30);
    sales.requireServing("30 s with a broken link", all);
    network.heal();
  }

  private void blockedRemoting() throws Exception {
    network.drop(all, all, "tcp dport " + Host.ARTERY_PORT);
    sales.requireServing("Pekko's remoting is blocked", all);
    network.heal();
  }

  private void noOutboundConnections() throws Exception {
    network.drop(nodes(3), nodes(1, 2), "tcp dport < 32768");
    network.lasts(3);
    assertThat(node(3).get("/health/ready").status()).isEqualTo(503);
    sales.requireServing("n3 can't open connections, and is not ready", nodes(1, 2));
    network.heal();
  }

  /** Lasts longer than the first seed node waits before it founds a cluster. */
  private void firstSeedRestartsAlone() throws Exception {
    network.cut(nodes(1), nodes(2, 3));
    node(1).restart();
    awaitUntil(() -> node(1).poll("/health/alive").status() == 200);
    network.lasts(25);
    network.heal();
    sales.requireServing("the first seed node has restarted while cut off", all);
    node(2).kill();
    sales.requireServing("then n2 is down", nodes(1, 3));
  }

  private void firstSeedIsDead() throws Exception {
    nodes(1, 3).forEach(Host::kill);
    nodes(2, 3).forEach(Host::start);
    sales.requireServing("a start without the first seed node", nodes(2, 3));
    node(1).start();
    sales.requireServing("the first seed node is back", all);
  }

  /** After a minute, TCP waits long before it retransmits on the old connections. */
  private void longPartitionWithNewcomers() throws Exception {
    var newcomers = network.add(2, "--sharding");
    network.cut(nodes(3), nodes(1, 2));
    network.cut(newcomers, nodes(1, 2));
    newcomers.forEach(Host::start);
    network.lasts(60);
    sales.requireServing("n3 is cut off with two empty nodes", nodes(1, 2));
    network.heal();
    sales.requireServing("the partition has healed after 60 s", nodes(3));
    network.lasts(10);
    sales.requireServing("10 s later", all);
  }
}
