package io.pekkoraft.internal.cluster.placement.plan;

import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Records which of the application's state machines ("machines") are initialized on which nodes.
 * The application initializes a machine on a node by calling {@code ClusterRaft.init}, and the data
 * directory of that node is then a <em>host</em> of the machine. Only a host can run a replica of
 * the machine's Raft group, so {@link MachinePlanner} places replicas only on hosts. Immutable.
 *
 * @param byDataDir the report for each data directory whose node is reachable and allowed to run
 *     replicas in it. The key is the number that the directory has in the {@code PlacementTable}
 */
public record MachineHosts(Map<Integer, Report> byDataDir) {
  public static final MachineHosts NONE = new MachineHosts(Map.of());

  /**
   * The machines that one node has reported as initialized.
   *
   * @param tableVersion the version of the placement table (the record of where each group has its
   *     replicas) that the node had when it reported
   */
  public record Report(long tableVersion, Set<String> machines) {}

  /**
   * Returns the numbers of the data directories whose reports list the given machine as
   * initialized.
   */
  public Set<Integer> of(String machine) {
    return byDataDir.keySet().stream()
        .filter(dataDir -> byDataDir.get(dataDir).machines().contains(machine))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the names of the machines that at least one report in {@link #byDataDir} lists as
   * initialized.
   */
  SortedSet<String> machines() {
    var all = new TreeSet<String>();
    byDataDir.values().forEach(report -> all.addAll(report.machines()));
    return all;
  }

  /**
   * Returns a copy with only the reports of nodes that are up to date with {@code table}. A report
   * is omitted if its node has an older version of the table, or if its data directory is not in
   * {@code table}.
   */
  MachineHosts knowing(PlacementTable table) {
    var current = new TreeMap<>(byDataDir);
    current.keySet().retainAll(table.dataDirs().keySet());
    current.values().removeIf(report -> report.tableVersion() < table.version());
    return new MachineHosts(current);
  }
}
