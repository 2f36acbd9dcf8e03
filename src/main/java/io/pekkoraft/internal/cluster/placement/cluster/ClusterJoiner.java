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
import org.apache.pekko.actor.Address;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings this node into the one Pekko Cluster of its placement table. If there is none, the {@link
 * ClusterFounder} decides which node founds it. Not thread-safe.
 */
public final class ClusterJoiner {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterJoiner.class);

  /**
   * The pause between attempts to join doubles, because Pekko ignores late replies to the previous
   * attempt.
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
   * @param wallMillis dates the evictions
   * @param store stores the next version of the table in the placement group
   */
  public ClusterJoiner(
      PekkoCluster cluster,
      LongSupplier wallMillis,
      Function<PlacementTable, CompletionStage<?>> store) {
    this.founder = new ClusterFounder(cluster, wallMillis, store);
    this.cluster = cluster;
  }

  /**
   * Takes the steps that are due. Call it several times a second.
   *
   * @return a warning if the nodes are not in one cluster
   */
  public Optional<String> tick(
      NodeDirectory directory, Optional<PlacementTable> table, long nowNanos) {
    var self = directory.self();
    if (cluster.isStopping()) {
      return Optional.empty();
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
   * Whether the founder of a later cluster would wait for this node to stop. With the provider of
   * another library, the placement group founds none, and records no members.
   */
  public boolean isKnownToFounders(NodeDirectory directory, PlacementTable table) {
    return cluster.provider() == Provider.OTHER
        || new FoundingRules(new ClusterRules(directory, table, cluster.seedNodes()))
            .isKnownToFounders();
  }

  /**
   * Only the very first cluster is founded without a commit. A node without a table may have lost
   * its disk, or have none, so all seed nodes must confirm that this is the first start.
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

  private void followPlacementGroup(ClusterRules rules, long nowNanos) {
    var self = rules.directory().self();
    // A node without a data directory may have kept its table while all directories were emptied.
    cluster.restrictBootstrap(rules.nodes().anyMatch(node -> node.dataDir().isPresent()));
    var eviction = rules.table().evictionOf(self.incarnation());
    if (eviction.isEmpty()) {
      joinOrFound(rules, founder.tick(rules, nowNanos), nowNanos);
    } else if (!self.hasJoined()) {
      // The downing provider ends only members.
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

  /** The list omits this node, so that it forms no cluster on its own. */
  private void joinOtherSeedNodes(Address self, long nowNanos) {
    join(cluster.seedNodes().stream().filter(seed -> !seed.equals(self)).toList(), nowNanos);
  }

  /** Joins as Pekko or Bootstrap would, which retry only once per {@code seed-node-timeout}. */
  private void joinSeedNodes(Address self, long nowNanos) {
    var seeds = cluster.seedNodes();
    if (seeds.isEmpty()) {
      joinMembers(
          cluster.discovered().members().stream().filter(node -> !node.equals(self)).toList(),
          nowNanos);
    } else if (seeds.indexOf(self) != 0 || !joinTargets.isEmpty() && !joinTargets.equals(seeds)) {
      // A retry would restart the time after which the first seed node founds a cluster.
      join(seeds, nowNanos);
    }
  }

  private static List<Address> addresses(List<NodeReport> nodes) {
    return nodes.stream().map(NodeReport::address).toList();
  }

  /** Any member can answer, so hearing of further or fewer ones is no reason for a new attempt. */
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
