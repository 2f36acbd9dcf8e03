package io.pekkoraft.sharding.durability;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.backup.javadsl.Backups;
import io.pekkoraft.tool.cli.Main;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@code ctl backup} against three processes with the default settings, while each has 32
 * clients that write. Enable it with {@code -Dbackup.megabytes=3000}. With {@code
 * -Dbackup.dir=DIR}, the data stays there, and a later run need not write it again.
 */
@EnabledIfSystemProperty(named = "backup.megabytes", matches = "\\d+")
@FullTier
class BackupUnderLoadTest {
  private static final int CLIENTS_PER_NODE = 32;
  private static final int FILLERS_PER_NODE = 8;
  private static final Duration WARM_UP = Duration.ofSeconds(Long.getLong("backup.warm-up", 45));
  private static final Duration BASELINE = Duration.ofSeconds(20);

  @TempDir Path scratch;

  private final List<LedgerProcess> nodes = new ArrayList<>();
  private final List<Integer> httpPorts = Stream.generate(FreePorts::next).limit(3).toList();
  private long windowStart;

  private record Window(double seconds, double writesPerSecond, long failed, long longestMillis) {}

  @BeforeEach
  void startAndFill() throws Exception {
    var data =
        Files.createDirectories(Path.of(System.getProperty("backup.dir", scratch.toString())));
    var ports = Stream.generate(FreePorts::next).limit(3).toList();
    for (var node = 0; node < 3; node++) {
      var options = List.of("-Xmx1g", "-Dpekko-raft.http.port=" + httpPorts.get(node));
      nodes.add(
          new LedgerProcess(
              LoadedLedgerNode.class, data.resolve("n" + node), ports.get(node), ports, options));
    }
    for (var node : nodes) {
      node.awaitReady();
    }
    awaitUntil(() -> await(nodes.get(0).ask("balanced 3")).equals("yes"));
    if (Files.notExists(data.resolve("filled"))) {
      var share = Long.getLong("backup.megabytes") * 1_000_000 / 3 / FILLERS_PER_NODE;
      var fillers =
          IntStream.range(0, 3 * FILLERS_PER_NODE)
              .mapToObj(filler -> nodes.get(filler % 3).ask("fill -" + filler + " " + share))
              .toList();
      assertThat(fillers).map(CompletableFuture::join).containsOnly("filled");
      Files.createFile(data.resolve("filled"));
    }
  }

  @AfterEach
  void stop() {
    nodes.forEach(LedgerProcess::kill);
  }

  private Process startBackup(String name, int node, String... options) throws IOException {
    var command =
        Stream.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName(),
            "ctl",
            "backup",
            scratch.resolve(name).toString(),
            "--endpoint=http://127.0.0.1:" + httpPorts.get(node));
    return new ProcessBuilder(Stream.concat(command, Stream.of(options)).toList())
        .redirectErrorStream(true)
        .start();
  }

  private static String outputOf(Process process) throws Exception {
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    System.out.println("exit code " + process.waitFor() + ": " + output);
    return output;
  }

  private Window endWindow() throws Exception {
    var seconds = (System.nanoTime() - windowStart) / 1e9;
    windowStart = System.nanoTime();
    long written = 0;
    long failed = 0;
    long longest = 0;
    for (var node : nodes) {
      var words = await(node.ask("measure")).split(" ");
      written += Long.parseLong(words[0]);
      failed += Long.parseLong(words[1]);
      longest = Math.max(longest, Long.parseLong(words[2]));
    }
    return new Window(seconds, written / seconds, failed, longest / 1_000_000);
  }

  private Window measure(Duration length) throws Exception {
    new CompletableFuture<>()
        .completeOnTimeout(null, length.toMillis(), TimeUnit.MILLISECONDS)
        .join();
    return endWindow();
  }

  @Test
  @DisplayName("during a backup, writes keep 70 % of their throughput and pause for less than 1 s")
  void throughput() throws Exception {
    nodes.forEach(node -> IntStream.range(0, CLIENTS_PER_NODE).forEach(client -> node.ask("load")));
    measure(WARM_UP);
    var before = measure(BASELINE);
    var output = outputOf(startBackup("backup", 0));
    var during = endWindow();
    var after = measure(BASELINE);

    System.out.println("before " + before + "\nduring " + during + "\nafter " + after);
    assertThat(output).contains("is complete");
    assertThat(during.failed()).isZero();
    assertThat(during.longestMillis()).isLessThan(1000);
    assertThat(during.writesPerSecond())
        .isGreaterThan(0.7 * (before.writesPerSecond() + after.writesPerSecond()) / 2);
  }

  @ParameterizedTest(name = "node {0}")
  @ValueSource(ints = {0, 1})
  @DisplayName(
      "SIGKILL of the serving node, or of another, gives a clear failure or a complete backup")
  void kill(int victim) throws Exception {
    var target = scratch.resolve("first");
    var backup = startBackup("first", 0, "--rate=1");
    awaitUntil(() -> Files.exists(target.resolve("entities-0.data")));
    nodes.get(victim).kill();

    var output = outputOf(backup);
    if (backup.exitValue() == 0) {
      Backups.verify(target);
    } else {
      assertThat(output).contains("The backup has failed");
      assertThat(target).doesNotExist();
    }
    assertThat(outputOf(startBackup("second", 2))).contains("is complete");
    assertThat(Backups.verify(scratch.resolve("second")).bytes())
        .isGreaterThan(Long.getLong("backup.megabytes") * 900_000);
  }
}
