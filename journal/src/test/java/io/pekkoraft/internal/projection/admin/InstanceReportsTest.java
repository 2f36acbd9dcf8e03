package io.pekkoraft.internal.projection.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.internal.projection.admin.InstanceReports.OnNode;
import io.pekkoraft.internal.projection.view.LocalInstances.Report;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class InstanceReportsTest {
  @Test
  @DisplayName("after the switch of a rebuild, the run on the old rows does not count")
  void replacedRun() {
    var failingOnOldRows = run("n1", "a", 1, 5);
    var onNewRows = run("n1", "a", 2, 0);

    var current = reports(failingOnOldRows, onNewRows).withoutReplacedRuns(2);

    assertThat(current.instances()).containsExactly(onNewRows);
    assertThat(current.state(Optional.of(false))).isEqualTo(State.RUNNING);
  }

  @Test
  @DisplayName("a run of another generation counts unless its node has a newer one with its key")
  void runWithoutSuccessor() {
    var all = reports(run("n1", "a", 2, 0), run("n2", "a", 1, 0), run("n1", "b", -1, 3));

    assertThat(all.withoutReplacedRuns(2)).isEqualTo(all);
  }

  private static InstanceReports reports(OnNode... runs) {
    return new InstanceReports(List.of(runs), List.of());
  }

  private static OnNode run(String node, String key, long buildNumber, int failures) {
    return new OnNode(
        node,
        new Report(
            "balances", key, buildNumber, false, failures, Optional.empty(), 0, Optional.empty()));
  }
}
