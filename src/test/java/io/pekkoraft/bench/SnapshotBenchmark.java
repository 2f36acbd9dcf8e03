package io.pekkoraft.bench;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ClientMessage;
import io.pekkoraft.ClientMessage.Propose;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.javadsl.Raft;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Measures how much a large snapshot slows down concurrent writes. Three peers run in one JVM and
 * on one disk, and their leader takes the snapshot under load.
 *
 * <pre>
 *   mvn -q test-compile exec:java -Dexec.classpathScope=test \
 *     -Dexec.mainClass=io.pekkoraft.bench.SnapshotBenchmark -Dexec.args="1024 16"
 * </pre>
 *
 * <p>Arguments: the size of the state in MiB, and the number of writes in flight.
 */
public final class SnapshotBenchmark {
  private static final Payload COMMAND = Payload.OF_256_BYTES;
  private static final int REPEATS = 5;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private SnapshotBenchmark() {}

  private record Measurement(double seconds, Histogram latencyNanos) {
    double p99Millis() {
      return latencyNanos.getValueAtPercentile(99) / 1e6;
    }

    @Override
    public String toString() {
      return String.format(
          "%,8.0f writes/s during %5.1f s; latency: p50 %.2f ms, p99 %.2f ms, slowest %.1f ms",
          latencyNanos.getTotalCount() / seconds,
          seconds,
          latencyNanos.getValueAtPercentile(50) / 1e6,
          p99Millis(),
          latencyNanos.getMaxValue() / 1e6);
    }
  }

  public static void main(String[] arguments) throws Exception {
    var stateBytes = arguments.length > 0 ? Long.parseLong(arguments[0]) << 20 : 1L << 30;
    var inFlight = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 16;
    var directory = Files.createTempDirectory(Path.of("target"), "bench");
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            "bench",
            ConfigFactory.parseMap(
                    Map.of(
                        "pekko-raft.journal.dir",
                        directory.toString(),
                        // Prevents automatic snapshots, so that only the measured ones are taken.
                        "pekko-raft.snapshots.max-entries",
                        Long.MAX_VALUE,
                        "pekko-raft.snapshots.max-size",
                        "1 GiB",
                        "pekko-raft.snapshots.max-log-size",
                        "4 GiB"))
                .withFallback(ConfigFactory.load("bench.conf")));
    try {
      var prepared = FileStateMachine.prepare(directory.resolve("prepared.bin"), stateBytes);
      measure(system, new FileStateMachine(prepared), inFlight);
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get(30, TimeUnit.SECONDS);
    }
  }

  private static void measure(ActorSystem<?> system, FileStateMachine stateMachine, int inFlight)
      throws Exception {
    var settings = RaftSettings.create(system);
    var ids = PeerId.setOf("p1", "p2", "p3");
    var peers = new HashMap<PeerId, ActorRef<ClientMessage>>();
    for (var id : ids) {
      var peer = Raft.create("bench", id, ids, () -> stateMachine);
      peers.put(
          id,
          system.systemActorOf(
              peer, id.value(), DispatcherSelector.fromConfig(settings.dispatcherId())));
    }
    var group = RaftGroup.of(system, "bench", ids, settings);
    group.propose(FileStateMachine.FILL).toCompletableFuture().get(10, TimeUnit.SECONDS);
    var leader =
        group.admin().leader().toCompletableFuture().get(10, TimeUnit.SECONDS).orElseThrow().id();
    var control = new ClosedLoop.Control();
    system.systemActorOf(
        ClosedLoop.create(
            peers.get(leader), replyTo -> new Propose<>(COMMAND, replyTo), inFlight, control),
        "load",
        Props.empty());
    TimeUnit.SECONDS.sleep(5); // Lets the JVM warm up.
    var ratios = new ArrayList<Double>();
    for (var repeat = 0; repeat < REPEATS; repeat++) {
      var without = measureWritesDuring(control, () -> TimeUnit.SECONDS.sleep(5));
      var with =
          measureWritesDuring(
              control,
              () ->
                  group
                      .admin()
                      .takeSnapshot(leader, TIMEOUT)
                      .toCompletableFuture()
                      .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
      System.out.println("without a snapshot: " + without);
      System.out.println("with a snapshot:    " + with);
      ratios.add(with.p99Millis() / without.p99Millis());
    }
    control.stop().get(30, TimeUnit.SECONDS);
    ratios.sort(null);
    System.out.printf(
        "p99 latency with a snapshot, relative to without: median %.2f (%.2f to %.2f)%n",
        ratios.get(REPEATS / 2), ratios.get(0), ratios.get(REPEATS - 1));
  }

  private interface Step {
    void run() throws Exception;
  }

  private static Measurement measureWritesDuring(ClosedLoop.Control control, Step step)
      throws Exception {
    control.takeLatencies(); // Discards the latencies of earlier writes.
    var began = System.nanoTime();
    step.run();
    return new Measurement((System.nanoTime() - began) / 1e9, control.takeLatencies());
  }
}
