package io.pekkoraft.internal.recovery.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.recovery.archive.MemoryStore;
import io.pekkoraft.internal.recovery.backup.NewCluster;
import io.pekkoraft.internal.recovery.standby.StandbyCoordination.Node;
import io.pekkoraft.internal.recovery.standby.StandbyCoordination.Plan;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Checks how the nodes of a standby keep their numbers after a late upload has overwritten the
 * announcement of one node with that of another.
 */
class StandbyCoordinationTest {
  private static final Node A = new Node("a", "");
  private static final Node B = new Node("b", "");
  private static final Plan PLAN =
      new Plan(
          "id",
          "",
          1,
          2,
          new NewCluster.Shape(1, 1, true, Map.of()),
          Optional.empty(),
          Optional.empty());

  private final MemoryStore store = new MemoryStore();
  private final StandbyCoordination coordination = new StandbyCoordination(store);

  @BeforeEach
  void overwriteFirstAnnouncement() {
    coordination.announce(A, PLAN);
    coordination.announce(B, PLAN);
    store.put("standby/node-1", store.get("standby/node-2").orElseThrow());
  }

  @Test
  @DisplayName("a node that is announced twice counts once, so the standby is not complete")
  void countsOnce() {
    assertThat(coordination.nodes(PLAN)).containsExactly(B.asDirectory());
  }

  @Test
  @DisplayName("the report of the overwritten node restores its number, also after a restart")
  void reportRestoresNumber() {
    coordination.report(
        1,
        new StandbyReport(
            A,
            "directory",
            StandbyReport.State.WAITING,
            new TreeSet<>(),
            Optional.empty(),
            0,
            false,
            Optional.empty(),
            Instant.EPOCH));

    assertThat(coordination.nodes(PLAN)).containsExactly(A.asDirectory(), B.asDirectory());
    assertThat(coordination.announce(A, PLAN)).isEqualTo(1);
    assertThat(coordination.announce(B, PLAN)).isEqualTo(2);
  }
}
