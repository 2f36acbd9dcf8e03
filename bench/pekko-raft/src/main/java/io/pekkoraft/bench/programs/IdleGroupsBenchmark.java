package io.pekkoraft.bench.programs;

import com.sun.management.OperatingSystemMXBean;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.bench.peers.CommandCounter;
import io.pekkoraft.javadsl.Raft;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.protocol.ClientMessage;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntSupplier;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Measures many idle groups of three peers in one JVM with one journal. Prints the time until all
 * groups have a leader, and the heap and processor time that the idle groups use. Then it stops one
 * peer of every group at once, and prints the time until all groups have a leader again.
 *
 * <p>Arguments: the number of groups, and the duration of the measurement in seconds.
 */
public final class IdleGroupsBenchmark {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** The benchmark stops the peer with this id in every group. */
  private static final PeerId STOPPED_PEER = PeerId.of("p1");

  private static final Set<PeerId> PEERS = PeerId.setOf("p1", "p2", "p3");

  private final ConcurrentMap<String, PeerId> leaders = new ConcurrentHashMap<>();
  private final List<ActorRef<ClientMessage>> peersToStop = new ArrayList<>();

  private IdleGroupsBenchmark() {}

  public static void main(String[] args) throws Exception {
    var groups = args.length > 0 ? Integer.parseInt(args[0]) : 1000;
    var duration = Duration.ofSeconds(args.length > 1 ? Long.parseLong(args[1]) : 20);
    var directory = Files.createTempDirectory(Path.of("target"), "idle");
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            "idle",
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString()))
                .withFallback(ConfigFactory.load("bench.conf")));
    try {
      new IdleGroupsBenchmark().run(system, groups, duration);
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
  }

  private void run(ActorSystem<?> system, int groups, Duration duration) throws Exception {
    trackLeaders(system);
    // An extra group starts first, so that one-time allocations do not count as heap per group.
    spawn(system, "warm-up");
    awaitLeaders(() -> 1 - leaders.size());
    var heapBefore = usedHeapBytes();
    var began = System.nanoTime();
    for (var i = 0; i < groups; i++) {
      spawn(system, "group-" + i);
    }
    awaitLeaders(() -> groups + 1 - leaders.size());
    print("%d groups of three have leaders after      %8.1f s", groups, secondsSince(began));
    TimeUnit.SECONDS.sleep(8); // Lets the groups become idle.
    var heapAfter = usedHeapBytes();
    print(
        "heap of an idle group, three peers          %8.1f KiB",
        (heapAfter - heapBefore) / 1024.0 / groups);
    var processorNanosBefore = processorNanos();
    var measuredFrom = System.nanoTime();
    TimeUnit.NANOSECONDS.sleep(duration.toNanos());
    print(
        "processor time of all idle groups           %8.2f %% of a core",
        (processorNanos() - processorNanosBefore) * 100.0 / (System.nanoTime() - measuredFrom));
    var affectedGroups = groupsLedByStoppedPeers();
    began = System.nanoTime();
    peersToStop.forEach(peer -> Adapter.toClassic(peer).tell(PoisonPill.getInstance(), null));
    awaitLeaders(this::groupsLedByStoppedPeers);
    print(
        "%4d groups have another leader after        %8.1f s", affectedGroups, secondsSince(began));
  }

  private int groupsLedByStoppedPeers() {
    return Collections.frequency(leaders.values(), STOPPED_PEER);
  }

  private void trackLeaders(ActorSystem<?> system) {
    var listener =
        system.systemActorOf(
            Behaviors.<RaftEvent.RoleChanged>receiveMessage(changed -> {
              if (changed.role() == RaftStatus.Role.LEADER) {
                leaders.put(changed.group(), changed.peer());
              }
              return Behaviors.same();
            }),
            "listener",
            Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.RoleChanged.class, listener));
  }

  private void spawn(ActorSystem<?> system, String group) {
    var settings = RaftSettings.create(system);
    for (var id : PEERS) {
      var peer =
          system.systemActorOf(
              Raft.create(group, id, PEERS, CommandCounter::new, settings),
              group + "-" + id,
              DispatcherSelector.fromConfig("pekko-raft.dispatcher"));
      if (id.equals(STOPPED_PEER)) {
        peersToStop.add(peer);
      }
    }
  }

  private static void awaitLeaders(IntSupplier groupsWithoutLeader) throws Exception {
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (groupsWithoutLeader.getAsInt() > 0) {
      if (System.nanoTime() - deadline > 0) {
        throw new TimeoutException(
            groupsWithoutLeader.getAsInt()
                + " groups have no leader after "
                + TIMEOUT.toMinutes()
                + " min.");
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  private static long usedHeapBytes() throws InterruptedException {
    for (var i = 0; i < 4; i++) {
      System.gc();
      TimeUnit.MILLISECONDS.sleep(200);
    }
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  private static long processorNanos() {
    return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getProcessCpuTime();
  }

  private static double secondsSince(long began) {
    return (System.nanoTime() - began) / 1e9;
  }

  private static void print(String format, Object... values) {
    System.out.printf(format + "%n", values);
  }
}
