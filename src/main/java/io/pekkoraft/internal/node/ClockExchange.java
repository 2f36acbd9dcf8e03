package io.pekkoraft.internal.node;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.clock.LogicalClock;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Timers;
import io.pekkoraft.internal.eventstore.writer.HybridClock;
import io.pekkoraft.internal.placement.ClusterPlacement;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.internal.status.ClockStatus;
import io.pekkoraft.internal.transport.node.ClockedCalls;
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
 * Feeds the {@link ClusterClock} of a node with the reports of the storing nodes, and logs its
 * doubts. It involves no group. The calls also carry the logical clock, and so the lead.
 */
final class ClockExchange {
  private static final Logger LOG = LoggerFactory.getLogger(ClockExchange.class);
  private static final String SERVICE = "raft-clock/1";
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** While writers wait for the clock, and for some seconds after the majority is lost. */
  private static final Duration SHORT_INTERVAL = Duration.ofMillis(50);

  private static final Duration HURRY = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final Placement placement;
  private final ClusterClock clock;
  private final Optional<ClockedCalls> calls;
  private final Set<String> asked = ConcurrentHashMap.newKeySet();
  private volatile ClockStatus.Fault logged = ClockStatus.Fault.NONE;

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
    return StatusReply.success(AdminJson.write(clock.report()));
  }

  private void tick() {
    var isUrgent =
        !clock.isInitialized()
            || clock.withoutMajority().filter(time -> time.compareTo(HURRY) < 0).isPresent();
    var timer =
        Timers.once(
            system.scheduler(),
            isUrgent ? SHORT_INTERVAL : INTERVAL,
            this::tick,
            RaftDispatchers.peers(system));
    if (timer.isCancelled()) {
      return; // The actor system terminates.
    }
    new HybridClock(LogicalClock.get(system), clock).keepBias();
    if (placement instanceof ClusterPlacement cluster) {
      cluster.view().table().ifPresent(table -> askVoters(table, cluster.view().ownDataDir()));
    }
    log(ClockStatus.of(clock));
  }

  /** A node has one vote, also while it has a new data directory beside its lost one. */
  private void askVoters(PlacementTable table, Optional<Integer> ownDataDir) {
    var others = new HashMap<String, Optional<Address>>();
    table
        .dataDirs()
        .forEach(
            (number, dataDir) -> {
              if (!dataDir.state().isLost() && !hasLeftWithoutReplicas(table, number)) {
                var address = placement.nodeOf(PlacementTable.peerOn(number));
                others.merge(dataDir.node(), address, (one, other) -> one.or(() -> other));
              }
            });
    var self = ownDataDir.map(table.dataDirs()::get).map(PlacementTable.DataDir::node);
    var isVoter = self.filter(others::containsKey).isPresent();
    self.ifPresent(others::remove);
    clock.setSources(others.keySet(), isVoter);
    others.forEach((name, address) -> address.ifPresent(known -> ask(name, known)));
  }

  /**
   * Three finished jobs beside three storing nodes would leave no majority. A node that this one
   * has never seen keeps its vote, or the first nodes to start could agree on a wrong time.
   */
  private boolean hasLeftWithoutReplicas(PlacementTable table, int dataDir) {
    var node = placement.roster().get(table.dataDirs().get(dataDir).node());
    return node != null
        && node.uid().isPresent()
        && node.hasStopped()
        && table.groupsOn(dataDir).isEmpty();
  }

  private void ask(String voter, Address address) {
    var node = calls.orElseThrow().node();
    if (!address.equals(node.address()) && asked.add(voter)) {
      var sent = clock.nanoTime();
      calls
          .orElseThrow()
          .call(address, new byte[0], TIMEOUT)
          .thenAccept(
              reply ->
                  clock.receive(
                      voter, sent, AdminJson.read(reply.getValue(), ClusterClock.Report.class)))
          .whenComplete((done, noAnswer) -> asked.remove(voter));
    }
  }

  private void log(ClockStatus status) {
    if (status.fault() != logged) {
      logged = status.fault();
      status
          .warning("this node")
          .ifPresentOrElse(LOG::warn, () -> LOG.info("The clock of this node shows no fault now."));
    }
  }
}
