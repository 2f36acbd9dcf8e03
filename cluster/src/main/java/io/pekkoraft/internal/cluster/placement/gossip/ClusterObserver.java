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
 * Turns the nodes' reports into the {@link Observation} from which the placement driver plans its
 * moves. The driver is the actor that moves replicas between nodes and records their locations in
 * the placement table.
 *
 * <p>In particular, the observer measures how long each data directory (the storage of one node)
 * has been <em>away</em>. A directory is away while no reachable node reports it as open, that is,
 * as allowed to run its replicas. If a directory stays away for too long, the driver normally
 * declares it <em>lost</em>, and re-creates its replicas elsewhere.
 *
 * <p>Every node runs an observer, so that the measurement does not start from zero when the driver
 * moves to another node. Not thread-safe.
 */
public final class ClusterObserver {
  /**
   * How long a data directory must be away before it counts as <em>departed</em>, if its node is no
   * longer a member of the Pekko Cluster. A lost directory that is away counts as departed at once,
   * even if its node is still a member. The driver removes a departed directory from the table if
   * the directory has no replicas left, and is either lost or draining (being emptied at an
   * operator's request).
   */
  private static final Duration DEPARTED_AFTER = Duration.ofSeconds(5);

  private final ConditionDurations<Integer> awayTimes = new ConditionDurations<>();

  /**
   * The uid of the process that uses each data directory, by directory number. The uid is no longer
   * updated once the directory is drained (all its replicas have been moved away so that it can be
   * removed). A different uid then shows that the directory's node has restarted. Such a restart
   * puts the directory back into use: it counts as departed, and is normally removed from the table
   * and added again as a new directory that can receive replicas.
   */
  private final Map<Integer, Long> uids = new HashMap<>();

  /**
   * Updates the measured times, and returns the current state of the cluster as input for {@link
   * PlacementRules}.
   *
   * @param members the addresses of the members of the Pekko Cluster
   */
  public Observation observe(
      PlacementTable table, NodeDirectory directory, Set<Address> members, long nowNanos) {
    var nodes = directory.present();
    var dataDirs = nodes.values().stream().flatMap(node -> node.dataDir().stream()).toList();
    var present = PlacementRules.dataDirNumbers(table, dataDirs);
    // Keep the away times at zero unless a majority of the directories is present (see
    // isMajorityPresent for which directories count), so that the last nodes to return after an
    // outage are not declared lost. Also keep a directory's time at zero while another node can
    // reach the directory, because then only this node's connection has failed.
    var absent =
        table.dataDirs().keySet().stream().filter(number -> !present.contains(number)).toList();
    var hasMajority = PlacementRules.isMajorityPresent(table, absent);
    var away =
        new TreeMap<>(
            awayTimes.update(
                absent.stream()
                    .filter(number ->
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
        .forEach((number, dataDir) -> {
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
