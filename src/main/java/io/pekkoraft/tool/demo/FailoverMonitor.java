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
 * Kills nodes of the ticket office, and follows the {@link FailoverTimeline} after the latest kill.
 * When all shows sell again, it checks that the journal has each confirmed sale. Thread-safe.
 */
final class FailoverMonitor {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final ActorSystem<?> system;
  private final TicketOfficeNodes nodes;
  private final SalesLedger ledger;
  private Optional<FailoverTimeline> latest = Optional.empty();

  /**
   * All that the page shows of the cluster.
   *
   * @param at the time in milliseconds since 1970
   * @param confirmed the number of confirmed sales since the demo has started
   */
  record State(
      long at,
      List<ObservedNode> nodes,
      long confirmed,
      Map<Long, Integer> salesBySecond,
      Optional<FailoverTimeline.Report> failover) {}

  /**
   * @param system an actor system that is not one of the nodes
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
        // The next tick repeats an audit that has failed.
        .mapAsync(1, it -> audit(failover).exceptionally(failure -> Done.done()))
        .run(system);
  }

  private synchronized boolean isInProgress(FailoverTimeline failover) {
    return latest.equals(Optional.of(failover)) && !failover.hasReached(Step.AUDITED);
  }

  /** Records the completed steps, and returns whether only the audit remains. */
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
    // The query runs on the node, so that it fails if the node stops.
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
