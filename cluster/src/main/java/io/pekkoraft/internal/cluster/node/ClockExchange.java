package io.pekkoraft.internal.cluster.node;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.core.transport.node.ClockedCalls;
import java.time.Duration;
import java.util.HashMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the wall-clock readings of other nodes, so that this node's {@link ClusterClock} can
 * check its own time against a majority. Once a second, this class requests the time from each
 * <em>time source</em> (a node with a data directory, in which it can store replicas) and passes
 * the responses to the cluster clock. It also answers the requests of other nodes, and logs when a
 * clock fault appears or clears.
 *
 * <p>The requests bypass Raft, so they need no leader. The messages also carry the {@link
 * LogicalClock}, from which the event store derives its offsets (the positions of the writes in the
 * order of all writes). Even an idle node thus learns how far the offsets have advanced.
 */
final class ClockExchange {
  private static final Logger LOG = LoggerFactory.getLogger(ClockExchange.class);
  private static final String SERVICE = "raft-clock/2";
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /**
   * The shorter request interval that applies until the cluster clock is initialized, because
   * writes to the event store wait a limited time for that. It also applies for up to {@link
   * #URGENT_PERIOD} after the clock has lost its majority of agreeing time sources.
   */
  private static final Duration URGENT_INTERVAL = Duration.ofMillis(50);

  private static final Duration URGENT_PERIOD = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final Placement placement;
  private final ClusterClock clock;

  /**
   * The channel for requests to other nodes. It is empty if the node runs without Pekko Cluster,
   * because there is then no other node to ask.
   */
  private final Optional<ClockedCalls> calls;

  /**
   * The names of the time sources to which a request is in flight. At most one request is in flight
   * for each source.
   */
  private final Set<String> inFlight = ConcurrentHashMap.newKeySet();

  private volatile ClockStatus.Fault loggedFault = ClockStatus.Fault.NONE;

  private ClockExchange(ActorSystem<?> system, Placement placement) {
    this.system = system;
    this.placement = placement;
    this.clock = ClusterClock.get(system);
    this.calls = placement.node().map(node -> new ClockedCalls(node, SERVICE));
  }

  static void start(ActorSystem<?> system, Placement placement) {
    var exchange = new ClockExchange(system, placement);
    exchange.calls.ifPresentOrElse(
        calls -> calls.serve((request, timeout) -> completedStage(exchange.reply())),
        () -> exchange.clock.setSources(Set.of(), true));
    exchange.tick();
  }

  private StatusReply<byte[]> reply() {
    return StatusReply.success(RaftCbor.write(clock.report()));
  }

  private void tick() {
    var isUrgent =
        !clock.isInitialized()
            || clock
                .withoutMajority()
                .filter(time -> time.compareTo(URGENT_PERIOD) < 0)
                .isPresent();
    var timer =
        SchedulerTimers.once(
            system.scheduler(),
            isUrgent ? URGENT_INTERVAL : INTERVAL,
            this::tick,
            RaftDispatchers.peers(system));
    if (timer.isCancelled()) {
      return; // The actor system is terminating.
    }

    if (placement instanceof ClusterPlacement cluster) {
      cluster.known().table().ifPresent(table -> askSources(table, cluster.known().ownDataDir()));
    }
    log(ClockStatus.of(clock));
  }

  /**
   * Determines the time sources from the placement table, which lists the data directories of all
   * nodes, and requests the time from each source. A node counts as one source even if the table
   * lists two data directories for it, as can happen after its disk was replaced.
   */
  private void askSources(PlacementTable table, Optional<Integer> ownDataDir) {
    var others = new HashMap<String, Optional<Address>>();
    table
        .dataDirs()
        .forEach((number, dataDir) -> {
          if (!dataDir.state().isLost() && !hasLeftWithoutReplicas(table, number)) {
            var address = placement.nodeOf(PlacementTable.peerOn(number));
            others.merge(dataDir.node(), address, (one, other) -> one.or(() -> other));
          }
        });
    var self = ownDataDir.map(table.dataDirs()::get).map(PlacementTable.DataDir::node);
    var isSource = self.filter(others::containsKey).isPresent();
    self.ifPresent(others::remove);
    clock.setSources(others.keySet(), isSource);
    others.forEach((name, address) -> address.ifPresent(known -> ask(name, known)));
  }

  /**
   * Returns true if the node of {@code dataDir} is considered to have stopped and holds no
   * replicas, as is typical for a finished batch job. Such a node no longer counts as a time
   * source, because three finished jobs beside three running nodes would otherwise leave no
   * majority.
   *
   * <p>A node that the local node has never seen does not count as stopped, and remains a time
   * source. Otherwise, the first few nodes to start could form a majority on their own, and agree
   * on a wrong time.
   */
  private boolean hasLeftWithoutReplicas(PlacementTable table, int dataDir) {
    var node = placement.roster().get(table.dataDirs().get(dataDir).node());
    return node != null
        && node.uid().isPresent()
        && node.hasStopped()
        && table.groupsOn(dataDir).isEmpty();
  }

  private void ask(String source, Address address) {
    var node = calls.orElseThrow().node();
    if (!address.equals(node.address()) && inFlight.add(source)) {
      var sent = clock.nanoTime();
      calls
          .orElseThrow()
          .call(address, new byte[0], TIMEOUT)
          .thenAccept(reply ->
              clock.receive(
                  source,
                  sent,
                  RaftCbor.read(Bytes.wrap(reply.getValue()), ClusterClock.Report.class)))
          .whenComplete((done, noAnswer) -> inFlight.remove(source));
    }
  }

  private void log(ClockStatus status) {
    if (status.fault() != loggedFault) {
      loggedFault = status.fault();
      status
          .warning("this node")
          .ifPresentOrElse(
              LOG::warn, () -> LOG.info("This node no longer detects a clock problem."));
    }
  }
}
