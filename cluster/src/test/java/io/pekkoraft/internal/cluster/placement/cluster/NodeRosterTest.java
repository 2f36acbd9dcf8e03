package io.pekkoraft.internal.cluster.placement.cluster;

import static io.pekkoraft.internal.cluster.placement.gossip.SampleNode.node;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.tableWithDataDirs;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo.Membership;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link NodeRoster} lists nodes for the cluster status, including nodes that are down or
 * have been evicted from the cluster. The placement table initially contains the data directories
 * of nodes 1 to 3.
 */
class NodeRosterTest {
  private final RecordingCluster cluster = new RecordingCluster();
  private final NodeRoster roster = new NodeRoster(cluster);
  private PlacementTable table = tableWithDataDirs(3);

  private Map<String, NodeInfo> at(int second, NodeDirectory directory) {
    var nodes = new TreeMap<String, NodeInfo>();
    roster
        .update(directory, table, Instant.ofEpochSecond(second))
        .forEach((name, entry) -> nodes.put(name, entry.info()));
    return nodes;
  }

  @Test
  @DisplayName(
      "a dead node without a data directory keeps its version and its time down, and stays listed"
          + " for a while after its eviction")
  void evicted() {
    at(0, node(1).inCluster(1, 4).seeing(node(4).closed().inCluster(1, 4)));
    assertThat(at(1, node(1).inCluster(1, 4).seeing()).get("n4").membership())
        .isEqualTo(Membership.UNREACHABLE);

    table = table.withEviction(node(4).report().incarnation(), Reason.LEASE_EXPIRED, 8000);

    var evicted = at(9, node(1).inCluster(1).seeing()).get("n4");
    assertThat(evicted.membership()).isEqualTo(Membership.EVICTED);
    assertThat(evicted.version()).contains("1.0.0");
    assertThat(evicted.downSince()).contains(Instant.ofEpochSecond(1));
    assertThat(evicted.lastEviction())
        .contains(
            new NodeInfo.Eviction(Instant.ofEpochSecond(8), Reason.LEASE_EXPIRED.description()));
    assertThat(at(3600, node(1).inCluster(1).seeing())).containsOnlyKeys("n1", "n2", "n3");
  }

  @Test
  @DisplayName(
      "a second cluster differs from a node that has yet to join, and from one that was just"
          + " downed")
  void split() {
    var nodes =
        at(
            0,
            node(1)
                .inCluster(1, 2)
                .seeing(
                    node(2).inCluster(1, 2),
                    node(3).inCluster(3),
                    node(4),
                    node(5).inCluster(1, 2, 5)));

    assertThat(nodes.get("n3").membership()).isEqualTo(Membership.SECOND_CLUSTER);
    assertThat(nodes.get("n4").membership()).isEqualTo(Membership.JOINING);
    assertThat(nodes.get("n5").membership()).isNotEqualTo(Membership.SECOND_CLUSTER);
  }

  @Test
  @DisplayName(
      "a restart of all nodes shows no eviction, except of a former member that still runs")
  void restartOfAll() {
    at(0, node(1).seeing(node(2), node(3)));
    var formerSelf = NodeIncarnation.of(node(1).report().address(), 99);
    for (var former :
        List.of(formerSelf, node(2).report().incarnation(), node(3).report().incarnation())) {
      table = table.withEviction(former, Reason.CLUSTER_REPLACED, 0);
    }

    var nodes = at(1, node(1).inCluster(1).seeing(node(3)));

    assertThat(nodes.get("n1").lastEviction()).isEmpty();
    assertThat(nodes.get("n2").lastEviction()).isEmpty();
    assertThat(nodes.get("n2").membership()).isEqualTo(Membership.NONE);
    assertThat(nodes.get("n3").lastEviction()).isPresent();
    assertThat(nodes.get("n3").membership()).isEqualTo(Membership.EVICTED);
  }
}
