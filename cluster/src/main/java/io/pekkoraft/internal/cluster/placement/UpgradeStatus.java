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
 * The state of a rolling upgrade, as {@link FormatUpgrade} reports it. A format version identifies
 * the formats in which the nodes store and send data. A newer version can be activated only when
 * all {@code nodes} support it.
 *
 * @param active the active format version. No node writes or sends a newer format
 * @param nodes the nodes that must support a newer version before it can be activated
 */
public record UpgradeStatus(int active, List<Node> nodes) {
  /**
   * A node and the format versions that its release supports.
   *
   * @param supported the range of supported versions, or empty if the node is unreachable
   */
  public record Node(String name, Optional<FormatVersions> supported) {}

  /**
   * Builds the status from the latest reports in which the nodes describe themselves. The status
   * lists the reachable nodes of this cluster. It also lists each unreachable node that has a data
   * directory (its storage), unless the placement table, the cluster's record of its nodes and
   * replicas, marks that directory as lost, that is, no longer expected to return.
   */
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

  /**
   * Returns the format version that finalizing the upgrade would activate. This is the newest
   * version that at least one reachable node supports, but never less than the active version.
   * {@link #obstacle} checks whether all nodes support it.
   */
  public int target() {
    return nodes.stream()
        .flatMap(node -> node.supported().stream())
        .mapToInt(FormatVersions::newest)
        .reduce(active, Math::max);
  }

  /**
   * Returns the reason why the {@link #target} version must not be activated now, or empty if all
   * listed nodes are reachable and support that version.
   */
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
