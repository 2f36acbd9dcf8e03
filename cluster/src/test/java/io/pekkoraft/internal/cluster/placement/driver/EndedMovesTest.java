package io.pekkoraft.internal.cluster.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.driver.ReplicaMove.StepResult;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EndedMovesTest {
  private static final Move MOVE = new Move("g", 3, 4);
  private static final PlacementTable TABLE = PlacementTable.create("t").withMoves(List.of(MOVE));

  private final EndedMoves ended = new EndedMoves();

  @Test
  @DisplayName("a result outlasts the driver's own tables")
  void ownTable() {
    ended.add(MOVE, StepResult.CANCELLED, 1);
    ended.tableChanged(TABLE.withVersion(2), true);

    assertThat(ended.applyTo(TABLE).moves()).isEmpty();
  }

  @Test
  @DisplayName("a result from before a table of another node does not end an equal move")
  void foreignTable() {
    ended.add(MOVE, StepResult.CANCELLED, 1);
    ended.tableChanged(TABLE.withVersion(2), false);
    assertThat(ended.applyTo(TABLE)).isEqualTo(TABLE);

    ended.add(MOVE, StepResult.CANCELLED, 1);
    assertThat(ended.applyTo(TABLE)).isEqualTo(TABLE);

    ended.add(MOVE, StepResult.CANCELLED, 2);
    assertThat(ended.applyTo(TABLE).moves()).isEmpty();
  }
}
