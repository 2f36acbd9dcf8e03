package io.pekkoraft.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;

/** Faults of a cluster of five nodes, one after the other. */
final class FiveNodeScenarios {
  private final Sales sales = new Sales();
  private final Network network;
  private final List<Host> all;

  private FiveNodeScenarios(Network network) {
    this.network = network;
    this.all = network.start(5, "--sharding");
  }

  public static void main(String[] arguments) throws Exception {
    new FiveNodeScenarios(new Network(arguments[0])).run();
  }

  private void run() throws Exception {
    Host.awaitBalanced(all);
    sales.awaitServing(all);
    seedNodesRestart();
    restartBesideBrokenLink();
    twoDisksAreLost();
    deadNodeIsReplaced();
  }

  private Host node(int number) {
    return all.get(number - 1);
  }

  private List<Host> nodes(int... numbers) {
    return IntStream.of(numbers).mapToObj(this::node).toList();
  }

  private void seedNodesRestart() throws Exception {
    nodes(1, 2, 3).forEach(Host::kill);
    nodes(1, 2, 3).forEach(Host::start);
    sales.requireServing("all seed nodes have restarted", all);
  }

  private void restartBesideBrokenLink() throws Exception {
    network.cut(nodes(2), nodes(3));
    node(5).restart();
    network.lasts(20);
    sales.requireServing("n5 has restarted while the link n2-n3 is broken", all);
    network.heal();
  }

  /** All replicas have the last sale by then, so the recovery must lose none. */
  private void twoDisksAreLost() throws Exception {
    Host.awaitBalanced(all);
    network.lasts(2);
    nodes(1, 2).forEach(Host::kill);
    network.lasts(5);
    assertThat(sales.sellInEachGroup(node(3)))
        .as("some groups keep their quorum")
        .contains(200, 503);
    node(3).awaitReady();

    Network.report("two disks are lost:%n%s", node(3).ctl("recover n1 n2 --yes"));

    sales.requireServing("after the recovery", nodes(3, 4, 5));
    sales.requireNoneLost(node(3));
  }

  private void deadNodeIsReplaced() throws Exception {
    Host.awaitBalanced(nodes(3, 4, 5));
    node(5).kill();
    var remaining = List.of(node(3), node(4), network.start(1, "--sharding").get(0));
    network.lasts(5);

    node(3).ctl("declare-lost n5");

    Host.awaitBalanced(remaining);
    node(4).kill();
    sales.requireServing("n6 has replaced n5, and n4 is down", node(4).others(remaining));
    sales.requireNoneLost(node(3));
  }
}
