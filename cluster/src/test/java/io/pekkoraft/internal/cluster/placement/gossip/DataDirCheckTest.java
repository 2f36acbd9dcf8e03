package io.pekkoraft.internal.cluster.placement.gossip;

import static io.pekkoraft.internal.cluster.placement.gossip.SampleNode.node;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.tableWithDataDirs;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.gossip.DataDirCheck.Decision;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class DataDirCheckTest {
  private static Decision decide(NodeDirectory directory, Duration searched) {
    return DataDirCheck.decide(
        directory,
        Optional.of(tableWithDataDirs(3)),
        searched,
        any -> true,
        directory.nodeAt(node(1).report().address()));
  }

  private static Decision decide(NodeDirectory directory) {
    return decide(directory, DataDirCheck.SEARCH_TIME);
  }

  @Test
  @DisplayName(
      "a node at its saved address opens its data directory at once, alone and outside any Pekko"
          + " Cluster")
  void savedAddress() {
    assertThat(decide(node(2).closed().seeing(), Duration.ZERO)).isInstanceOf(Decision.Open.class);
  }

  @Test
  @DisplayName(
      "a node with a new address opens its data directory after a search, if a witness does not"
          + " reach the original")
  void newAddress() {
    var moved = node(9).withDataDir(1).closed();

    assertThat(decide(moved.seeing(node(2)), Duration.ZERO)).isInstanceOf(Decision.Wait.class);
    assertThat(decide(moved.seeing())).isInstanceOf(Decision.Wait.class);
    assertThat(decide(moved.seeing(node(2).reaching(1)))).isInstanceOf(Decision.Wait.class);
    assertThat(decide(moved.seeing(node(2)))).isInstanceOf(Decision.Open.class);
  }

  @Test
  @DisplayName(
      "a copy is refused even if it is already open, and the node at the saved address continues")
  void copy() {
    assertThat(decide(node(9).withDataDir(1).closed().seeing(node(1))))
        .isInstanceOf(Decision.Refuse.class);
    assertThat(decide(node(9).withDataDir(1).seeing(node(1)))).isInstanceOf(Decision.Refuse.class);
    assertThat(decide(node(1).seeing(node(9).withDataDir(1)))).isInstanceOf(Decision.Open.class);
  }

  @Test
  @DisplayName(
      "a node gives way only to a larger foreign cluster that has a majority of its data"
          + " directories")
  void foreignTable() {
    var own = node(1).reaching(1);

    assertThat(decide(own.seeing(node(7).foreign(3).reaching(7, 8))))
        .isInstanceOf(Decision.Refuse.class);
    assertThat(decide(own.seeing(node(7).foreign(5).reaching(7, 8))))
        .isInstanceOf(Decision.Open.class);
    assertThat(decide(own.seeing(node(7).foreign(1).reaching(7))))
        .isInstanceOf(Decision.Open.class);
  }

  @Test
  @DisplayName("of two equally large stores in one Pekko Cluster, that of the oldest member stays")
  void equalSizes() {
    assertOnlyOldestStays(node(1), node(7).foreign(3));
    assertOnlyOldestStays(node(1).foreign(3), node(7));
  }

  private static void assertOnlyOldestStays(SampleNode oldest, SampleNode newcomer) {
    oldest.reaching(1, 2).inCluster(1, 7);
    newcomer.reaching(7, 8).inCluster(1, 7);
    assertThat(decide(oldest.seeing(newcomer))).isInstanceOf(Decision.Open.class);
    assertThat(decide(newcomer.seeing(oldest))).isInstanceOf(Decision.Refuse.class);
  }

  @Test
  @DisplayName("a foreign node that has only taken over a saved address stops no node")
  void reusedAddress() {
    var directory = node(1).seeing(node(2).withDataDir(7).foreign(3).reaching(7, 8));

    assertThat(
            DataDirCheck.decide(
                directory,
                Optional.of(tableWithDataDirs(3)),
                DataDirCheck.SEARCH_TIME,
                any -> false,
                Optional.empty()))
        .isInstanceOf(Decision.Open.class);
  }

  @Test
  @DisplayName("a new data directory waits while a running node has the same name")
  void nameInUse() {
    var namesake = node(9).named("n1").closed();

    assertThat(decide(namesake.seeing(node(1), node(2))))
        .isInstanceOfSatisfying(
            Decision.Wait.class,
            wait -> assertThat(wait.reason()).contains("n1", "pekko-raft.placement.node-name"));
    assertThat(decide(namesake.seeing(node(2))))
        .as("as the replacement of a stopped node")
        .isInstanceOf(Decision.Open.class);
    assertThat(decide(node(2).named("n1").closed().seeing(node(1))))
        .as("with a directory that the cluster already uses")
        .isInstanceOf(Decision.Open.class);
  }

  @Test
  @DisplayName("nodes with the same name do not found a cluster")
  void sameNamesAtFirstStart() {
    var nodes = node(2).named("n1").withoutTable().seeing(node(1).withoutTable());

    assertThat(
            DataDirCheck.decide(
                nodes, Optional.empty(), Duration.ZERO, any -> true, Optional.empty()))
        .isInstanceOf(Decision.Refuse.class);
  }
}
