package io.pekkoraft.bench;

import com.sun.management.OperatingSystemMXBean;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ClientMessage;
import io.pekkoraft.metrics.MicrometerJournalMetrics;
import io.pekkoraft.metrics.MicrometerRaftMetrics;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Measures the cost of Micrometer's meters. It runs the writes of {@link OneJvmBenchmark}
 * alternately on a group with meters and on a group without, in one JVM. It prints the median
 * ratios of writes per second and of processor time per write.
 *
 * <pre>
 *   mvn -q test-compile exec:java -Dexec.classpathScope=test \
 *     -Dexec.mainClass=io.pekkoraft.bench.MetersBenchmark -Dexec.args="2 9 256"
 * </pre>
 *
 * <p>Arguments: the duration in seconds of each measurement and of its warm-up; the number of pairs
 * of measurements; and the number of commands in flight. With {@code none} as fourth argument,
 * neither group has meters, so the ratios show the random variation.
 */
public final class MetersBenchmark {
  private MetersBenchmark() {}

  private record Measurement(double writesPerSecond, double processorNanosPerWrite) {
    @Override
    public String toString() {
      return String.format(
          "%,9.0f writes/s, %,7.0f ns of processor time per write",
          writesPerSecond, processorNanosPerWrite);
    }
  }

  private static long processorNanos() {
    return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getProcessCpuTime();
  }

  private record Node(ActorSystem<?> system, ActorRef<ClientMessage> leader) {
    Measurement measureWrites(int inFlight, Duration duration) throws Exception {
      var processorNanosBefore = processorNanos();
      var rate =
          OneJvmBenchmark.measure(system, leader, OneJvmBenchmark.Load.WRITES, inFlight, duration)
              .requestsPerSecond();
      // The processor time includes the warm-up, which is as long as the measurement.
      return new Measurement(
          rate, (processorNanos() - processorNanosBefore) / (rate * 2 * duration.toNanos() / 1e9));
    }

    void terminate() throws Exception {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get(30, TimeUnit.SECONDS);
    }
  }

  public static void main(String[] args) throws Exception {
    var duration = Duration.ofSeconds(args.length > 0 ? Long.parseLong(args[0]) : 2);
    var pairs = args.length > 1 ? Integer.parseInt(args[1]) : 9;
    var inFlight = args.length > 2 ? Integer.parseInt(args[2]) : 256;
    var comparesWithItself = args.length > 3 && args[3].equals("none");
    var without = start("without", false);
    var with = start("with", !comparesWithItself);
    try {
      var throughputRatios = new ArrayList<Double>();
      var processorTimeRatios = new ArrayList<Double>();
      for (var pair = 0; pair < pairs; pair++) {
        var withFirst = pair % 2 == 0;
        var first = (withFirst ? with : without).measureWrites(inFlight, duration);
        var second = (withFirst ? without : with).measureWrites(inFlight, duration);
        var withMeters = withFirst ? first : second;
        var withoutMeters = withFirst ? second : first;
        throughputRatios.add(withMeters.writesPerSecond() / withoutMeters.writesPerSecond());
        processorTimeRatios.add(
            withMeters.processorNanosPerWrite() / withoutMeters.processorNanosPerWrite());
        System.out.printf("with meters: %s   without: %s%n", withMeters, withoutMeters);
      }
      print("writes per second", throughputRatios);
      print("processor time per write", processorTimeRatios);
    } finally {
      with.terminate();
      without.terminate();
    }
  }

  private static Node start(String name, boolean hasMeters) throws Exception {
    var directory = Files.createTempDirectory(Path.of("target"), "bench");
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            name,
            ConfigFactory.parseMap(
                    Map.of(
                        "pekko-raft.journal.dir",
                        directory.toString(),
                        // The leader must not change, however busy the machine is.
                        "pekko-raft.election-timeout.min",
                        "1s",
                        "pekko-raft.election-timeout.max",
                        "2s",
                        "pekko-raft.client.timeout",
                        "9s",
                        "pekko-raft.monitoring.metrics",
                        hasMeters ? MicrometerRaftMetrics.class.getName() : "",
                        "pekko-raft.journal.metrics",
                        hasMeters ? MicrometerJournalMetrics.class.getName() : ""))
                .withFallback(ConfigFactory.load("bench.conf")));
    return new Node(system, OneJvmBenchmark.startGroup(system));
  }

  private static void print(String quantity, List<Double> ratios) {
    var sorted = ratios.stream().sorted().toList();
    System.out.printf(
        "%s with meters relative to without: median %.2f (%.2f to %.2f, %d pairs)%n",
        quantity,
        sorted.get(sorted.size() / 2),
        sorted.get(0),
        sorted.get(sorted.size() - 1),
        sorted.size());
  }
}
