package io.pekkoraft.network;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * A bridge without a way out, and its hosts. Packets are dropped where they arrive, so that the
 * sender gets no error.
 */
final class Network {
  private static final long BEGAN = System.nanoTime();

  private final Path directory;
  private final List<Host> hosts = new ArrayList<>();

  /**
   * @param directory for the data and the logs of the nodes
   */
  Network(String directory) {
    assertThat(ProcessHandle.current().pid()).as("the process id in namespaces of its own").isOne();
    this.directory = Path.of(directory);
    shell("mount -t tmpfs none /run && ip link set lo up && ip link add br0 type bridge");
    shell("ip link set br0 address 02:00:00:00:00:fe up && ip addr add 10.77.0.254/24 dev br0");
  }

  /** Starts nodes on new hosts. The first three hosts have the seed nodes. */
  List<Host> start(int count, String... options) {
    var added = add(count, options);
    added.forEach(Host::start);
    return added;
  }

  List<Host> add(int count, String... options) {
    for (var i = 0; i < count; i++) {
      hosts.add(new Host(hosts.size() + 1, directory, List.of(options)));
    }
    return List.copyOf(hosts.subList(hosts.size() - count, hosts.size()));
  }

  /**
   * @param match an expression of nftables; empty for all packets
   */
  void drop(List<Host> senders, List<Host> receivers, String match) {
    var addresses = senders.stream().map(Host::ip).collect(Collectors.joining(","));
    receivers.forEach(
        host -> host.nft("add rule ip f i ip saddr { " + addresses + " } " + match + " drop"));
  }

  void cut(List<Host> one, List<Host> other) {
    drop(one, other, "");
    drop(other, one, "");
  }

  void heal() {
    hosts.forEach(host -> host.nft("flush chain ip f i"));
  }

  /** Lets a fault last, and requires that no process ends by itself meanwhile. */
  void lasts(int seconds) throws Exception {
    var began = System.nanoTime();
    awaitUntil(
        () -> {
          hosts.forEach(Host::requireNoExit);
          return secondsSince(began) >= seconds;
        });
  }

  static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  static void report(String format, Object... arguments) {
    System.out.printf(
        Locale.ROOT,
        "%4.0f s: %s%n",
        secondsSince(BEGAN),
        String.format(Locale.ROOT, format, arguments));
  }

  static String shell(String command) {
    return run(new ProcessBuilder("sh", "-c", command));
  }

  /** Runs a command that must succeed, and returns its output. */
  static String run(ProcessBuilder command) {
    try {
      var process = command.redirectErrorStream(true).start();
      var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.onExit().join().exitValue())
          .as("%s printed: %s", command.command().get(command.command().size() - 1), output)
          .isZero();
      return output;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
