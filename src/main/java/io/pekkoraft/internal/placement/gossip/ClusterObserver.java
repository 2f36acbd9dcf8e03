package io.pekkoraft.internal.placement.gossip;

import io.pekkoraft.internal.placement.plan.PlacementRules;
import io.pekkoraft.internal.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.internal.placement.plan.PlacementTable.Store;
import io.pekkoraft.internal.util.Stopwatches;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.Address;

/**
 * Tracks for how long stores have been away. Every node does so, so that a new placement driver
 * need not start counting again. Not thread-safe.
 */
public final class ClusterObserver {
  /** How long a node outside the Pekko Cluster is away before it counts as departed. */
  private static final Duration DEPARTED_AFTER = Duration.ofSeconds(5);

  private final Stopwatches<Integer> awayTimes = new Stopwatches<>();

  /**
   * The uid of the process that has each store, by the store's number. The entry of a drained store
   * is no longer updated: a different uid then shows that the store's node has restarted.
   */
  private final Map<Integer, Long> uids = new HashMap<>();

  /**
   * The current state of the cluster, for {@link PlacementRules}.
   *
   * @param members the addresses of the members of the Pekko Cluster
   */
  public Observation observe(
      PlacementTable table, NodeDirectory directory, Set<Address> members, long nowNanos) {
    var stores =
        directory.present().values().stream().flatMap(node -> node.store().stream()).toList();
    var present = PlacementRules.storeNumbers(table, stores);
    // Time counts only while a majority is present: after an outage, the last stores to return
    // must not be declared lost. Neither is a store lost because only this node can't reach it.
    var hasMajority = PlacementRules.isMajorityPresent(table, present.size());
    var absent =
        table.stores().keySet().stream().filter(number -> !present.contains(number)).toList();
    var away =
        new TreeMap<>(
            awayTimes.update(
                absent.stream()
                    .filter(
                        number ->
                            hasMajority
                                && !directory.isReachedByOthers(table.stores().get(number).id()))
                    .toList(),
                nowNanos));
    absent.forEach(number -> away.putIfAbsent(number, Duration.ZERO));
    var departed = restartedDrainedStores(table, directory);
    absent.stream()
        .filter(number -> hasDeparted(table.stores().get(number), away.get(number), members))
        .forEach(departed::add);
    return new Observation(stores, away, departed, directory.leaders(table));
  }

  private static boolean hasDeparted(Store store, Duration away, Set<Address> members) {
    return store.state().isLost()
        || away.compareTo(DEPARTED_AFTER) >= 0
            && !members.isEmpty()
            && store.lastAddress().filter(members::contains).isEmpty();
  }

  private Set<Integer> restartedDrainedStores(PlacementTable table, NodeDirectory directory) {
    uids.keySet().retainAll(table.stores().keySet());
    var present = directory.present();
    var restarted = new TreeSet<Integer>();
    table
        .stores()
        .forEach(
            (number, store) -> {
              var node = present.get(store.id());
              if (node != null && !table.isDrained(number)) {
                uids.put(number, node.uid());
              } else if (node != null && uids.getOrDefault(number, node.uid()) != node.uid()) {
                restarted.add(number);
              }
            });
    return restarted;
  }
}
