package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.tool.cli.Main;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Runs a standby for a {@link ShopCluster}: one {@code backup restore --follow} process for each of
 * the first three nodes. Each process continuously restores an archive (a continuous backup) into a
 * data directory, from which a new cluster can later start.
 */
final class StandbyNodes implements AutoCloseable {
  static final String CAUGHT_UP = "caught up";

  private final ShopCluster cluster;
  private final String archive;
  private final Function<ShopNode, Path> directories;
  private final List<Process> processes = new ArrayList<>();

  StandbyNodes(ShopCluster cluster, String archive, int groups) throws IOException {
    this(
        cluster,
        archive,
        groups,
        node -> node.dataDir().resolveSibling("standby-" + node),
        List.of("-XX:TieredStopAtLevel=4"));
  }

  StandbyNodes(
      ShopCluster cluster,
      String archive,
      int groups,
      Function<ShopNode, Path> directories,
      List<String> jvmOptions)
      throws IOException {
    this.directories = directories;
    this.cluster = cluster;
    this.archive = archive;
    for (var node : cluster.nodes(1, 2, 3)) {
      var command = Jvm.command(jvmOptions, List.of(), Main.class);
      command.addAll(List.of("backup", "restore", archive, directoryOf(node).toString()));
      command.addAll(List.of("--follow", "--nodes=3", "--node=" + node, "--groups=" + groups));
      processes.add(
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(
                  Redirect.appendTo(
                      cluster.directory().resolve("standby-" + node + ".log").toFile()))
              .start());
    }
  }

  Path directoryOf(ShopNode node) {
    return directories.apply(node);
  }

  /** {@link #CAUGHT_UP}, or a text that changes while the nodes load. */
  String progress() {
    assertThat(processes).as("the processes of the standby").allMatch(Process::isAlive);
    if (Shell.run("backup", "standby", archive, "--max-lag=15s").exitCode() == 0) {
      return CAUGHT_UP;
    }
    return cluster.nodes(1, 2, 3).stream()
            .map(node -> Footprint.sizeOf(directoryOf(node).toFile()) / 1000)
            .toList()
        + " kB";
  }

  /** Whether {@code backup standby} shows that all nodes follow, and have the writes until then. */
  boolean hasWritesUntil(Instant time) throws IOException {
    assertThat(processes).as("the processes of the standby").allMatch(Process::isAlive);
    var status = Shell.run("backup", "standby", archive, "--json", "--max-lag=1m");
    return status.exitCode() == 0
        && new ObjectMapper()
            .readTree(status.out()).findValuesAsText("asOf").stream()
                .allMatch(asOf -> Instant.parse(asOf).isAfter(time));
  }

  /** Returns the outcome of {@code backup promote} when all directories are finished. */
  Shell.Outcome promote() {
    var outcome = Shell.run("backup", "promote", archive).exits(0);
    for (var process : processes) {
      assertThat(process.onExit().orTimeout(4, TimeUnit.MINUTES).join().exitValue()).isZero();
    }
    return outcome;
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
