package io.pekkoraft.bench.programs;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.bench.load.ClosedLoop;
import io.pekkoraft.bench.load.Requests.Sender;
import io.pekkoraft.bench.peers.CommandCounter;
import io.pekkoraft.bench.results.Metric;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.Serialization;

/**
 * Measures how much a large snapshot slows down concurrent writes. Three peers run in one JVM and
 * on one disk, and their leader takes the snapshot under load.
 *
 * <p>Arguments: the size of the snapshot in MiB, and the number of writes in flight.
 */
public final class SnapshotBenchmark {
  private static final int REPEATS = 5;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private SnapshotBenchmark() {}

  public static void main(String[] arguments) throws Exception {
    var mebibytes = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1024;
    var inFlight = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 16;
    var directory = Files.createTempDirectory(Path.of("target"), "snapshot");
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            "bench",
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString()))
                .withFallback(ConfigFactory.parseResources("no-snapshots.conf"))
                .withFallback(ConfigFactory.load("bench.conf")));
    try {
      var peers = PeerId.setOf("p1", "p2", "p3");
      var group = RaftGroup.spawn(system, "bench", peers, () -> new PaddedCounter(mebibytes));
      measure(group.withDirectCallbacks(), inFlight);
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get(30, TimeUnit.SECONDS);
    }
  }

  private static void measure(RaftGroup group, int inFlight) throws Exception {
    ClosedLoop.Period fiveSeconds = () -> TimeUnit.SECONDS.sleep(5);
    p99Millis("warm-up", group, inFlight, fiveSeconds);
    var leader = group.admin().leader().toCompletableFuture().join().orElseThrow().id();
    ClosedLoop.Period snapshot =
        () -> group.admin().takeSnapshot(leader, TIMEOUT).toCompletableFuture().join();
    var ratios = new ArrayList<Double>();
    for (var repeat = 0; repeat < REPEATS; repeat++) {
      var without = p99Millis("without a snapshot", group, inFlight, fiveSeconds);
      ratios.add(p99Millis("with a snapshot", group, inFlight, snapshot) / without);
    }
    ratios.sort(null);
    System.out.printf(
        "p99 latency with a snapshot, relative to without: median %.2f (%.2f to %.2f)%n",
        ratios.get(REPEATS / 2), ratios.get(0), ratios.get(REPEATS - 1));
  }

  private static double p99Millis(
      String label, RaftGroup group, int inFlight, ClosedLoop.Period period) throws Exception {
    Sender sender =
        callback -> group.propose(new CommandCounter.Add(new byte[256])).whenComplete(callback);
    var values =
        new ClosedLoop(sender, inFlight, OptionalLong.empty())
            .run(Duration.ofMillis(200), period)
            .values();
    System.out.printf(
        "%-18s %,8.0f writes/s; p50 %.2f ms, p99 %.2f ms%n",
        label, values.get(Metric.THROUGHPUT), values.get(Metric.P50), values.get(Metric.P99));
    return values.get(Metric.P99);
  }

  /** A counter whose snapshots are filled up with random bytes. */
  private static final class PaddedCounter extends CommandCounter {
    private final int mebibytes;

    PaddedCounter(int mebibytes) {
      this.mebibytes = mebibytes;
    }

    @Override
    public SnapshotFormat<Long> snapshotFormat(Serialization serialization) {
      var mebibyte = new byte[1 << 20];
      new SplittableRandom(1).nextBytes(mebibyte);
      return new SnapshotFormat<>() {
        @Override
        public void write(Long count, OutputStream out) throws IOException {
          new DataOutputStream(out).writeLong(count);
          for (var i = 0; count > 0 && i < mebibytes; i++) {
            out.write(mebibyte);
          }
        }

        @Override
        public Long read(InputStream in) throws IOException {
          var count = new DataInputStream(in).readLong();
          in.transferTo(OutputStream.nullOutputStream());
          return count;
        }
      };
    }
  }
}
