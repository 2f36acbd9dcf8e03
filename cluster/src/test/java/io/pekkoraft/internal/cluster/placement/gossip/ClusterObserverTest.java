package io.pekkoraft.internal.cluster.placement.gossip;

import static io.pekkoraft.internal.cluster.placement.gossip.SampleNode.node;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.address;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.dataDir;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.tableWithDataDirs;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ClusterObserverTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ClusterObserver observer = new ClusterObserver();
  private PlacementTable table = tableWithDataDirs(3);
  private long now;

  private Observation observeForAMinute(NodeDirectory directory, Address... members) {
    observer.observe(table, directory, Set.of(members), now);
    now += MINUTE.toNanos();
    return observer.observe(table, directory, Set.of(members), now);
  }

  @Test
  @DisplayName("a data directory is present while its node is reached, whatever Pekko Cluster says")
  void away() {
    var observation = observeForAMinute(node(1).seeing(node(2), node(3).foreign(3)));

    assertThat(observation.dataDirs()).containsExactly(dataDir(1), dataDir(2));
    assertThat(observation.away()).isEqualTo(Map.of(3, MINUTE));
  }

  @Test
  @DisplayName(
      "the time that a data directory is away does not count without a majority, or while another"
          + " node reaches it")
  void timeStandsStill() {
    assertThat(observeForAMinute(node(1).seeing()).away()).containsEntry(3, Duration.ZERO);
    assertThat(observeForAMinute(node(1).seeing(node(2).reaching(3))).away())
        .containsEntry(3, Duration.ZERO);
  }

  @Test
  @DisplayName("a data directory that is away has departed only when its node has left the cluster")
  void departed() {
    var directory = node(1).seeing(node(2));

    assertThat(observeForAMinute(directory, address(1), address(3)).departed()).isEmpty();
    assertThat(observeForAMinute(directory, address(1)).departed()).containsExactly(3);
  }

  @Test
  @DisplayName("a drained data directory has departed if its node has restarted since the drain")
  void restarted() {
    observeForAMinute(node(1).seeing(node(2), node(3)));
    table = table.withDataDir(3, dataDir -> dataDir.withState(DataDirState.DRAINING));

    assertThat(observeForAMinute(node(1).seeing(node(2), node(3))).departed()).isEmpty();
    assertThat(observeForAMinute(node(1).seeing(node(2), node(9).withDataDir(3))).departed())
        .containsExactly(3);
  }
}
