package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.LeaderPlanner.Transfer;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.ClusterMember;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.NodeInfo;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.Report;
import io.pekkoraft.internal.sharding.placement.PlacementRules.Observation;
import io.pekkoraft.internal.sharding.placement.PlacementTable.Store;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Collects the reports of the nodes for the placement driver. A store is <em>present</em> while its
 * node is up, has opened the store and has reported recently. Otherwise the store is <em>away</em>.
 * Times are in nanoseconds.
 */
final class ClusterObserver {
  /**
   * How long a report is valid, and how long a leadership transfer overrides the leader that the
   * reports name.
   */
  private static final long REPORT_TIMEOUT_NANOS = Duration.ofSeconds(3).toNanos();

  /** How long after its start the observer waits for the first report of each node. */
  private static final long FIRST_REPORTS_TIMEOUT = Duration.ofSeconds(1).toNanos();

  private final long startedAt;
  private final Map<String, ReceivedReport> reports = new HashMap<>();

  /** The time since which each store has been present, by its number. */
  private final Map<Integer, Long> presentSince = new HashMap<>();

  /** The time since which each store has counted as away, by its number. */
  private final Map<Integer, Long> awaySince = new HashMap<>();

  /**
   * The name of the cluster member that has each store, by the store's number. The entry of a
   * drained store is no longer updated: a different member name then shows that the store's node
   * has restarted.
   */
  private final Map<Integer, String> memberByStore = new HashMap<>();

  /**
   * The recent leadership transfers, by group. Reports from before a transfer still name the old
   * leader.
   */
  private final Map<String, RecentTransfer> transfers = new HashMap<>();

  private record ReceivedReport(Report report, long receivedAtNanos) {}

  private record RecentTransfer(int successorStore, long recordedAtNanos) {}

  ClusterObserver(long now) {
    this.startedAt = now;
  }

  /**
   * Whether the observer has just started, and one of the members has not reported yet. A plan made
   * now would count that member's store as away, and could move replicas to the wrong stores.
   */
  boolean isAwaitingFirstReports(List<ClusterMember> members, long now) {
    return now - startedAt < FIRST_REPORTS_TIMEOUT
        && !members.stream().map(ClusterMember::name).allMatch(reports::containsKey);
  }

  void recordReport(Report report, long now) {
    reports.put(report.member(), new ReceivedReport(report, now));
  }

  /**
   * Whether a node has sent a report, and the report does not name the table of another cluster.
   */
  boolean hasReportedFromSameCluster(PlacementTable table, String member) {
    return Optional.ofNullable(reports.get(member))
        .filter(received -> !received.report().isFromOtherCluster(table))
        .isPresent();
  }

  /** Records that leadership of a group was transferred. */
  void recordTransfer(Transfer transfer, long now) {
    transfers.put(transfer.group(), new RecentTransfer(transfer.to(), now));
  }

  private boolean hasReportedRecently(String member, long now) {
    var last = reports.get(member);
    return last != null && now - last.receivedAtNanos() < REPORT_TIMEOUT_NANOS;
  }

  /** The current state of the cluster, for {@link PlacementRules}. */
  Observation observe(PlacementTable table, NodeDirectory directory, long now) {
    reports.keySet().retainAll(directory.nodes().keySet());
    reports.values().removeIf(received -> received.report().isFromOtherCluster(table));
    var stores = presentStores(directory, now);
    var present = PlacementRules.storeNumbers(table, stores);
    presentSince.keySet().retainAll(present);
    present.forEach(store -> presentSince.putIfAbsent(store, now));
    awaySince.keySet().retainAll(table.stores().keySet());
    awaySince.keySet().removeAll(present);
    if (!PlacementRules.isMajorityPresent(table, present.size())) {
      // The time that a store is away counts only while a majority of the stores is present: after
      // an outage of the majority, the nodes return one by one, and the last stores to return must
      // not be declared lost.
      awaySince.clear();
    }
    var away = new TreeMap<Integer, Duration>();
    for (var store : table.stores().keySet()) {
      if (!present.contains(store)) {
        away.put(store, Duration.ofNanos(now - awaySince.computeIfAbsent(store, first -> now)));
      }
    }
    var departed = departedStores(table, directory, away.keySet());
    departed.addAll(restartedDrainedStores(table, directory));
    return new Observation(stores, away, departed, leaders(table, directory, now));
  }

  /** The stores of the nodes that are up and have reported recently. */
  private List<Store> presentStores(NodeDirectory directory, long now) {
    var silentStoreIds =
        directory.nodes().values().stream()
            .filter(node -> !hasReportedRecently(node.member(), now))
            .flatMap(node -> node.store().stream())
            .map(Store::id)
            .collect(Collectors.toSet());
    return directory.presentStores().stream()
        .filter(store -> !silentStoreIds.contains(store.id()))
        .toList();
  }

  /**
   * The stores whose nodes are no longer members. The result is empty while a member has not
   * reported its store, because that member may have one of the stores that are away.
   */
  private static Set<Integer> departedStores(
      PlacementTable table, NodeDirectory directory, Set<Integer> away) {
    if (directory.members().stream()
        .anyMatch(
            member -> member.mayHaveStore() && !directory.nodes().containsKey(member.name()))) {
      return new TreeSet<>();
    }
    var departed = new TreeSet<>(away);
    departed.removeIf(
        number ->
            directory.nodes().values().stream()
                .anyMatch(node -> node.hasStore(table.stores().get(number).id())));
    return departed;
  }

  /** The drained stores whose nodes have restarted since they were drained. */
  private Set<Integer> restartedDrainedStores(PlacementTable table, NodeDirectory directory) {
    memberByStore.keySet().retainAll(table.stores().keySet());
    var restarted = new TreeSet<Integer>();
    for (var node : directory.nodes().values()) {
      node.store()
          .flatMap(store -> table.storeNumberOf(store.id()))
          .filter(number -> node.open())
          .ifPresent(
              number -> {
                if (!table.isDrained(number)) {
                  memberByStore.put(number, node.member());
                } else if (!memberByStore
                    .getOrDefault(number, node.member())
                    .equals(node.member())) {
                  restarted.add(number);
                }
              });
    }
    return restarted;
  }

  /** The stores that have been present for at least {@code time}. */
  Set<Integer> presentFor(Duration time, long now) {
    return presentSince.entrySet().stream()
        .filter(store -> now - store.getValue() >= time.toNanos())
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private static boolean hasReplica(PlacementTable table, String group, int store) {
    return table.groups().containsKey(group) && table.groups().get(group).contains(store);
  }

  /**
   * The store that leads each entity group. Only recent reports count, because a node that has
   * failed may remain a member of the cluster for a long time.
   */
  Map<String, Integer> leaders(PlacementTable table, NodeDirectory directory, long now) {
    var leaders = new TreeMap<String, Integer>();
    for (var received : reports.values()) {
      var member = received.report().member();
      var store =
          Optional.ofNullable(directory.nodes().get(member))
              .filter(node -> hasReportedRecently(member, now))
              .flatMap(NodeInfo::store)
              .flatMap(known -> table.storeNumberOf(known.id()));
      for (var group : received.report().ledGroups()) {
        store
            .filter(
                number -> !group.equals(PlacementTable.GROUP) && hasReplica(table, group, number))
            .ifPresent(number -> leaders.put(group, number));
      }
    }
    transfers.values().removeIf(recent -> now - recent.recordedAtNanos() > REPORT_TIMEOUT_NANOS);
    transfers.forEach((group, recent) -> leaders.put(group, recent.successorStore()));
    return leaders;
  }
}
