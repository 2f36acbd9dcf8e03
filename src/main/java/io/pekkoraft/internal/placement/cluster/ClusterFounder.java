package io.pekkoraft.internal.placement.cluster;

import io.pekkoraft.internal.common.util.Stopwatches;
import io.pekkoraft.internal.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Applies the {@link FoundingRules} to this node, each when it has held for some time. Not
 * thread-safe.
 */
final class ClusterFounder {
  /** How long the leader of the placement group looks for a recorded member that may still run. */
  private static final Duration SEARCH_TIME = Duration.ofSeconds(5);

  /** The time in which a member that joined too late to be recorded would report. */
  private static final Duration REPORT_TIME = Duration.ofSeconds(1);

  /** After a longer pause of this process, its table and the reports may be outdated. */
  private static final Duration MAX_TICK_GAP = Duration.ofSeconds(2);

  private final PekkoCluster cluster;
  private final LongSupplier wallMillis;
  private final Function<PlacementTable, CompletionStage<?>> store;
  private final Stopwatches<List<NodeIncarnation>> missing = new Stopwatches<>();
  private final Stopwatches<Long> leasesRefused = new Stopwatches<>();
  private CompletableFuture<?> storing = CompletableFuture.completedFuture(null);
  private long lastTickNanos;

  /** The members that this node has last proposed to replace. */
  private List<NodeIncarnation> replaced = List.of();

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
    var searchTime = rules.haveRestarted(table.members()) ? Duration.ZERO : SEARCH_TIME;
    var isLost =
        missing.hasHeld(
            searchTime, table.members(), isCurrent && rules.isClusterMissing(), nowNanos);
    if (isCurrent
        && storing.isDone()
        && known.directory().self().ledGroups().contains(PlacementTable.GROUP)) {
      var time = wallMillis.getAsLong();
      var next =
          isLost ? rules.withNewCluster(cluster.mayFound(), time) : rules.withCurrentMembers(time);
      if (!next.equals(table)) {
        replaced = table.members();
        storing = store.apply(next.withVersion(table.version() + 1)).toCompletableFuture();
      }
    }
    var isFounder = isCurrent && rules.isFounder();
    if (isFounder) {
      foundingVersion = Math.min(foundingVersion, table.version());
    }
    var wait = rules.areLeasesVoid(replaced) ? REPORT_TIME : cluster.leaseTimeout().orElseThrow();
    return leasesRefused.hasHeld(
        wait, foundingVersion, isFounder && rules.hasQuorumWith(foundingVersion), nowNanos);
  }
}
