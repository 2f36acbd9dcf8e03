package io.pekkoraft.internal.placement.plan;

import io.pekkoraft.internal.common.util.Slices;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.IntStream;

/**
 * How many groups a store should have, by the settings of one node.
 *
 * @param automatic whether the number changes by itself
 * @param splitBytes a smaller store is not spread over more nodes than it has replicas
 */
public record GroupCountRule(boolean automatic, int minGroups, long splitBytes) {

  /**
   * A regrouping copies all data, so it must gain more than this factor. Otherwise each node that a
   * large cluster adds would cause one.
   */
  private static final double TOLERANCE = 1.15;

  /** Keeps the errors of floating-point numbers from deciding between equal loads. */
  private static final double EPSILON = 1e-9;

  /**
   * @param groups that serve now
   * @param capacities of the storing nodes that are neither draining nor lost
   * @param bytes the size of one copy of all data
   */
  public record Store(int groups, int replicas, List<Integer> capacities, long bytes) {}

  /** The present number, if no other is worth a regrouping. */
  public int groupsFor(Store store) {
    var nodes = store.capacities().size();
    var present = store.groups();
    if (!automatic) {
      return present;
    } else if (nodes <= store.replicas() || isSmall(store)) {
      return minGroups;
    }
    var fewest = fewestEven(store);
    var isWorthIt =
        present < minGroups
            || exceeds(highestLoad(store, present), highestLoad(store, fewest))
            || exceeds(present, Math.max(nodes, fewest));
    return isWorthIt ? fewest : present;
  }

  /** A store that was split is merged only at half the size, so that it does not flap. */
  boolean isSmall(Store store) {
    return store.bytes() < (store.groups() > minGroups ? splitBytes / 2 : splitBytes);
  }

  private static boolean exceeds(double value, double other) {
    return value > TOLERANCE * other + EPSILON;
  }

  /** Among as many consecutive numbers as there are nodes, one gives equal nodes equal shares. */
  private int fewestEven(Store store) {
    var best = minGroups;
    var bestLoad = highestLoad(store, best);
    var last = Math.min(Slices.COUNT, minGroups + store.capacities().size() - 1);
    for (var groups = minGroups + 1; groups <= last; groups++) {
      var load = highestLoad(store, groups);
      if (load < bestLoad - EPSILON) {
        best = groups;
        bestLoad = load;
      }
    }
    return best;
  }

  /** The share of the data on the fullest node, relative to its capacity; 1 if all are equal. */
  private static double highestLoad(Store store, int groups) {
    var capacities = store.capacities();
    var replicas = new int[capacities.size()];
    var emptiest =
        new PriorityQueue<Integer>(
            Comparator.comparingDouble(node -> (replicas[node] + 1.0) / capacities.get(node)));
    IntStream.range(0, replicas.length).forEach(emptiest::add);
    var total = groups * store.replicas();
    var highest = 0.0;
    for (var placed = 0; placed < total; placed++) {
      int node = emptiest.remove();
      highest = (double) ++replicas[node] / capacities.get(node);
      if (replicas[node] < groups) {
        emptiest.add(node);
      }
    }
    return highest * capacities.stream().mapToLong(Integer::longValue).sum() / total;
  }
}
