package io.pekkoraft.internal.placement.plan;

import io.pekkoraft.internal.placement.plan.PlacementTable.Store;
import io.pekkoraft.internal.placement.plan.PlacementTable.StoreState;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Computes the next placement table from the observed state of the cluster: which stores the table
 * contains, and which replicas are to be moved. A store is <em>present</em> while its node is
 * reachable, has opened the store and has reported recently. Otherwise the store is <em>away</em>.
 *
 * @param lostAfter how long a store may be away before its replicas are recreated on other stores
 * @param movesPerStore the maximum number of concurrent moves from or to one store
 */
public record PlacementRules(Duration lostAfter, int movesPerStore) {
  /**
   * The state of the cluster, as the placement driver observes it.
   *
   * @param stores the stores that are present
   * @param away for how long each store that is not present has been away, by the store's number
   * @param departed the stores that are lost or whose nodes have left the cluster, and the drained
   *     stores whose nodes have restarted
   * @param leaders the number of the store that leads each group, if the group has a leader
   */
  public record Observation(
      Collection<Store> stores,
      Map<Integer, Duration> away,
      Set<Integer> departed,
      Map<String, Integer> leaders) {}

  /**
   * The first table, for the first stores of a cluster.
   *
   * @param stores at least {@code replicas} stores
   * @param groups the number of entity groups
   * @param replicas the number of replicas of each group
   */
  public static PlacementTable firstTable(String id, List<Store> stores, int groups, int replicas) {
    var table = PlacementTable.create(id);
    for (var store : byName(stores)) {
      table = table.withNewStore(store);
    }
    var planner = new MovePlanner(table, table.stores().keySet(), 1);
    table =
        table.withGroup(PlacementTable.GROUP, planner.foundersOf(PlacementTable.GROUP, replicas));
    for (var number = 0; number < groups; number++) {
      var group = PlacementTable.ENTITY_GROUP_PREFIX + number;
      table = table.withGroup(group, planner.foundersOf(group, replicas));
    }
    return table;
  }

  /**
   * The next table; equal to {@code table} if nothing has to change. The caller increases the
   * version.
   */
  public PlacementTable next(PlacementTable table, Observation observation) {
    // A store that was given up is present until its node has learned that.
    var usable =
        observation.stores().stream().filter(store -> !table.isAbandoned(store.id())).toList();
    var next = withPresentStores(table, usable);
    next = withLostStores(next, observation.away());
    next = withoutDeparted(next, observation.departed());
    var present = storeNumbers(next, usable);
    return next.paused()
        ? next
        : next.withMoves(
            new MovePlanner(next, present, movesPerStore)
                .withLeaders(observation.leaders())
                .next());
  }

  /** The numbers of the given stores. Stores that are not in the table are omitted. */
  public static Set<Integer> storeNumbers(PlacementTable table, Collection<Store> present) {
    return present.stream()
        .flatMap(store -> table.storeNumberOf(store.id()).stream())
        .collect(Collectors.toSet());
  }

  /**
   * Whether no replica has to be moved.
   *
   * @param presentIds the ids of the stores that are present, even if they are not in the table yet
   * @param leaders the number of the store that leads each group, if the group has a leader
   */
  public static boolean isBalanced(
      PlacementTable table, Set<String> presentIds, Map<String, Integer> leaders) {
    var presentNumbers =
        presentIds.stream()
            .flatMap(store -> table.storeNumberOf(store).stream())
            .collect(Collectors.toSet());
    return table.moves().isEmpty()
        && presentNumbers.size() == presentIds.size()
        && table.stores().entrySet().stream()
            .filter(store -> !table.groupsOn(store.getKey()).isEmpty())
            .allMatch(
                store ->
                    store.getValue().state() == StoreState.UP
                        && presentNumbers.contains(store.getKey()))
        && new MovePlanner(table, presentNumbers, 1).withLeaders(leaders).next().isEmpty();
  }

  /**
   * Whether no leadership transfer would spread the leaders of the entity groups more evenly.
   *
   * @param leaders the number of the store that leads each group, if the group has a leader
   */
  public static boolean areLeadersBalanced(PlacementTable table, Map<String, Integer> leaders) {
    var entityLeaders = new HashMap<>(leaders);
    entityLeaders.remove(PlacementTable.GROUP);
    entityLeaders
        .keySet()
        .retainAll(table.groups().keySet()); // A report may be newer than the table.
    return new LeaderPlanner(table, table.stores().keySet(), entityLeaders).next(1).isEmpty();
  }

  /** The stores in the order in which new ones get their numbers. */
  private static List<Store> byName(Collection<Store> stores) {
    return stores.stream().sorted(Comparator.comparing(Store::node)).toList();
  }

  /** Adds new stores. A lost store that has returned can be used again, unless it was draining. */
  private static PlacementTable withPresentStores(PlacementTable table, Collection<Store> stores) {
    var next = table;
    for (var store : byName(stores)) {
      var number = next.storeNumberOf(store.id());
      next =
          number.isEmpty()
              ? next.withNewStore(store)
              : next.withStore(number.get(), known -> store.withState(known.state().whenPresent()));
    }
    return next;
  }

  /** Removes the departed stores that are lost or draining and have no replicas. */
  private static PlacementTable withoutDeparted(PlacementTable table, Set<Integer> departed) {
    var next = table;
    for (var number : departed) {
      if (next.stores().containsKey(number) && next.isDrained(number)) {
        next = next.withoutStore(number);
      }
    }
    return next;
  }

  /**
   * Marks a store as lost when it has been away for {@code lostAfter}, but only while a majority of
   * the stores is present.
   */
  private PlacementTable withLostStores(PlacementTable table, Map<Integer, Duration> away) {
    if (!isMajorityPresent(table, table.stores().size() - away.size())) {
      return table;
    }
    var next = table;
    for (var store : away.entrySet()) {
      if (store.getValue().compareTo(lostAfter) >= 0) {
        next = next.withStore(store.getKey(), known -> known.withState(known.state().whenLost()));
      }
    }
    return next;
  }

  /** Whether more than half of the stores that are not lost are present. */
  public static boolean isMajorityPresent(PlacementTable table, int presentCount) {
    var notLostCount =
        table.stores().values().stream().filter(store -> !store.state().isLost()).count();
    return 2L * presentCount > notLostCount;
  }
}
