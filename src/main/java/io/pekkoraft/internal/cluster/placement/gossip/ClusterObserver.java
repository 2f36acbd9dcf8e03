package io.pekkoraft.internal.cluster.placement.gossip;

import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.core.common.util.ConditionDurations;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.Address;

/**
 * Tracks for how long data directories have been away. Every node does so, so that a new placement
 * driver need not start counting again. Not thread-safe.
 */
public final class ClusterObserver {
  /** How long a node outside the Pekko Cluster is away before it counts as departed. */
  private static final Duration DEPARTED_AFTER = Duration.ofSeconds(5);

  private final ConditionDurations<Integer> awayTimes = new ConditionDurations<>();

  /**
   * The uid of the process that has each data directory, by the directory's number. The entry of a
   * drained directory is no longer updated: a different uid then shows that the directory's node
   * has restarted.
   */
  private final Map<Integer, Long> uids = new HashMap<>();

  /**
   * The current state of the cluster, for {@link PlacementRules}.
   *
   * @param members the addresses of the members of the Pekko Cluster
   */
  public Observation observe(
      PlacementTable table, NodeDirectory directory, Set<Address> members, long nowNanos) {
    var nodes = directory.present();
    var dataDirs = nodes.values().stream().flatMap(node -> node.dataDir().stream()).toList();
    var present = PlacementRules.dataDirNumbers(table, dataDirs);
    // Time counts only while a majority is present: after an outage, the last nodes to return must
    // not be declared lost. Neither is a directory lost because only this node can't reach it.
    var absent =
        table.dataDirs().keySet().stream().filter(number -> !present.contains(number)).toList();
    var hasMajority = PlacementRules.isMajorityPresent(table, absent);
    var away =
        new TreeMap<>(
            awayTimes.update(
                absent.stream()
                    .filter(
                        number ->
                            hasMajority
                                && !directory.isReachedByOthers(table.dataDirs().get(number).id()))
                    .toList(),
                nowNanos));
    absent.forEach(number -> away.putIfAbsent(number, Duration.ZERO));
    var departed = restartedDrainedDataDirs(table, directory);
    absent.stream()
        .filter(number -> hasDeparted(table.dataDirs().get(number), away.get(number), members))
        .forEach(departed::add);
    return new Observation(
        dataDirs, away, departed, directory.leaders(table), directory.machineHosts(table));
  }

  private static boolean hasDeparted(DataDir dataDir, Duration away, Set<Address> members) {
    return dataDir.state().isLost()
        || away.compareTo(DEPARTED_AFTER) >= 0
            && !members.isEmpty()
            && dataDir.lastAddress().filter(members::contains).isEmpty();
  }

  private Set<Integer> restartedDrainedDataDirs(PlacementTable table, NodeDirectory directory) {
    uids.keySet().retainAll(table.dataDirs().keySet());
    var present = directory.present();
    var restarted = new TreeSet<Integer>();
    table
        .dataDirs()
        .forEach(
            (number, dataDir) -> {
              var node = present.get(dataDir.id());
              if (node != null && !table.isDrained(number)) {
                uids.put(number, node.uid());
              } else if (node != null && uids.getOrDefault(number, node.uid()) != node.uid()) {
                restarted.add(number);
              }
            });
    return restarted;
  }
}
