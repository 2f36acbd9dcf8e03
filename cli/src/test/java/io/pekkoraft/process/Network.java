package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.Programs;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * An isolated Linux network in which tests inject network faults. It consists of a bridge with no
 * route to the outside, and one network namespace for each node. Packets are dropped at the
 * receiver, so that the sender sees no error.
 */
final class Network {
  /** The address under which the nodes reach the test. No fault affects it. */
  static final String BRIDGE = "10.77.0.254";

  private final List<String> namespaces = new ArrayList<>();

  /**
   * Runs a main class in network, mount and process namespaces that end with it. Only such a class
   * may create a network. Skips the test where the kernel does not allow that.
   */
  static void runIsolated(Class<?> main) throws Exception {
    Programs.require("util-linux", "unshare");
    Programs.require("iproute2", "ip");
    Programs.require("nftables", "nft");
    var unshare = "unshare --net --mount --pid --fork --kill-child --mount-proc";
    var trial =
        "mount -t tmpfs none /run; ip netns add a; ip link add b0 type bridge; ip link add type"
            + " veth; nft add table ip f; tc qdisc add dev b0 root tbf rate 1mbit burst 8kb latency"
            + " 9ms";
    var refusal = Host.shell("%s sh -ec '%s' || echo refused", unshare, trial);
    assumeTrue(
        !refusal.endsWith("refused"),
        "Network namespaces can't be made here; they need root on Linux: " + refusal);

    Jvm.archiveClasses();
    var properties =
        System.getProperties().stringPropertyNames().stream()
            .filter(name -> name.startsWith("process."))
            .map(name -> "-D" + name + "=" + System.getProperty(name))
            .toList();
    var command = new ArrayList<>(List.of(unshare.split(" ")));
    command.addAll(Jvm.command(properties, List.of(), main));
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output =
        process.inputReader().lines().peek(System.out::println).collect(Collectors.joining("\n"));
    assertThat(process.waitFor()).withFailMessage(() -> output).isZero();
  }

  Network() {
    assertThat(ProcessHandle.current().pid()).as("the process id in namespaces of its own").isOne();
    Host.shell("mount -t tmpfs none /run; ip link set lo up; ip link add br0 type bridge");
    Host.shell("ip link set br0 address 02:00:00:00:00:fe up; ip addr add %s/24 dev br0", BRIDGE);
  }

  /** The namespace, and its port on the bridge, have the name of the node. */
  Host addHost(int number) {
    var name = "n" + number;
    var host = new Host("10.77.0." + number, List.of("ip", "netns", "exec", name));
    Host.shell(
        """
        ip netns add %1$s
        ip link add %1$s type veth peer name eth0 netns %1$s
        ip link set %1$s master br0 up
        ip -n %1$s addr add %2$s/24 dev eth0
        ip -n %1$s link set eth0 up
        ip -n %1$s link set lo up
        """,
        name, host.ip());
    nft(name, "add table ip f; add chain ip f i { type filter hook input priority 0; }");
    namespaces.add(name);
    return host;
  }

  private static void nft(String namespace, String rules) {
    Host.run("ip", "netns", "exec", namespace, "nft", rules);
  }

  /**
   * @param match an expression of nftables; empty for all packets
   */
  void drop(List<ShopNode> senders, List<ShopNode> receivers, String match) {
    var addresses = senders.stream().map(ShopNode::ip).collect(Collectors.joining(","));
    for (var receiver : receivers) {
      nft(
          receiver.toString(),
          "add rule ip f i ip saddr { %s } %s drop".formatted(addresses, match));
    }
  }

  void cut(List<ShopNode> one, List<ShopNode> other) {
    drop(one, other, "");
    drop(other, one, "");
  }

  void heal() {
    namespaces.forEach(name -> nft(name, "flush chain ip f i"));
  }

  void limitInbound(ShopNode node, int megabits) {
    Host.shell(
        "tc qdisc replace dev %s root tbf rate %dmbit burst 128kb latency 30ms", node, megabits);
  }

  long receivedBytes(ShopNode node) throws IOException {
    return new ObjectMapper()
        .readTree(Host.shell("ip -s -j link show %s", node))
        .at("/0/stats64/tx/bytes")
        .asLong();
  }
}
