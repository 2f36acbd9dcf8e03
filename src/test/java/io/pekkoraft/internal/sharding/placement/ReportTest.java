package io.pekkoraft.internal.sharding.placement;

import static io.pekkoraft.internal.sharding.placement.SamplePlacement.OTHER_CLUSTER_TABLE_ID;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.TABLE_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.placement.PlacementMessage.Report;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReportTest {
  private static Report report(long tableVersion, String tableId) {
    return new Report("m1", tableVersion, tableId, new TreeSet<>());
  }

  @Test
  @DisplayName("a node knows a table only if its report has the id and the version of that table")
  void knows() {
    var table = PlacementTable.create(TABLE_ID).withVersion(2);
    assertThat(report(2, TABLE_ID).knows(table)).isTrue();
    assertThat(report(1, TABLE_ID).knows(table)).isFalse();
    assertThat(report(2, OTHER_CLUSTER_TABLE_ID).knows(table)).isFalse();
  }

  @Test
  @DisplayName("a node whose table has version 0 does not count as a node of another cluster")
  void firstTable() {
    var table = PlacementTable.create(TABLE_ID).withVersion(2);
    assertThat(report(0, OTHER_CLUSTER_TABLE_ID).isFromOtherCluster(table)).isFalse();
    assertThat(report(1, OTHER_CLUSTER_TABLE_ID).isFromOtherCluster(table)).isTrue();
  }
}
