package io.pekkoraft.bench.programs;

import com.sun.management.OperatingSystemMXBean;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.bench.peers.CommandCounter;
import io.pekkoraft.internal.core.group.MessageListeners;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Measures the cost of the heartbeats of idle groups. They run on three nodes, which are actor
 * systems in one JVM. Each node has a journal, and the nodes are connected over the loopback
 * interface.
 *
 * <p>Arguments: the number of groups, the duration in seconds, and {@code
 * pekko-raft.heartbeat-interval} in milliseconds.
 */
public final class HeartbeatsBenchmark {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int FIRST_PORT = 31_201;

  private final Map<PeerId, ActorSystem<?>> systems = new LinkedHashMap<>();
  private final Map<PeerId, Address> addresses = new LinkedHashMap<>();
  private final Set<String> groupsWithLeader = ConcurrentHashMap.newKeySet();
  private final LongAdder elections = new LongAdder();
  private final LongAdder messages = new LongAdder();

  private HeartbeatsBenchmark() {}

  private final class MessageCounter implements MessageListeners.Listener {
    @Override
    public void sent(String group, PeerId from, PeerId to, PeerMessage message) {
      messages.increment();
    }

    @Override
    public void applied(String group, PeerId leader, int entries, long nanos) {}
  }

  public static void main(String[] args) throws Exception {
    var groups = args.length > 0 ? Integer.parseInt(args[0]) : 1000;
    var duration = Duration.ofSeconds(args.length > 1 ? Long.parseLong(args[1]) : 20);
    var intervalMillis = args.length > 2 ? Integer.parseInt(args[2].replace("ms", "")) : 50;
    var benchmark = new HeartbeatsBenchmark();
    try {
      for (var id : PeerId.setOf("p1", "p2", "p3")) {
        benchmark.startNode(id, intervalMillis);
      }
      benchmark.run(groups, duration);
    } finally {
      benchmark.systems.values().forEach(ActorSystem::terminate);
      for (var system : benchmark.systems.values()) {
        system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
      }
    }
  }

  private void startNode(PeerId id, int intervalMillis) throws Exception {
    var port = FIRST_PORT + systems.size();
    var directory = Files.createTempDirectory(Path.of("target"), "heartbeats");
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            "heartbeats",
            ConfigFactory.parseString(
                    "pekko.remote.artery.canonical.hostname = 127.0.0.1\n"
                        + ("pekko.remote.artery.canonical.port = " + port + "\n")
                        + "pekko-raft {\n"
                        + ("  data-dir = \"" + directory + "\"\n")
                        + "  node.unreachable-after = 3s\n"
                        + ("  heartbeat-interval = " + intervalMillis + "ms\n")
                        + ("  election-timeout.min = " + 10 * intervalMillis + "ms\n")
                        + ("  election-timeout.max = " + 20 * intervalMillis + "ms\n")
                        + "}\n")
                .withFallback(ConfigFactory.parseResources("pekko-raft-node.conf"))
                .withFallback(ConfigFactory.load("bench.conf"))
                .resolve());
    systems.put(id, system);
    addresses.put(id, system.address());
    MessageListeners.get(system).add(new MessageCounter());
    var listener =
        system.systemActorOf(
            Behaviors.<RaftEvent.RoleChanged>receiveMessage(changed -> {
              if (changed.role() == RaftStatus.Role.LEADER) {
                groupsWithLeader.add(changed.group());
                elections.increment();
              }
              return Behaviors.same();
            }),
            "listener",
            Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.RoleChanged.class, listener));
  }

  private void run(int groups, Duration duration) throws Exception {
    for (var i = 0; i < groups; i++) {
      for (var node : systems.entrySet()) {
        RaftGroup.spawn(
            node.getValue(),
            "group-" + i,
            node.getKey(),
            addresses,
            CommandCounter::new,
            RaftSettings.create(node.getValue()));
      }
    }
    awaitLeaders(groups);
    TimeUnit.SECONDS.sleep(10); // Keeps the load of the startup out of the measurement.
    var before = new Sample();
    TimeUnit.NANOSECONDS.sleep(duration.toNanos());
    before.printChangesUntil(new Sample());
  }

  /** Counters of all nodes at one point in time. */
  private final class Sample {
    private final long nanoTime = System.nanoTime();
    private final long processorNanos =
        ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    private final long peerMessages = messages.sum();
    private final long electionCount = elections.sum();

    void printChangesUntil(Sample later) {
      var seconds = (later.nanoTime - nanoTime) / 1e9;
      print(
          "messages between peers          %10.0f /s",
          (later.peerMessages - peerMessages) / seconds);
      print(
          "processor time of three nodes   %10.1f %% of a core",
          (later.processorNanos - processorNanos) / 1e7 / seconds);
      print("elections                       %10d", later.electionCount - electionCount);
    }
  }

  private void awaitLeaders(int groups) throws Exception {
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (groupsWithLeader.size() < groups) {
      if (System.nanoTime() - deadline > 0) {
        throw new TimeoutException(
            "Only "
                + groupsWithLeader.size()
                + " of "
                + groups
                + " groups have elected a leader within "
                + TIMEOUT.toMinutes()
                + " min.");
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  private static void print(String format, Object... values) {
    System.out.printf(format + "%n", values);
  }
}
