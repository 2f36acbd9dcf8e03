package io.pekkoraft.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.ToDoubleFunction;

/**
 * Measures the start time, heap usage, idle processor time and failover time of many groups of
 * entities, on three nodes in separate processes.
 *
 * <pre>
 *   mvn -q test-compile exec:exec -Dexec.classpathScope=test -Dexec.executable=java \
 *     -Dexec.args="-cp %classpath io.pekkoraft.bench.ShardingBenchmark 1000 100000 20"
 * </pre>
 *
 * <p>Arguments: the number of groups, the number of entities, and for how many seconds the idle
 * processor time is measured.
 */
public final class ShardingBenchmark {
  private final List<ShardingNode.Remote> nodes = new ArrayList<>();

  private ShardingBenchmark() {}

  public static void main(String[] args) throws Exception {
    var groups = args.length > 0 ? Integer.parseInt(args[0]) : 1000;
    var entities = args.length > 1 ? Integer.parseInt(args[1]) : 100_000;
    var idleDuration = Duration.ofSeconds(args.length > 2 ? Long.parseLong(args[2]) : 20);
    var benchmark = new ShardingBenchmark();
    try {
      benchmark.run(groups, entities, idleDuration);
    } finally {
      benchmark.nodes.forEach(ShardingNode.Remote::kill);
    }
  }

  private void run(int groups, int entities, Duration idleDuration) throws Exception {
    var directory = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "shards");
    for (var number = 1; number <= ShardingNode.NODE_COUNT; number++) {
      nodes.add(ShardingNode.start(number, directory.resolve("n" + number), groups));
    }
    TimeUnit.SECONDS.sleep(10); // Lets the processes finish their start.
    var heapWithoutGroups = onEach(ShardingNode.Remote::heapKiB);
    var began = System.nanoTime();
    nodes.forEach(ShardingNode.Remote::startGroups);
    awaitLeaders(groups);
    print("%d groups of three have leaders after          %8.1f s", groups, secondsSince(began));

    TimeUnit.SECONDS.sleep(10); // Lets the groups become quiescent.
    var heapWithoutEntities = onEach(ShardingNode.Remote::heapKiB);
    for (var i = 0; i < ShardingNode.NODE_COUNT; i++) {
      print(
          "n%d: heap of a group without entities          %8.1f KiB",
          i + 1, (heapWithoutEntities.get(i) - heapWithoutGroups.get(i)) / groups);
    }

    began = System.nanoTime();
    var entitiesPerNode = entities / ShardingNode.NODE_COUNT;
    for (var i = 0; i < ShardingNode.NODE_COUNT; i++) {
      nodes
          .get(i)
          .createEntities(
              i * entitiesPerNode,
              i == ShardingNode.NODE_COUNT - 1 ? entities : (i + 1) * entitiesPerNode);
    }
    var retries = nodes.stream().mapToInt(ShardingNode.Remote::awaitEntitiesCreated).sum();
    var elapsedSeconds = secondsSince(began);
    print(
        "%d entities are created in                  %8.1f s, %.0f/s, %d retries",
        entities, elapsedSeconds, entities / elapsedSeconds, retries);

    TimeUnit.SECONDS.sleep(10); // Lets the groups become quiescent.
    var heapWithEntities = onEach(ShardingNode.Remote::heapKiB);
    for (var i = 0; i < ShardingNode.NODE_COUNT; i++) {
      print(
          "n%d: heap of a group with its entities          %8.1f KiB",
          i + 1, (heapWithEntities.get(i) - heapWithoutGroups.get(i)) / groups);
    }
    TimeUnit.SECONDS.sleep(30); // Lets the JIT compiler finish.
    var processorSecondsBefore = onEach(ShardingNode.Remote::processorSeconds);
    began = System.nanoTime();
    TimeUnit.NANOSECONDS.sleep(idleDuration.toNanos());
    var processorSecondsAfter = onEach(ShardingNode.Remote::processorSeconds);
    elapsedSeconds = secondsSince(began);
    for (var i = 0; i < ShardingNode.NODE_COUNT; i++) {
      print(
          "n%d: processor time, idle                       %8.2f %% of a core",
          i + 1,
          (processorSecondsAfter.get(i) - processorSecondsBefore.get(i)) * 100 / elapsedSeconds);
    }
    var ledGroupCount = nodes.get(0).ledGroupCount();
    began = System.nanoTime();
    nodes.remove(0).kill();
    awaitLeaders(groups);
    print(
        "n1 is killed: its %d groups have another leader after %8.1f s",
        ledGroupCount, secondsSince(began));
  }

  private List<Double> onEach(ToDoubleFunction<ShardingNode.Remote> measure) {
    return nodes.stream().map(measure::applyAsDouble).toList();
  }

  private void awaitLeaders(int groups) throws Exception {
    var deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(3);
    var led = 0;
    while (led < groups) {
      if (System.nanoTime() - deadline > 0) {
        throw new TimeoutException(
            "Only " + led + " of " + groups + " groups have a leader after 3 min.");
      }
      TimeUnit.MILLISECONDS.sleep(20);
      led = nodes.stream().mapToInt(ShardingNode.Remote::ledGroupCount).sum();
    }
  }

  private static double secondsSince(long began) {
    return (System.nanoTime() - began) / 1e9;
  }

  private static void print(String format, Object... values) {
    System.out.printf(format + "%n", values);
  }
}
