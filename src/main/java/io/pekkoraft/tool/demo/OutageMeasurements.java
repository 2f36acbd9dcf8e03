package io.pekkoraft.tool.demo;

import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.tool.demo.Shows.Variant;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;

/**
 * Kills nodes of the ticket office demo, and measures how long the shows (its entities) accept no
 * writes after each kill. Each {@link Variant} (replicated or plain) is measured separately.
 */
final class OutageMeasurements {
  private static final Duration PRE_KILL_TIMEOUT = Duration.ofSeconds(4);
  private static final int MAX_MEASUREMENTS = 20;

  private final ActorSystem<?> system;
  private final TicketOfficeNodes nodes;
  private final ConcurrentLinkedDeque<Measurement> measurements = new ConcurrentLinkedDeque<>();
  private final List<ActorRef<OutageProbe.Message>> probes = new CopyOnWriteArrayList<>();
  private final AtomicLong probeCount = new AtomicLong();

  /**
   * The result of a kill.
   *
   * @param killedAtNanos the time of the kill, by {@link System#nanoTime}
   * @param groupsLed the number of groups that the node led
   * @param nodesDown the number of nodes that were down after the kill, including the killed node
   * @param outages the outage of each variant, updated until it is over. A variant is missing if
   *     none of its shows accepted a write before the kill
   */
  record Measurement(
      String node,
      Instant killedAt,
      long killedAtNanos,
      int groupsLed,
      int nodesDown,
      Map<Variant, Outage> outages) {
    Duration sinceKill() {
      return Duration.ofNanos(System.nanoTime() - killedAtNanos);
    }
  }

  /**
   * @param system runs the probes; it is not one of the nodes
   */
  OutageMeasurements(ActorSystem<?> system, TicketOfficeNodes nodes) {
    this.system = system;
    this.nodes = nodes;
  }

  /** The last {@value #MAX_MEASUREMENTS} measurements, the newest first. */
  Collection<Measurement> latest() {
    return List.copyOf(measurements);
  }

  /**
   * Kills a node, and starts to measure the outage of each variant.
   *
   * @return completes when the node has been killed
   */
  CompletionStage<Measurement> kill(String id) {
    var groupsLed =
        nodes
            .requireRunning(id)
            .countPeers(PRE_KILL_TIMEOUT)
            .thenApply(TicketOfficeNode.PeerCounts::leading);
    var writableBeforeKill = new EnumMap<Variant, CompletableFuture<Set<String>>>(Variant.class);
    for (var variant : Variant.values()) {
      writableBeforeKill.put(variant, writableShows(variant, PRE_KILL_TIMEOUT));
    }
    return Stages.all(writableBeforeKill.values())
        .thenCombine(groupsLed, (ready, count) -> count)
        .thenApply(count -> killAndStartProbes(id, count, writableBeforeKill));
  }

  private Measurement killAndStartProbes(
      String id, int groupsLed, Map<Variant, CompletableFuture<Set<String>>> writableBeforeKill) {
    var killedAtNanos = System.nanoTime();
    nodes.kill(id);
    stopProbes();
    var outages = new ConcurrentHashMap<Variant, Outage>();
    writableBeforeKill.forEach(
        (variant, shows) -> {
          if (!shows.join().isEmpty()) {
            outages.put(variant, Outage.of(shows.join()));
          }
        });
    var measurement =
        new Measurement(
            id,
            Instant.now(),
            killedAtNanos,
            groupsLed,
            nodes.ids().size() - (int) nodes.running().count(),
            outages);
    measurements.addFirst(measurement);
    while (measurements.size() > MAX_MEASUREMENTS) {
      measurements.pollLast();
    }
    outages.forEach(
        (variant, outage) ->
            probes.add(
                system.systemActorOf(
                    OutageProbe.create(
                        new RetryingShows(nodes, variant),
                        killedAtNanos,
                        outage,
                        updatedOutage -> outages.put(variant, updatedOutage)),
                    "outage-" + probeCount.incrementAndGet(),
                    Props.empty())));
    return measurement;
  }

  /**
   * Writes to each plain show that the probes use, so that the cluster places the show on a node.
   *
   * @return the shows that have accepted a write
   */
  CompletionStage<Set<String>> warmUp(Duration timeout) {
    return writableShows(Variant.PLAIN, timeout);
  }

  /** Writes to each show that the probes use, and returns those that accept the write. */
  private CompletableFuture<Set<String>> writableShows(Variant variant, Duration timeout) {
    var shows = new RetryingShows(nodes, variant);
    var attempts = new ArrayList<CompletionStage<Boolean>>();
    var writable = ConcurrentHashMap.<String>newKeySet();
    for (var show : OutageProbe.SHOWS) {
      attempts.add(
          OutageProbe.sellAndCancel(shows, show, 0, timeout)
              .handle((reply, failure) -> failure == null && writable.add(show)));
    }
    return Stages.all(attempts).thenApply(all -> new TreeSet<>(writable));
  }

  /** Stops the probes of the previous kill, because the new kill would distort their result. */
  private void stopProbes() {
    probes.forEach(probe -> probe.tell(new OutageProbe.Stop()));
    probes.clear();
  }
}
