package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import io.pekkoraft.internal.sharding.placement.PlacementTable.StoreState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Decides which groups get another leader, so that the stores lead groups in proportion to their
 * capacity. Leadership may move along a chain of stores, each of which shares a group with the
 * next.
 */
final class LeaderPlanner {
  private final PlacementTable table;
  private final Set<Integer> ready;

  private final Map<String, Integer> leaders;

  /** The groups with a replica that is being moved. Their leadership is not transferred. */
  private final Set<String> moving;

  /** The number of groups that each store leads; only stores that can lead. */
  private final Map<Integer, Integer> led = new TreeMap<>();

  record Transfer(String group, int to) {}

  /**
   * @param ready the stores that have been present for long enough to lead
   * @param leaders the store that leads each group; without groups that have no known leader
   */
  LeaderPlanner(PlacementTable table, Set<Integer> ready, Map<String, Integer> leaders) {
    this.table = table;
    this.ready = ready;
    this.leaders = new TreeMap<>(leaders);
    this.moving = table.moves().stream().map(Move::group).collect(Collectors.toSet());
    table.stores().keySet().stream().filter(this::canLead).forEach(store -> led.put(store, 0));
    leaders.values().forEach(store -> led.computeIfPresent(store, (same, count) -> count + 1));
  }

  private boolean canLead(int store) {
    return ready.contains(store) && table.stores().get(store).state() == StoreState.UP;
  }

  /**
   * Returns the transfers to make next; empty if none would improve the distribution.
   *
   * @param max the maximum number of transfers, unless the first chain of transfers is longer
   */
  List<Transfer> next(int max) {
    var transfers = new ArrayList<Transfer>();
    for (var path = nextPath(); !path.isEmpty(); path = nextPath()) {
      if (transfers.size() + path.size() > max && !transfers.isEmpty()) {
        break;
      }
      for (var transfer : path) {
        led.merge(leaders.get(transfer.group()), -1, Integer::sum);
        led.merge(transfer.to(), 1, Integer::sum);
        leaders.put(transfer.group(), transfer.to());
        transfers.add(transfer);
      }
    }
    return transfers;
  }

  /**
   * A chain of transfers after which the first store leads one group fewer, and the last store one
   * group more.
   */
  private List<Transfer> nextPath() {
    var mostFirst = Comparator.comparing((Integer store) -> load(store)).reversed();
    return led.keySet().stream()
        .sorted(mostFirst)
        .map(this::pathFrom)
        .flatMap(Optional::stream)
        .findFirst()
        .orElse(List.of());
  }

  private double load(int store) {
    return (double) led.get(store) / capacity(store);
  }

  private int capacity(int store) {
    return table.stores().get(store).capacity();
  }

  /** The path to the nearest store that leads clearly fewer groups for its capacity. */
  private Optional<List<Transfer>> pathFrom(int from) {
    var reachedBy = new HashMap<Integer, Transfer>();
    var nearest = Set.of(from);
    while (!nearest.isEmpty()) {
      var to =
          nearest.stream()
              .filter(store -> leadsMore(from, store))
              .min(Comparator.comparing(this::load));
      if (to.isPresent()) {
        return Optional.of(path(from, to.get(), reachedBy));
      }
      nearest = successors(from, nearest, reachedBy);
    }
    return Optional.empty();
  }

  /** The stores to which {@code stores} can transfer leadership, except those reached before. */
  private Set<Integer> successors(int from, Set<Integer> stores, Map<Integer, Transfer> reachedBy) {
    var next = new TreeSet<Integer>();
    leaders.forEach(
        (group, leader) -> {
          if (stores.contains(leader) && !moving.contains(group)) {
            for (var other : table.groups().get(group)) {
              if (other != from && led.containsKey(other) && !reachedBy.containsKey(other)) {
                reachedBy.put(other, new Transfer(group, other));
                next.add(other);
              }
            }
          }
        });
    return next;
  }

  /**
   * Whether {@code one} leads more groups, relative to its capacity, than {@code other} would after
   * gaining one more leader.
   */
  private boolean leadsMore(int one, int other) {
    return (long) led.get(one) * capacity(other) > (led.get(other) + 1L) * capacity(one);
  }

  private List<Transfer> path(int from, int to, Map<Integer, Transfer> reachedBy) {
    var path = new ArrayList<Transfer>();
    for (var store = to; store != from; ) {
      var transfer = reachedBy.get(store);
      path.add(transfer);
      store = leaders.get(transfer.group());
    }
    return path;
  }
}
