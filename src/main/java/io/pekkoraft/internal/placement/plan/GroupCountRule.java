package io.pekkoraft.internal.placement.plan;

import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDir;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/**
 * How many groups a store should have, by the settings of one node.
 *
 * <p>Each group costs processor time, but too few leave disks unused. For example, one group with
 * three replicas uses only three of six equal nodes. Once it fills 30 % of their space, this rule
 * asks for two groups, which fill 15 % on all six.
 *
 * <p>Zones and capacities decide which number is best. The measured disks decide only whether it is
 * worth a copy, so their fluctuations can't cause one copy after another.
 *
 * @param automatic whether the number changes by itself
 * @param splitAtPercent the {@link Store#fill} from which the store is spread over more nodes
 */
public record GroupCountRule(boolean automatic, int minGroups, int splitAtPercent) {

  /**
   * A regrouping copies all data, so it must gain more than this factor. Otherwise each node that a
   * large cluster adds would cause one.
   */
  private static final double MIN_GAIN = 1.15;

  /** Keeps the errors of floating-point numbers from deciding between equal loads. */
  private static final double EPSILON = 1e-9;

  /**
   * @param groups that serve now
   * @param nodes the storing nodes that are neither draining nor lost
   * @param fill of the fullest disk: the size of its replicas, divided by the space that it has for
   *     them
   * @param fillWith the fill after a regrouping to so many groups
   */
  public record Store(
      int groups, int replicas, List<DataDir> nodes, double fill, IntToDoubleFunction fillWith) {}

  /** The number of groups to have: the current one, if no other is worth a regrouping. */
  public int groupsFor(Store store) {
    var nodes = store.nodes().size();
    var current = store.groups();
    if (!automatic) {
      return current;
    } else if (nodes <= store.replicas()) {
      return minGroups;
    } else if (!isTooFull(store.fill()) && current <= Math.max(nodes, minGroups)) {
      return Math.max(current, minGroups);
    }
    var fewest = fewestWithEvenLoad(store);
    // Each doubling of the groups on the same nodes costs about a fifth more processor time.
    var hasTooMany = current > nodes && current >= 2 * fewest;
    return current < minGroups || hasTooMany || lowersFillEnough(store, fewest) ? fewest : current;
  }

  boolean isTooFull(double fill) {
    return 100 * fill >= splitAtPercent;
  }

  private boolean lowersFillEnough(Store store, int groups) {
    return isTooFull(store.fill())
        && groups != store.groups()
        && store.fill() > MIN_GAIN * store.fillWith().applyAsDouble(groups);
  }

  /**
   * The smallest number of groups that spreads the data most evenly. It suffices to try as many
   * numbers as there are nodes, because one of them gives equal nodes equal shares.
   */
  private int fewestWithEvenLoad(Store store) {
    var best = minGroups;
    var bestLoad = highestLoad(store, best);
    var last = Math.min(Slices.COUNT, minGroups + store.nodes().size() - 1);
    for (var groups = minGroups + 1; groups <= last; groups++) {
      var load = highestLoad(store, groups);
      if (load < bestLoad * (1 - EPSILON)) {
        best = groups;
        bestLoad = load;
      }
    }
    return best;
  }

  /**
   * The highest share of the data on a node, divided by that node's capacity. As in {@link
   * MovePlanner}, a zone gets a second replica of a group only when each zone has one.
   */
  private static double highestLoad(Store store, int groups) {
    var nodes = store.nodes();
    var onNode = new int[nodes.size()];
    var inZone = new HashMap<String, Integer>();
    IntToDoubleFunction nextLoad = node -> (onNode[node] + 1.0) / nodes.get(node).capacity();
    var emptiest = new PriorityQueue<Integer>(Comparator.comparingDouble(nextLoad::applyAsDouble));
    var zoneLimit = 0;
    var highest = 0.0;
    var unplaced = groups * store.replicas();
    while (unplaced > 0) {
      if (emptiest.isEmpty()) {
        zoneLimit += groups;
        IntStream.range(0, nodes.size()).forEach(emptiest::add);
      }
      int node = emptiest.remove();
      var zone = nodes.get(node).zone();
      if (onNode[node] < groups && (zone.isEmpty() || inZone.getOrDefault(zone, 0) < zoneLimit)) {
        highest = Math.max(highest, nextLoad.applyAsDouble(node));
        onNode[node]++;
        inZone.merge(zone, 1, Integer::sum);
        unplaced--;
        emptiest.add(node);
      }
    }
    return highest / groups;
  }
}
