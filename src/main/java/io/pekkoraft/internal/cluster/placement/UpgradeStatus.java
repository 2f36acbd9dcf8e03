package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The format version of a cluster, and the nodes on which an upgrade depends.
 *
 * @param active no node writes or sends a newer format
 */
public record UpgradeStatus(int active, List<Node> nodes) {
  /**
   * @param supported empty if the node does not answer
   */
  public record Node(String name, Optional<FormatVersions> supported) {}

  /** Lists the nodes that answer, and those whose data directories are away but not lost. */
  static UpgradeStatus of(PlacementTable table, NodeDirectory directory) {
    var reports =
        Stream.concat(Stream.of(directory.self()), directory.others().stream())
            .filter(node -> !node.table().isForeignTo(directory.self().table()))
            .toList();
    var nodes = new ArrayList<Node>();
    for (var report : reports) {
      var name =
          report.dataDir().map(PlacementTable.DataDir::node).orElse(report.address().hostPort());
      nodes.add(new Node(name, Optional.of(report.formats())));
    }
    for (var id : table.expectedDataDirIds()) {
      if (reports.stream().noneMatch(report -> report.hasDataDir(id))) {
        nodes.add(new Node(table.dataDirWithId(id).orElseThrow().node(), Optional.empty()));
      }
    }
    nodes.sort(Comparator.comparing(Node::name));
    return new UpgradeStatus(directory.self().formats().writtenAfter(table.formatVersion()), nodes);
  }

  /** The version that finalizing activates: the newest of any node. */
  public int target() {
    return nodes.stream()
        .flatMap(node -> node.supported().stream())
        .mapToInt(FormatVersions::newest)
        .reduce(active, Math::max);
  }

  /** Why the {@link #target} must not be activated now; empty if all nodes support it. */
  public Optional<String> obstacle() {
    var target = target();
    var behind =
        nodes.stream()
            .filter(node -> node.supported().filter(range -> range.newest() >= target).isEmpty())
            .map(Node::name)
            .toList();
    return behind.isEmpty()
        ? Optional.empty()
        : Optional.of(
            String.format(
                Locale.ROOT,
                "The nodes %s do not answer, or do not support format version %d. Start them with"
                    + " the new release, or stop them and run `pekko-raft ctl declare-lost`.",
                behind,
                target));
  }
}
