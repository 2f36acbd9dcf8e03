package io.pekkoraft.internal.cluster.placement.gossip;

import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.address;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.dataDir;

import io.pekkoraft.internal.cluster.placement.gossip.NodeReport.ClusterMembership;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport.TableSummary;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.cluster.placement.plan.SamplePlacement;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;

/**
 * Builds sample {@link NodeReport}s, which nodes send to each other to describe their state. By
 * default, node N has opened data directory N, has a placement table with three data directories,
 * and is not a member of a Pekko Cluster.
 */
public final class SampleNode {
  private final int number;
  private int dataDirNumber;
  private String name;
  private FormatVersions formats = new FormatVersions(2, 2);
  private boolean isOpen = true;
  private boolean hasDataDir = true;
  private TableSummary table = new TableSummary(SamplePlacement.TABLE_ID, 1, 3);
  private final SortedSet<String> ledGroups = new TreeSet<>();
  private final SortedMap<String, Address> presentDataDirs = new TreeMap<>();
  private final SortedSet<Long> members = new TreeSet<>();

  private SampleNode(int number) {
    this.number = number;
    this.dataDirNumber = number;
    this.name = "n" + number;
  }

  public static SampleNode node(int number) {
    return new SampleNode(number);
  }

  public SampleNode withDataDir(int other) {
    dataDirNumber = other;
    return this;
  }

  public SampleNode named(String other) {
    name = other;
    return this;
  }

  public SampleNode withoutDataDir() {
    hasDataDir = false;
    return this;
  }

  public SampleNode supporting(int newest) {
    formats = new FormatVersions(2, newest);
    return this;
  }

  public SampleNode closed() {
    isOpen = false;
    return this;
  }

  public SampleNode foreign(int dataDirs) {
    table = new TableSummary(SamplePlacement.OTHER_CLUSTER_TABLE_ID, 1, dataDirs);
    return this;
  }

  public SampleNode withoutTable() {
    table = TableSummary.NONE;
    return closed();
  }

  public SampleNode withTableVersion(long version) {
    table = new TableSummary(table.id(), version, table.expectedDataDirs());
    return this;
  }

  public SampleNode leading(String group) {
    ledGroups.add(group);
    return this;
  }

  public SampleNode reaching(int... dataDirs) {
    IntStream.of(dataDirs).forEach(each -> presentDataDirs.put(dataDir(each).id(), address(each)));
    return this;
  }

  public SampleNode inCluster(int... nodes) {
    IntStream.of(nodes).asLongStream().forEach(members::add);
    return this;
  }

  public NodeReport report() {
    var dataDir =
        new DataDir(
            dataDir(dataDirNumber).id(),
            name,
            "",
            100,
            address(number).toString(),
            DataDirState.UP);
    return new NodeReport(
        address(number),
        number,
        formats,
        hasDataDir ? Optional.of(dataDir) : Optional.empty(),
        isOpen,
        table,
        ledGroups,
        presentDataDirs,
        new ClusterMembership(number, members),
        new NodeReport.Label(name, Optional.of("1.0.0"), Optional.empty()),
        new TreeSet<>());
  }

  /** The directory of this node. */
  public NodeDirectory seeing(SampleNode... others) {
    return new NodeDirectory(report(), Stream.of(others).map(SampleNode::report).toList());
  }
}
