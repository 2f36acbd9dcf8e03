package io.pekkoraft.tool.demo;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.tool.demo.FailoverTimeline.Step;
import io.pekkoraft.tool.demo.NodeObserver.ObservedNode;
import io.pekkoraft.tool.demo.SalesLedger.Audit;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Kills a node of the ticket office demo on request, and observes how the cluster recovers. The
 * demo sells the seats of shows, with one sharded entity for each show. A {@link FailoverTimeline}
 * records the recovery from the most recent kill, and the demo's web page displays that timeline.
 *
 * <p>When the cluster has recovered, the monitor runs an audit: it checks that the journal contains
 * the confirmed sales that the {@link SalesLedger} holds. This class is thread-safe.
 */
final class FailoverMonitor {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final ActorSystem<?> system;
  private final TicketOfficeNodes nodes;
  private final SalesLedger ledger;
  private Optional<FailoverTimeline> latest = Optional.empty();

  /**
   * Everything that the demo's web page shows about the cluster.
   *
   * @param at the time of this state, in milliseconds since 1970
   * @param confirmed the number of sales that the {@link SalesLedger} has recorded since the demo
   *     started
   * @param failover the recovery from the most recent kill, or empty if no node has been killed yet
   */
  record State(
      long at,
      List<ObservedNode> nodes,
      long confirmed,
      Map<Long, Integer> salesBySecond,
      Optional<FailoverTimeline.Report> failover) {}

  /**
   * Creates a monitor for the given nodes.
   *
   * @param system the actor system on which the monitor polls the nodes. It must not belong to one
   *     of the nodes, which may be killed
   */
  FailoverMonitor(ActorSystem<?> system, TicketOfficeNodes nodes, SalesLedger ledger) {
    this.system = system;
    this.nodes = nodes;
    this.ledger = ledger;
  }

  synchronized State state() {
    return new State(
        System.currentTimeMillis(),
        nodes.observedNodes(),
        ledger.confirmed(),
        ledger.salesBySecond(),
        latest.map(FailoverTimeline::report));
  }

  synchronized void kill(String id) {
    var member = nodes.requireRunning(id).cluster().selfUniqueAddress();
    var failover = new FailoverTimeline(nodes.slot(id).observed(), System.currentTimeMillis());
    nodes.kill(id);
    latest = Optional.of(failover);
    Source.tick(POLL_INTERVAL, POLL_INTERVAL, failover)
        .takeWhile(this::isInProgress)
        .filter(it -> observe(failover, member))
        // Ignore a failed audit, because the next tick retries it.
        .mapAsync(1, it -> audit(failover).exceptionally(failure -> Done.done()))
        .run(system);
  }

  private synchronized boolean isInProgress(FailoverTimeline failover) {
    return latest.equals(Optional.of(failover)) && !failover.hasReached(Step.AUDITED);
  }

  /**
   * Records the steps of the failover that have been completed, and returns true if only the audit
   * of the sales remains.
   */
  private synchronized boolean observe(FailoverTimeline failover, UniqueAddress killed) {
    var now = System.currentTimeMillis();
    failover.observe(nodes.observedNodes(), now);
    if (nodes.running().anyMatch(node -> node.isInClusterWithout(killed))) {
      failover.reach(Step.REMOVED, now);
    }
    if (failover.hasReached(Step.SHARDS) && ledger.allShowsSoldAfter(failover.killedAt())) {
      failover.reach(Step.SELLING, now);
    }
    return Stream.of(Step.LEADER, Step.REMOVED, Step.SELLING).allMatch(failover::hasReached);
  }

  private CompletionStage<Done> audit(FailoverTimeline failover) {
    // Run the audit's query of the journal in the actor system of the queried node, so that the
    // query fails if that node stops.
    return CompletionStages.mapIfPresent(
            nodes.available().stream().findFirst(),
            node -> ledger.audit(node.sales()::storedEvents, node.system()))
        .thenApply(audit -> onAudit(failover, audit));
  }

  private synchronized Done onAudit(FailoverTimeline failover, Optional<Audit> audit) {
    audit.ifPresent(result -> failover.audited(result, System.currentTimeMillis()));
    return Done.done();
  }
}
