package io.pekkoraft.internal.cluster.placement.plan;

import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The machines that the application has initialized on the present data directories. Only such a
 * directory, a <em>host</em> of the machine, can run a replica of its group. Immutable.
 *
 * @param byDataDir the report of each present data directory, by its number
 */
public record MachineHosts(Map<Integer, Report> byDataDir) {
  public static final MachineHosts NONE = new MachineHosts(Map.of());

  /**
   * @param tableVersion the version of the node's placement table
   */
  public record Report(long tableVersion, Set<String> machines) {}

  /** The hosts of a machine. */
  public Set<Integer> of(String machine) {
    return byDataDir.keySet().stream()
        .filter(dataDir -> byDataDir.get(dataDir).machines().contains(machine))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The machines that any host has. */
  SortedSet<String> machines() {
    var all = new TreeSet<String>();
    byDataDir.values().forEach(report -> all.addAll(report.machines()));
    return all;
  }

  /** Without the nodes that have an older table, or whose data directories it no longer has. */
  MachineHosts knowing(PlacementTable table) {
    var current = new TreeMap<>(byDataDir);
    current.keySet().retainAll(table.dataDirs().keySet());
    current.values().removeIf(report -> report.tableVersion() < table.version());
    return new MachineHosts(current);
  }
}
