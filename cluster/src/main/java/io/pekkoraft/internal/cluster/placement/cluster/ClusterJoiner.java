package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.Provider;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport.TableSummary;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this node join the Pekko Cluster of the other nodes that share its placement table. If no
 * such cluster exists, the {@link ClusterFounder} normally decides which node forms it. The {@code
 * PlacementActor}, which runs this node's replicas, calls this class on its ticks. Not thread-safe.
 *
 * <p>Seed nodes alone cannot keep all nodes in one cluster. For example, a restarted first seed
 * node that cannot reach the other seed nodes would form a second cluster, and singletons and
 * shards could then run twice. This class instead finds the existing members from the reports in
 * which the nodes describe themselves to each other, over the library's own transport.
 *
 * <p>The placement table records which nodes hold the replicas of each Raft group, and the
 * placement group is the Raft group that stores this table. An eviction is a decision, recorded in
 * the table, that a node must leave the Pekko Cluster.
 */
public final class ClusterJoiner {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterJoiner.class);

  /**
   * The pause before the first retry of a join. Once a new attempt has started, Pekko ignores a
   * late reply to the previous attempt. The pause therefore doubles with each retry, up to {@link
   * #MAX_PAUSE}, so that a slow reply can eventually arrive in time.
   */
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);

  private static final Duration MAX_PAUSE = Duration.ofSeconds(8);

  private final PekkoCluster cluster;
  private final ClusterFounder founder;

  private List<Address> joinTargets = List.of();
  private boolean areTargetsMembers;
  private Duration pause = FIRST_PAUSE;
  private long lastAttemptNanos;

  /**
   * Creates the joiner for this node.
   *
   * @param wallMillis returns the wall-clock time in milliseconds, which is used for the timestamps
   *     of evictions
   * @param store stores the next version of the placement table in the placement group
   */
  public ClusterJoiner(
      PekkoCluster cluster,
      LongSupplier wallMillis,
      Function<PlacementTable, CompletionStage<?>> store) {
    this.founder = new ClusterFounder(cluster, wallMillis, store);
    this.cluster = cluster;
  }

  /**
   * Joins or forms a cluster, or retries the last attempt, if such a step is due. Call this method
   * several times a second.
   *
   * @return a warning if this node has not joined a cluster, or if the nodes that share its
   *     placement table appear to be in more than one cluster. There is no warning while this node
   *     is stopping
   */
  public Optional<String> tick(
      NodeDirectory directory, Optional<PlacementTable> table, long nowNanos) {
    var self = directory.self();
    if (cluster.isStopping()) {
      return Optional.empty();
    }
    if (cluster.provider() == Provider.QUORUM) {
      cluster.restrictBootstrap(!areDataDirsNew(directory));
    }
    if (table.isEmpty()) {
      if (self.hasJoined()) {
        return Optional.empty();
      }
      if (cluster.provider() == Provider.QUORUM && !cluster.seedNodes().isEmpty()) {
        followSeedNodes(directory, nowNanos);
      } else {
        joinSeedNodes(self.address(), nowNanos);
      }
      return Optional.of(
          "This node has neither joined a Pekko Cluster nor received a placement table. "
              + MembershipDiagnosis.seedAdvice(cluster));
    }
    var rules = new ClusterRules(directory, table.get(), cluster.seedNodes());
    if (cluster.provider() == Provider.OTHER) {
      followOtherProvider(rules, nowNanos);
    } else {
      followPlacementGroup(rules, nowNanos);
    }
    return new MembershipDiagnosis(cluster, directory, table.get()).warning();
  }

  /**
   * Returns true if the placement table lists this node as a cluster member, or lists the node's
   * data directory (where the node stores its replicas). A directory that the table marks as lost
   * (given up, normally after a long absence) does not count. Until the result is true, this node
   * must not use the event store (this library's storage for Pekko Persistence), because an entity
   * could run in two clusters.
   *
   * <p>With the library's downing provider, each member holds a lease that it must renew with the
   * placement group, and stops when that lease expires. If all members become unreachable, the
   * placement group may let another node, the <em>founder</em>, form a new Pekko Cluster. The
   * founder first waits for the old leases to expire, but it considers only the nodes and
   * directories that the table lists. Any other node could keep running unnoticed beside the new
   * cluster (see {@link FoundingRules#isKnownToFounders}).
   *
   * <p>The result is always true with the downing provider of another library, because the
   * placement group then does not form clusters.
   */
  public boolean isKnownToFounders(NodeDirectory directory, PlacementTable table) {
    return cluster.provider() == Provider.OTHER
        || new FoundingRules(new ClusterRules(directory, table, cluster.seedNodes()))
            .isKnownToFounders();
  }

  /**
   * Joins or forms a cluster through the seed nodes while this node has no placement table. This
   * method is used only with the library's downing provider.
   *
   * <p>With that provider, a cluster other than the very first is normally formed only after the
   * placement group has committed that decision (see {@link ClusterFounder}). A missing table does
   * not prove that this is the first start, because the node may have lost its disk, or may have no
   * data directory. The first seed node therefore forms a cluster only after all seed nodes have
   * reported that they have no table.
   */
  private void followSeedNodes(NodeDirectory directory, long nowNanos) {
    var self = directory.self().address();
    var seeds = cluster.seedNodes();
    var reports = seeds.stream().flatMap(seed -> directory.nodeAt(seed).stream()).toList();
    var members = reports.stream().filter(NodeReport::hasJoined).toList();
    var isFirstStart =
        reports.size() == seeds.size()
            && reports.stream().map(NodeReport::table).allMatch(TableSummary.NONE::equals);
    if (!members.isEmpty()) {
      joinMembers(addresses(members), nowNanos);
    } else if (isFirstStart && seeds.indexOf(self) == 0) {
      join(List.of(self), nowNanos);
    } else {
      joinOtherSeedNodes(self, nowNanos);
    }
  }

  /**
   * Returns true if this node knows of a data directory, and no reachable directory has a placement
   * table. Only then may Cluster Bootstrap form a cluster. Nodes without a data directory prove
   * nothing, because every restart makes them look new, and a table in their memory may have
   * outlived all data.
   */
  private boolean areDataDirsNew(NodeDirectory directory) {
    var tables =
        Stream.concat(Stream.of(directory.self()), directory.others().stream())
            .filter(node -> node.dataDir().isPresent())
            .map(NodeReport::table)
            .toList();
    return !tables.isEmpty() && tables.stream().allMatch(TableSummary.NONE::equals);
  }

  private void followPlacementGroup(ClusterRules rules, long nowNanos) {
    var self = rules.directory().self();
    var eviction = rules.table().evictionOf(self.incarnation());
    if (eviction.isEmpty()) {
      joinOrFound(rules, founder.tick(rules, nowNanos), nowNanos);
    } else if (!self.hasJoined()) {
      // Shut this evicted node down here, because it has not joined, and the downing provider only
      // stops cluster members.
      LOG.error(
          "Node {} shuts down. It was evicted because {}. Restart it with the same data directory.",
          self.address(),
          eviction.get().reason().description());
      cluster.shutDown();
    }
  }

  private void followOtherProvider(ClusterRules rules, long nowNanos) {
    var self = rules.directory().self();
    if (rules.mainCluster().isEmpty()) {
      joinSeedNodes(self.address(), nowNanos);
    } else {
      joinOrFound(rules, false, nowNanos);
    }
  }

  private void joinOrFound(ClusterRules rules, boolean founds, long nowNanos) {
    var self = rules.directory().self();
    if (self.hasJoined()) {
      return;
    }
    if (founds) {
      join(List.of(self.address()), nowNanos);
    } else if (rules.mainCluster().isEmpty()) {
      joinOtherSeedNodes(self.address(), nowNanos);
    } else {
      joinMembers(addresses(rules.mainCluster()), nowNanos);
    }
  }

  /**
   * Tries to join through the other seed nodes. This node is omitted from the list, so that it
   * cannot form a cluster on its own.
   */
  private void joinOtherSeedNodes(Address self, long nowNanos) {
    join(cluster.seedNodes().stream().filter(seed -> !seed.equals(self)).toList(), nowNanos);
  }

  /**
   * Joins through the seed nodes, or through the members that Cluster Bootstrap has discovered.
   * Pekko and Bootstrap would do the same, but while no member answers, most nodes would retry only
   * once per {@code seed-node-timeout}.
   */
  private void joinSeedNodes(Address self, long nowNanos) {
    var seeds = cluster.seedNodes();
    if (seeds.isEmpty()) {
      joinMembers(
          cluster.discovered().members().stream().filter(node -> !node.equals(self)).toList(),
          nowNanos);
    } else if (seeds.indexOf(self) != 0 || !joinTargets.isEmpty() && !joinTargets.equals(seeds)) {
      // Pekko lets the first seed node form a new cluster if no other seed node responds within
      // seed-node-timeout, and each new join attempt restarts that timeout. The first seed node
      // therefore does not repeat the attempt that Pekko itself makes at startup. It makes this
      // call only to return to the seed nodes after it has tried to join through a different list
      // of nodes.
      join(seeds, nowNanos);
    }
  }

  private static List<Address> addresses(List<NodeReport> nodes) {
    return nodes.stream().map(NodeReport::address).toList();
  }

  /**
   * Tries to join through known cluster members. Any member can answer a join request, so a changed
   * member list does not trigger an immediate new attempt if the last attempt also went to known
   * members, and the two lists overlap.
   */
  private void joinMembers(List<Address> members, long nowNanos) {
    attempt(members, areTargetsMembers && !Collections.disjoint(members, joinTargets), nowNanos);
    areTargetsMembers |= !members.isEmpty();
  }

  private void join(List<Address> nodes, long nowNanos) {
    attempt(nodes, nodes.equals(joinTargets), nowNanos);
  }

  private void attempt(List<Address> nodes, boolean isRetry, long nowNanos) {
    if (nodes.isEmpty() || isRetry && nowNanos - lastAttemptNanos < pause.toNanos()) {
      return;
    }
    pause = isRetry ? Collections.min(List.of(pause.multipliedBy(2), MAX_PAUSE)) : FIRST_PAUSE;
    joinTargets = nodes;
    areTargetsMembers = false;
    lastAttemptNanos = nowNanos;
    cluster.join(nodes);
  }
}
