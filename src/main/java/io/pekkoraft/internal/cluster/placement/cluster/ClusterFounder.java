package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.ConditionDurations;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link FoundingRules} to this node, each when it has held for some time. Not
 * thread-safe.
 */
final class ClusterFounder {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterFounder.class);

  /** How long the leader of the placement group looks for a recorded member that may still run. */
  private static final Duration SEARCH_TIME = Duration.ofSeconds(5);

  /** The time in which a member that joined too late to be recorded would report. */
  private static final Duration REPORT_TIME = Duration.ofSeconds(1);

  /** After a longer pause of this process, its table and the reports may be outdated. */
  private static final Duration MAX_TICK_GAP = Duration.ofSeconds(2);

  private final PekkoCluster cluster;
  private final LongSupplier wallMillis;
  private final Function<PlacementTable, CompletionStage<?>> store;
  private final ConditionDurations<List<NodeIncarnation>> missing = new ConditionDurations<>();
  private final ConditionDurations<Long> leasesRefused = new ConditionDurations<>();
  private CompletableFuture<?> storing = CompletableFuture.completedFuture(null);
  private long lastTickNanos;

  /** Each wait is logged once. */
  private boolean hasLoggedSearch;

  private boolean hasLoggedLeases;

  /** The version of the first table in which this node was the founder. */
  private long foundingVersion = Long.MAX_VALUE;

  ClusterFounder(
      PekkoCluster cluster,
      LongSupplier wallMillis,
      Function<PlacementTable, CompletionStage<?>> store) {
    this.cluster = cluster;
    this.wallMillis = wallMillis;
    this.store = store;
  }

  /** Returns whether this node founds the cluster now. Do not call it on an evicted node. */
  boolean tick(ClusterRules known, long nowNanos) {
    var rules = new FoundingRules(known);
    var table = known.table();
    var isCurrent = nowNanos - lastTickNanos <= MAX_TICK_GAP.toNanos() && table.version() > 0;
    lastTickNanos = nowNanos;
    var sought = rules.notRestarted(table.members());
    var isMissing = isCurrent && rules.isClusterMissing();
    var isLost =
        missing.hasHeld(
            sought.isEmpty() ? Duration.ZERO : SEARCH_TIME, table.members(), isMissing, nowNanos);
    if (isCurrent
        && storing.isDone()
        && known.directory().self().ledGroups().contains(PlacementTable.GROUP)) {
      if (isMissing && !isLost) {
        logSearch(sought);
      }
      var time = wallMillis.getAsLong();
      var next =
          isLost ? rules.withNewCluster(cluster.mayFound(), time) : rules.withCurrentMembers(time);
      if (!next.equals(table)) {
        storing = store.apply(next.withVersion(table.version() + 1)).toCompletableFuture();
      }
    }
    if (!isCurrent || !rules.isFounder()) {
      leasesRefused.update(List.of(), nowNanos);
      return false;
    }
    foundingVersion = Math.min(foundingVersion, table.version());
    var holders = rules.possibleLeaseHolders();
    var wait = holders.isEmpty() ? REPORT_TIME : cluster.leaseTimeout().orElseThrow();
    if (!holders.isEmpty()) {
      logLeases(holders, wait);
    }
    return leasesRefused.hasHeld(
        wait, foundingVersion, rules.hasQuorumWith(foundingVersion), nowNanos);
  }

  private void logSearch(List<NodeIncarnation> sought) {
    if (!hasLoggedSearch) {
      hasLoggedSearch = true;
      LOG.info(
          "This node looks for {} s for the last members of the Pekko Cluster, {}, before it"
              + " replaces that cluster.",
          SEARCH_TIME.toSeconds(),
          sought.stream().map(NodeIncarnation::address).toList());
    }
  }

  private void logLeases(List<String> holders, Duration wait) {
    if (!hasLoggedLeases) {
      hasLoggedLeases = true;
      LOG.info(
          "This node waits for {} s before it founds a new Pekko Cluster, because the nodes {} may"
              + " still run in the former one until their leases expire. The wait ends early if"
              + " they all restart at their addresses.",
          Math.round(wait.toMillis() / 1000.0),
          holders);
    }
  }
}
