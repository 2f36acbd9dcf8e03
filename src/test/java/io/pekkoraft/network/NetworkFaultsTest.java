package io.pekkoraft.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Real processes with the default settings, on a network that drops packets silently. Needs Linux,
 * root, iproute2 and nftables. Each test runs its scenarios in a JVM with network, mount and
 * process namespaces of its own, which end with that JVM. The logs stay in {@code target/network}.
 */
@FullTier
class NetworkFaultsTest {
  @Test
  @EnabledIfSystemProperty(named = "network.faults", matches = "true")
  @DisplayName("three nodes serve entities whenever two of them can talk")
  void threeNodes() throws Exception {
    runIsolated(ThreeNodeScenarios.class);
  }

  @Test
  @EnabledIfSystemProperty(named = "network.faults", matches = "true")
  @DisplayName("five nodes survive restarts of the seed nodes, and the loss of nodes and quorums")
  void fiveNodes() throws Exception {
    runIsolated(FiveNodeScenarios.class);
  }

  @Test
  @EnabledIfSystemProperty(named = "network.faults", matches = "true")
  @DisplayName("a follower catches up over a slow link, without waste and without an election")
  void slowLink() throws Exception {
    runIsolated(SlowLinkScenario.class);
  }

  @Test
  @EnabledIfSystemProperty(named = "network.seconds", matches = "\\d+")
  @DisplayName(
      "with a fault every 15 s, five nodes stay linearizable, and no process ends by itself")
  void randomFaults() throws Exception {
    runIsolated(
        RandomFaultScenario.class,
        System.getProperty("network.seconds"),
        String.valueOf(Long.getLong("network.seed", System.nanoTime())));
  }

  private static void runIsolated(Class<?> scenario, String... arguments) throws Exception {
    var parent = Files.createDirectories(Path.of("target", "network"));
    var directory = Files.createTempDirectory(parent, scenario.getSimpleName());
    var command =
        new ArrayList<>(
            List.of(
                "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"));
    command.addAll(Host.java(System.getProperty("java.class.path"), scenario));
    // On two cores, the JDK would otherwise start a thread for each HTTP response.
    command.add(command.indexOf("-cp"), "-Djava.util.concurrent.ForkJoinPool.common.parallelism=2");
    command.add(directory.toString());
    command.addAll(List.of(arguments));
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (var output = process.inputReader()) {
      var lines = output.lines().peek(System.out::println).collect(Collectors.joining("\n"));
      assertThat(process.waitFor()).as("%s%nThe logs are in %s.", lines, directory).isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}
