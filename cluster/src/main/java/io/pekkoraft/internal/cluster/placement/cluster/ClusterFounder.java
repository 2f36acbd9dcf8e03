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
 * Decides when this node forms a new Pekko Cluster, for example after all nodes were restarted. The
 * {@link ClusterJoiner} calls {@link #tick} periodically. The {@link FoundingRules} define the
 * conditions, and this class adds the waiting times for which each condition must hold. Not
 * thread-safe.
 *
 * <p>The placement table records which nodes hold the replicas of each Raft group, and also the
 * members of the Pekko Cluster. A member is one run of a node, so a node that has restarted is no
 * longer the recorded member. The placement group is the Raft group that stores this table. An
 * eviction is a decision, recorded in the table, that a member must leave the Pekko Cluster. A
 * member lease is the time-limited permission to keep running that a member must renew with the
 * placement group.
 *
 * <p>The placement group uses the library's own transport, so it can elect a leader and commit a
 * table while no Pekko Cluster exists. A cluster is normally replaced in two steps:
 *
 * <ol>
 *   <li>The node that leads the placement group finds that none of the members recorded in the
 *       placement table is reachable. After {@link #SEARCH_TIME}, or immediately if the nodes of
 *       all these members are known to have restarted, it commits a table that evicts the members.
 *       In that table, the node records itself as the <em>founding member</em>, which is the node
 *       that may form the next cluster. If a new cluster has already been formed, the table records
 *       the members of that cluster instead, and there is no second step.
 *   <li>The founding member waits until the former members have restarted or their leases have
 *       expired, and then forms the cluster.
 * </ol>
 *
 * While the recorded cluster exists, the leader of the placement group uses this class to keep the
 * member list in the table up to date.
 */
final class ClusterFounder {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterFounder.class);

  /**
   * How long the leader of the placement group searches for a recorded member that may still be
   * running, before it replaces the cluster.
   */
  private static final Duration SEARCH_TIME = Duration.ofSeconds(5);

  /**
   * How long the founding member waits if it knows of no node that may still hold a lease. This
   * gives a member that joined too late to be recorded in the table the time to send a report (the
   * description of itself that each node gossips), which shows that the former cluster still
   * exists.
   */
  private static final Duration REPORT_TIME = Duration.ofSeconds(1);

  /**
   * The longest interval between two ticks after which this node still acts on its information. If
   * the process was paused for longer, its placement table and the node reports may be outdated, so
   * the waiting times start again.
   */
  private static final Duration MAX_TICK_GAP = Duration.ofSeconds(2);

  private final PekkoCluster cluster;
  private final LongSupplier wallMillis;
  private final Function<PlacementTable, CompletionStage<?>> store;
  private final ConditionDurations<List<NodeIncarnation>> missing = new ConditionDurations<>();
  private final ConditionDurations<Long> leasesRefused = new ConditionDurations<>();
  private CompletableFuture<?> storing = CompletableFuture.completedFuture(null);
  private long lastTickNanos;

  /**
   * True once the search for recorded members has been logged. This flag ensures that the search is
   * logged only once, and the next flag does the same for the wait for the former members' leases.
   */
  private boolean hasLoggedSearch;

  private boolean hasLoggedLeases;

  /**
   * The version of the first placement table in which this node saw itself recorded as the founding
   * member, or {@code Long.MAX_VALUE} if there was no such table. The former members cannot renew
   * their leases once a quorum of the placement group has this version. The wait for their leases
   * to expire starts only then, and {@link #leasesRefused} measures it.
   */
  private long foundingVersion = Long.MAX_VALUE;

  ClusterFounder(
      PekkoCluster cluster,
      LongSupplier wallMillis,
      Function<PlacementTable, CompletionStage<?>> store) {
    this.cluster = cluster;
    this.wallMillis = wallMillis;
    this.store = store;
  }

  /**
   * Updates the recorded members if this node leads the placement group, and returns true if this
   * node should form a new Pekko Cluster now. Do not call this method on a node that has been
   * evicted.
   */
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
    var holders = rules.possibleLeaseHolders(cluster.trustsRefusedConnections());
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
          "This node searches for {} s for the last known members of the Pekko Cluster, {}. If it"
              + " reaches none of them, a new Pekko Cluster can replace that cluster.",
          SEARCH_TIME.toSeconds(),
          sought.stream().map(NodeIncarnation::address).toList());
    }
  }

  private void logLeases(List<String> holders, Duration wait) {
    if (!hasLoggedLeases) {
      hasLoggedLeases = true;
      LOG.info(
          "This node waits for {} s before it forms a new Pekko Cluster, because the nodes {} may"
              + " still run in the former one until their leases expire. The wait ends early if"
              + " they all restart at their addresses with their data directories.",
          Math.round(wait.toMillis() / 1000.0),
          holders);
    }
  }
}
