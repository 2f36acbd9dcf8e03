package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo.Membership;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.ClusterMember;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport.Label;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.Address;

/**
 * Maintains a list of the nodes for the cluster status. The roster combines three sources: the
 * reports in which the reachable nodes describe themselves, the placement table, and the Pekko
 * Cluster membership. The placement table records the data directories (in which nodes store their
 * replicas), and the nodes that were evicted (ordered to leave the cluster).
 *
 * <p>In this class, a node is <em>down</em> if this node cannot reach it. That is not the member
 * status {@code Down} of Pekko Cluster, and the node may still be running. The roster remembers
 * such nodes, so that the status can still show their last address and version, and since when they
 * have been down. Not thread-safe.
 */
public final class NodeRoster {
  /**
   * How long an evicted node without a data directory stays in the roster after it has gone down. A
   * node with a data directory stays for as long as the placement table lists that directory.
   */
  private static final Duration KEEP_EVICTED = Duration.ofMinutes(15);

  private final PekkoCluster cluster;
  private Map<String, Entry> entries = Map.of();

  /**
   * One node in the roster.
   *
   * @param uid the Pekko Cluster uid of the node's last known process, or empty if no process of
   *     the node is known
   */
  public record Entry(Address address, Optional<Long> uid, NodeInfo info) {
    /**
     * Returns true if the node is down, and is either evicted or not known to be a cluster member.
     * The result is false for a known member that is merely unreachable, because that member may
     * still be running.
     */
    public boolean hasStopped() {
      return info.downSince().isPresent()
          && (info.membership() == Membership.NONE || info.membership() == Membership.EVICTED);
    }
  }

  private record Sighting(Address address, Optional<Long> uid, Label label, boolean isUp) {}

  public NodeRoster(PekkoCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Updates the roster from the latest reports, and returns the nodes by name. Call this method
   * frequently, because a node counts as down since the first call that finds it down.
   */
  public Map<String, Entry> update(NodeDirectory directory, PlacementTable table, Instant now) {
    var rules = new ClusterRules(directory, table, cluster.seedNodes());
    var main = rules.mainCluster();
    var second = rules.secondCluster();
    var storing = table.dataDirs().values().stream().map(DataDir::node).toList();
    var next = new TreeMap<String, Entry>();
    sightings(directory, table)
        .forEach((name, node) -> {
          var info = describe(node, membership(node, rules, main, second), table, now);
          if (storing.contains(name) || isOfInterest(info, now)) {
            next.put(name, new Entry(node.address(), node.uid(), info));
          }
        });
    entries = Collections.unmodifiableMap(next);
    return entries;
  }

  private static boolean isOfInterest(NodeInfo node, Instant now) {
    return node.downSince().isEmpty()
        || node.membership() == Membership.UNREACHABLE
        || node.membership() == Membership.EVICTED
            && now.isBefore(node.downSince().get().plus(KEEP_EVICTED));
  }

  /**
   * Collects the best available information about each node, by node name. The sources are, in
   * order of preference, the node's current report, its previous roster entry, and the placement
   * table. For a member that has no data directory and no current report, the Pekko Cluster
   * membership is normally used instead.
   */
  private Map<String, Sighting> sightings(NodeDirectory directory, PlacementTable table) {
    var nodes = new TreeMap<String, Sighting>();
    for (var node : directory.sharingTable()) {
      nodes.putIfAbsent(
          node.label().name(),
          new Sighting(node.address(), Optional.of(node.membership().self()), node.label(), true));
    }
    entries.forEach((name, last) -> {
      if (last.uid().isPresent() && !hasAddress(nodes, last.address())) {
        nodes.putIfAbsent(
            name,
            new Sighting(
                last.address(),
                last.uid(),
                new Label(name, last.info().version(), last.info().appVersion()),
                false));
      }
    });
    var members = cluster.members();
    for (var dataDir : table.dataDirs().values()) {
      dataDir
          .lastAddress()
          .ifPresent(address -> {
            var uid =
                members.stream()
                    .filter(
                        member -> member.address().equals(address) && !hasAddress(nodes, address))
                    .map(ClusterMember::uid)
                    .findAny();
            nodes.putIfAbsent(
                dataDir.node(), new Sighting(address, uid, label(dataDir.node()), false));
          });
    }
    // Add members without a data directory from the Pekko Cluster membership. If this node has no
    // data directory either, it does not necessarily receive their reports.
    for (var member : members) {
      var name = hostAndPort(member.address());
      if (!member.mayHaveDataDir()
          && directory.nodeAt(member.address()).isEmpty()
          && (nodes.containsKey(name) || !hasAddress(nodes, member.address()))) {
        nodes.put(
            name,
            new Sighting(
                member.address(), Optional.of(member.uid()), label(name), member.isReachable()));
      }
    }
    return nodes;
  }

  private static boolean hasAddress(Map<String, Sighting> nodes, Address address) {
    return nodes.values().stream().anyMatch(node -> node.address().equals(address));
  }

  private static Label label(String name) {
    return new Label(name, Optional.empty(), Optional.empty());
  }

  private static String hostAndPort(Address address) {
    return address.getHost().orElseThrow() + ":" + address.getPort().orElseThrow();
  }

  private Membership membership(
      Sighting node, ClusterRules rules, List<NodeReport> main, List<NodeReport> second) {
    if (node.uid().isEmpty()) {
      return Membership.NONE;
    }
    long uid = node.uid().get();
    var eviction = rules.table().evictionOf(NodeIncarnation.of(node.address(), uid));
    if (eviction.filter(it -> isShown(it, node)).isPresent()) {
      return Membership.EVICTED;
    }
    if (ClusterRules.hasMember(main, uid)) {
      return node.isUp() ? Membership.MEMBER : Membership.UNREACHABLE;
    }
    if (node.isUp() && ClusterRules.hasMember(second, uid)) {
      return Membership.SECOND_CLUSTER;
    }
    return node.isUp() ? Membership.JOINING : Membership.NONE;
  }

  /**
   * Returns true if the status should show this eviction for the node. When a new Pekko Cluster
   * replaces the former one, as happens at a restart of all nodes, the former members that the
   * placement table records are evicted as a precaution. Such an eviction does not indicate a
   * failure, so it is shown only if the evicted process is still running.
   */
  private static boolean isShown(Eviction eviction, Sighting node) {
    return !eviction.reason().isReplacement()
        || node.isUp() && node.uid().equals(Optional.of(eviction.node().uid()));
  }

  private NodeInfo describe(
      Sighting node, Membership membership, PlacementTable table, Instant now) {
    var before = Optional.ofNullable(entries.get(node.label().name())).map(Entry::info);
    Optional<NodeInfo.Eviction> eviction =
        table.evictions().stream()
            .filter(it -> it.node().address().equals(node.address().toString()))
            .filter(it -> isShown(it, node))
            .reduce((older, newer) -> newer)
            .map(it ->
                new NodeInfo.Eviction(
                    Instant.ofEpochMilli(it.timeMillis()), it.reason().description()));
    return new NodeInfo(
        hostAndPort(node.address()),
        membership,
        node.label().version(),
        node.label().appVersion(),
        node.isUp()
            ? Optional.empty()
            : Optional.of(before.flatMap(NodeInfo::downSince).orElse(now)),
        eviction.or(() -> before.flatMap(NodeInfo::lastEviction)));
  }
}
