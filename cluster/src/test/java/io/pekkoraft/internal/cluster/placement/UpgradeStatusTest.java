package io.pekkoraft.internal.cluster.placement;

import static io.pekkoraft.internal.cluster.placement.gossip.SampleNode.node;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.dataDir;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.gossip.SampleNode;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.SamplePlacement;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class UpgradeStatusTest {
  private static final PlacementTable TABLE =
      PlacementTable.create(SamplePlacement.TABLE_ID)
          .withNewDataDir(dataDir(1))
          .withNewDataDir(dataDir(2))
          .withFormatVersion(2);

  private static UpgradeStatus status(PlacementTable table, SampleNode... others) {
    return UpgradeStatus.of(table, node(1).supporting(3).seeing(others));
  }

  @Test
  @DisplayName("a version can be activated when all nodes of this cluster support it")
  void ready() {
    var status = status(TABLE, node(2).supporting(3), node(7).foreign(1));
    assertThat(status.target()).isEqualTo(3);
    assertThat(status.obstacle()).isEmpty();
  }

  @Test
  @DisplayName("an older node prevents it, even if the table does not list that node")
  void olderNodes() {
    assertThat(status(TABLE, node(2), node(3).closed()).obstacle().orElseThrow())
        .contains("[n2, n3]");
  }

  @Test
  @DisplayName("a node that does not answer prevents it until its data directory is lost")
  void silentNode() {
    assertThat(status(TABLE).obstacle().orElseThrow()).contains("[n2]");
    assertThat(
            status(TABLE.withDataDir(2, dir -> dir.withState(dir.state().whenLost()))).obstacle())
        .isEmpty();
  }

  @Test
  @DisplayName("the active version never falls")
  void neverFalls() {
    assertThat(status(TABLE.withFormatVersion(4)).target()).isEqualTo(4);
  }
}
