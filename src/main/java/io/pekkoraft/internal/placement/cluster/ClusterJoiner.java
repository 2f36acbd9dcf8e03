package io.pekkoraft.internal.placement.cluster;

import io.pekkoraft.internal.common.util.Stopwatches;
import io.pekkoraft.internal.placement.cluster.PekkoCluster.ClusterMember;
import io.pekkoraft.internal.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.placement.gossip.NodeReport;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link ClusterRules} to this node, each when it has held for some time. Not
 * thread-safe.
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
  private final Duration downAfter;
  private final Stopwatches<Step> steps = new Stopwatches<>();
  private final Stopwatches<Address> unreachable = new Stopwatches<>();
  private List<Address> joinTargets = List.of();
  private Duration pause = FIRST_PAUSE;
  private long lastAttemptNanos;

  /** A step, and for how long its condition has to hold. */
  private enum Step {
    FORM_WITH_ALL(2),
    /** The missing nodes may have a cluster already. */
    FORM_WITH_MAJORITY(10),
    LEAVE(30);

    private final Duration delay;

    Step(int seconds) {
      this.delay = Duration.ofSeconds(seconds);
    }
  }

  /**
   * @param downAfter how long a member without replicas may be unreachable
   */
  public ClusterJoiner(PekkoCluster cluster, Duration downAfter) {
    this.cluster = cluster;
    this.downAfter = downAfter;
  }

  /**
   * Takes the steps that are due. Call it several times a second.
   *
   * @return a warning if the nodes are not in one cluster
   */
  public Optional<String> tick(
      NodeDirectory directory, Optional<PlacementTable> table, long nowNanos) {
    var self = directory.self();
    var seeds = cluster.seedNodes();
    if (cluster.isStopping()) {
      return Optional.empty();
    }
    if (table.isEmpty()) {
      // Pekko itself retries only once per seed-node-timeout. The first seed node may form a
      // cluster.
      if (!self.hasJoined() && seeds.indexOf(self.address()) != 0) {
        join(seeds, nowNanos);
      }
      return Optional.of(
              "This node has neither joined a Pekko Cluster nor received a placement table. Check"
                  + " pekko.cluster.seed-nodes; a new cluster needs the first seed node.")
          .filter(warning -> !self.hasJoined());
    }
    var rules = new ClusterRules(directory, table.get(), seeds);
    var isStepDue =
        steps.update(nextStep(rules).stream().toList(), nowNanos).entrySet().stream()
            .anyMatch(step -> step.getValue().compareTo(step.getKey().delay) >= 0);
    if (!self.hasJoined()) {
      join(isStepDue ? List.of(self.address()) : nodesToJoin(rules), nowNanos);
      return Optional.of(
          "This node has not joined the Pekko Cluster. Its replicas do not need that, but Cluster"
              + " Sharding and singletons do. A cluster forms when most nodes with a data directory"
              + " run. A restarted node rejoins only while all other members are reachable: start"
              + " or down them.");
    }
    if (isStepDue) {
      LOG.error(
          "Node {} shuts down, because it is in another Pekko Cluster than the nodes {}, and Pekko"
              + " can't merge clusters. Restart the node with the same data directory.",
          self.address(),
          addresses(rules.mainCluster()));
      cluster.shutDown();
    }
    downMembersWithoutReplicas(rules, nowNanos);
    return Optional.of(rules.strays())
        .filter(strays -> !strays.isEmpty())
        .map(
            strays ->
                "The nodes "
                    + addresses(strays)
                    + " are in a second Pekko Cluster. Replicas are not affected, but singletons"
                    + " and shards may run twice. These nodes shut down one at a time while all"
                    + " data directories are present; restart them.");
  }

  private Optional<Step> nextStep(ClusterRules rules) {
    // Bootstrap may choose another node at the same moment, which would make two clusters.
    if (rules.isFounder() && !cluster.isFormedByBootstrap()) {
      return Optional.of(
          rules.directory().areAllPresent(rules.table())
              ? Step.FORM_WITH_ALL
              : Step.FORM_WITH_MAJORITY);
    }
    return rules.mustLeave() ? Optional.of(Step.LEAVE) : Optional.empty();
  }

  /** The list omits this node, so that it forms no cluster on its own. */
  private static List<Address> nodesToJoin(ClusterRules rules) {
    var main = addresses(rules.mainCluster());
    return main.isEmpty()
        ? rules.seeds().stream()
            .filter(seed -> !seed.equals(rules.directory().self().address()))
            .toList()
        : main;
  }

  private static List<Address> addresses(List<NodeReport> nodes) {
    return nodes.stream().map(NodeReport::address).toList();
  }

  private void join(List<Address> nodes, long nowNanos) {
    var isRetry = nodes.equals(joinTargets);
    if (nodes.isEmpty() || isRetry && nowNanos - lastAttemptNanos < pause.toNanos()) {
      return;
    }
    pause = isRetry ? Collections.min(List.of(pause.multipliedBy(2), MAX_PAUSE)) : FIRST_PAUSE;
    joinTargets = nodes;
    lastAttemptNanos = nowNanos;
    cluster.join(nodes);
  }

  /** An unreachable member would keep restarted nodes from rejoining forever. */
  private void downMembersWithoutReplicas(ClusterRules rules, long nowNanos) {
    var overdue =
        unreachable.heldFor(
            downAfter,
            cluster.members().stream()
                .filter(member -> !member.isReachable())
                .map(ClusterMember::address)
                .toList(),
            nowNanos);
    if (cluster.hasDowningProvider()) {
      return;
    }
    for (var member : overdue) {
      if (rules.holdsNoReplicas(member)) {
        LOG.warn(
            "Member {} is downed: it holds no replicas, and has been unreachable for {} s"
                + " (pekko-raft.event-store.lost-after). If it is still running, restart it.",
            member,
            downAfter.toSeconds());
        cluster.down(member);
      }
    }
  }
}
