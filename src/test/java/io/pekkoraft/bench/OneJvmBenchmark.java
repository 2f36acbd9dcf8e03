package io.pekkoraft.bench;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.ClientMessage;
import io.pekkoraft.ClientMessage.Propose;
import io.pekkoraft.ClientMessage.Read;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.RaftClientRequest;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.javadsl.Raft;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/**
 * Measures how many commands per second a group of three peers in one JVM commits, or how many
 * queries it answers.
 *
 * <pre>
 *   mvn -q test-compile exec:java -Dexec.classpathScope=test \
 *     -Dexec.mainClass=io.pekkoraft.bench.OneJvmBenchmark -Dexec.args="writes 5 1 16 64 256 1024"
 * </pre>
 *
 * <p>Arguments: the kind of requests, the duration of each measurement in seconds, and one or more
 * numbers of requests in flight. The output has a row for each of these numbers.
 *
 * <p>The kinds {@code writes}, {@code reads} (linearizable) and {@code leases} (lease reads) send
 * requests directly to the leader. The kind {@code sessions} writes through a {@link RaftClient},
 * and {@code groups} through a {@link RaftGroup}.
 */
public final class OneJvmBenchmark {
  private static final Payload COMMAND = Payload.OF_256_BYTES;
  private static final int REPEATS = 3;

  private OneJvmBenchmark() {}

  private record Get() implements Query<Long>, CborSerializable {}

  enum Load {
    WRITES(replyTo -> new Propose<>(COMMAND, replyTo)),
    READS(replyTo -> new Read<>(new Get(), ReadConsistency.linearizable(), replyTo)),
    LEASES(replyTo -> new Read<>(new Get(), ReadConsistency.lease(), replyTo)),
    /** Writes through a {@link RaftClient}. */
    SESSIONS(replyTo -> new Propose<>(COMMAND, replyTo)),
    /** Writes through a {@link RaftGroup}. */
    GROUPS(replyTo -> new Propose<>(COMMAND, replyTo));

    private final ClosedLoop.RequestFactory requestFactory;

    Load(ClosedLoop.RequestFactory requestFactory) {
      this.requestFactory = requestFactory;
    }
  }

  public static void main(String[] args) throws Exception {
    var load = args.length > 0 ? Load.valueOf(args[0].toUpperCase(Locale.ROOT)) : Load.WRITES;
    var duration = Duration.ofSeconds(args.length > 1 ? Long.parseLong(args[1]) : 5);
    var inFlightCounts =
        args.length > 2
            ? Arrays.stream(args).skip(2).map(Integer::valueOf).toList()
            : List.of(1, 16, 64, 256, 1024);
    var directory = Files.createTempDirectory(Path.of("target"), "bench");
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            "bench",
            ConfigFactory.parseMap(Map.of("pekko-raft.journal.dir", directory.toString()))
                .withFallback(ConfigFactory.load("bench.conf")));
    try {
      var leader = startGroup(system);
      var measurements = new HashMap<Integer, List<Measurement>>();
      for (var repeat = 0; repeat < REPEATS; repeat++) {
        for (var inFlight : inFlightCounts) {
          var measurement = measure(system, leader, load, inFlight, duration);
          measurements.computeIfAbsent(inFlight, key -> new ArrayList<>()).add(measurement);
        }
      }
      System.out.println(
          "  in flight   requests/s (min to max)            p50 us   p99 us  p99.9 us");
      inFlightCounts.forEach(inFlight -> print(inFlight, measurements.get(inFlight)));
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get(30, TimeUnit.SECONDS);
    }
  }

  record Measurement(double requestsPerSecond, Histogram latencyNanos) {}

  /** Starts a group of three peers, and returns its leader. */
  static ActorRef<ClientMessage> startGroup(ActorSystem<?> system) throws Exception {
    var settings = RaftSettings.create(system);
    var ids = PeerId.setOf("p1", "p2", "p3");
    var peers = new HashMap<PeerId, ActorRef<ClientMessage>>();
    for (var id : ids) {
      peers.put(
          id,
          system.systemActorOf(
              Raft.create("bench", id, ids, CommandCounter::new),
              id.value(),
              DispatcherSelector.fromConfig(settings.dispatcherId())));
    }
    var group = RaftGroup.of(system, "bench", ids, settings);
    group.propose(COMMAND).toCompletableFuture().get(10, TimeUnit.SECONDS);
    RaftStatus leader =
        group.admin().leader().toCompletableFuture().get(10, TimeUnit.SECONDS).orElseThrow();
    return peers.get(leader.id());
  }

  static Measurement measure(
      ActorSystem<?> system,
      ActorRef<ClientMessage> leader,
      Load load,
      int inFlight,
      Duration duration)
      throws Exception {
    var control = new ClosedLoop.Control();
    system.systemActorOf(
        switch (load) {
          case SESSIONS -> ClosedLoop.create(proposerViaClient(system), inFlight, control);
          case GROUPS -> ClosedLoop.create(proposerViaGroup(system), inFlight, control);
          default -> ClosedLoop.create(leader, load.requestFactory, inFlight, control);
        },
        "load-" + inFlight + "-" + System.nanoTime(),
        Props.empty());
    TimeUnit.NANOSECONDS.sleep(duration.toNanos());
    control.takeLatencies(); // Discards the latencies of the warm-up.
    var began = System.nanoTime();
    TimeUnit.NANOSECONDS.sleep(duration.toNanos());
    var latencies = control.takeLatencies();
    var seconds = (System.nanoTime() - began) / 1e9;
    control.stop().get(30, TimeUnit.SECONDS);
    return new Measurement(latencies.getTotalCount() / seconds, latencies);
  }

  private static Consumer<ActorRef<StatusReply<Long>>> proposerViaClient(ActorSystem<?> system) {
    var client =
        system.systemActorOf(
            RaftClient.create("bench", PeerId.setOf("p1", "p2", "p3")),
            "client-" + System.nanoTime(),
            Props.empty());
    return replyTo -> client.tell(new RaftClientRequest.Propose<>(COMMAND, replyTo));
  }

  private static Consumer<ActorRef<StatusReply<Long>>> proposerViaGroup(ActorSystem<?> system) {
    var group = RaftGroup.of(system, "bench", PeerId.setOf("p1", "p2", "p3"));
    return replyTo ->
        group
            .propose(COMMAND)
            .whenComplete(
                (result, failure) ->
                    replyTo.tell(
                        failure == null
                            ? StatusReply.success(result)
                            : StatusReply.error(failure)));
  }

  private static void print(int inFlight, List<Measurement> measurements) {
    measurements.sort(Comparator.comparing(Measurement::requestsPerSecond));
    var median = measurements.get(measurements.size() / 2);
    System.out.printf(
        "%11d   %,10.0f (%,.0f to %,.0f)   %8d %8d %9d%n",
        inFlight,
        median.requestsPerSecond(),
        measurements.get(0).requestsPerSecond(),
        measurements.get(measurements.size() - 1).requestsPerSecond(),
        median.latencyNanos().getValueAtPercentile(50) / 1000,
        median.latencyNanos().getValueAtPercentile(99) / 1000,
        median.latencyNanos().getValueAtPercentile(99.9) / 1000);
  }
}
