package io.pekkoraft.internal.cluster.placement.cluster;

import static io.pekkoraft.internal.cluster.placement.gossip.SampleNode.node;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.tableWithDataDirs;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.Provider;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.SamplePlacement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests when {@link ClusterJoiner} makes a node join an existing Pekko Cluster or form a new
 * cluster. A {@link RecordingCluster} replaces Pekko Cluster. Nodes 1 to 3 are the seed nodes, and
 * hold the replicas.
 */
class ClusterJoinerTest {
  private final RecordingCluster cluster = new RecordingCluster();
  private final ClusterJoiner joiner =
      new ClusterJoiner(cluster, () -> 0, next -> new CompletableFuture<>());
  private Optional<PlacementTable> table =
      Optional.of(
          tableWithDataDirs(3)
              .withVersion(1)
              .withGroup(PlacementTable.GROUP, new TreeSet<>(Set.of(1, 2, 3))));
  private long now;

  private void runForAMinute(NodeDirectory directory) {
    for (var second = 0; second < 60; second++) {
      now += Duration.ofSeconds(1).toNanos();
      joiner.tick(directory, table, now);
    }
  }

  private static List<Address> nodes(int... numbers) {
    return IntStream.of(numbers).mapToObj(SamplePlacement::address).toList();
  }

  @Test
  @DisplayName("a restarted first seed node that is cut off forms no cluster")
  void firstSeedAlone() {
    runForAMinute(node(1).seeing());

    assertThat(cluster.joins).containsOnly(nodes(2, 3));
  }

  @Test
  @DisplayName("restarted seed nodes join the cluster of the other nodes instead of forming one")
  void seedsRestart() {
    runForAMinute(
        node(1).seeing(node(2), node(3), node(4).inCluster(4, 5), node(5).inCluster(4, 5)));

    assertThat(cluster.joins).containsOnly(nodes(4, 5));
  }

  @Test
  @DisplayName("a slow node that hears changing members does not cancel each attempt to join")
  void changingMembers() {
    var one = node(1).seeing(node(2).inCluster(2, 3));
    var both = node(1).seeing(node(2).inCluster(2, 3), node(3).inCluster(2, 3));
    runForAMinute(node(1).seeing());
    cluster.joins.clear();

    for (var second = 0; second < 10; second++) {
      joiner.tick(second % 2 == 0 ? one : both, table, now + Duration.ofSeconds(second).toNanos());
    }

    assertThat(cluster.joins)
        .as("the attempts after 0, 1, 3 and 7 s")
        .containsExactly(nodes(2), nodes(2, 3), nodes(2, 3), nodes(2, 3));
  }

  @Test
  @DisplayName(
      "with another provider, a new node keeps contacting the seed nodes, unless it is the first")
  void newNode() {
    cluster.provider = Provider.OTHER;
    table = Optional.empty();

    runForAMinute(node(1).seeing());
    assertThat(cluster.joins).isEmpty();
    runForAMinute(node(2).seeing());
    assertThat(cluster.joins).hasSizeGreaterThan(5).containsOnly(nodes(1, 2, 3));
  }

  @Test
  @DisplayName("with downing by a quorum, the first cluster needs all seed nodes to be new")
  void firstCluster() {
    table = Optional.empty();
    var n1 = node(1).withoutTable();
    var n2 = node(2).withoutTable();
    var n3 = node(3).withoutTable();

    runForAMinute(n1.seeing(n2));
    runForAMinute(n1.seeing(n2, node(3)));
    runForAMinute(n1.seeing(n2, node(3).withoutTable().inCluster(3)));
    runForAMinute(n2.seeing(n1, n3));
    assertThat(cluster.joins).containsOnly(nodes(2, 3), nodes(3), nodes(1, 3));

    runForAMinute(n1.seeing(n2, n3));
    assertThat(cluster.joins).contains(nodes(1));
  }

  @Test
  @DisplayName("nodes without a disk bootstrap a cluster only if the disks that they reach are new")
  void bootstrapWithoutDisk() {
    table = Optional.empty();
    var web4 = node(4).withoutTable().withoutDataDir();
    var web5 = node(5).withoutTable().withoutDataDir();
    var empty = node(1).withoutTable();

    for (var directory : List.of(web4.seeing(web5), web4.seeing(web5, empty, node(2)))) {
      runForAMinute(directory);
      assertThat(cluster.bootstrapOnlyJoins).isTrue();
    }

    runForAMinute(web4.seeing(web5, empty));
    assertThat(cluster.bootstrapOnlyJoins).isFalse();
  }

  @Test
  @DisplayName("a node without a disk that has lost contact with all disks may not bootstrap")
  void tableOnlyInMemory() {
    var web = node(4).closed().withoutDataDir();

    runForAMinute(web.seeing());
    assertThat(cluster.bootstrapOnlyJoins).isTrue();

    runForAMinute(web.seeing(node(1).withoutTable(), node(2).withoutTable()));
    assertThat(cluster.bootstrapOnlyJoins).as("after all data was deleted").isFalse();
  }

  @Test
  @DisplayName("with another downing provider, a restarted majority founds no cluster")
  void otherProviderFounds() {
    cluster.provider = Provider.OTHER;

    runForAMinute(node(2).leading(PlacementTable.GROUP).seeing(node(3)));

    assertThat(cluster.joins).containsOnly(nodes(1, 2, 3));
  }

  @Test
  @DisplayName(
      "with another downing provider, a node of a second cluster keeps running, but is not ready")
  void otherProviderDowns() {
    cluster.provider = Provider.OTHER;
    var directory = node(1).inCluster(1).seeing(node(2).inCluster(2, 3), node(3).inCluster(2, 3));

    runForAMinute(directory);

    assertThat(cluster.isStopping).isFalse();
    assertThat(
            new MembershipDiagnosis(cluster, directory, table.get())
                .readinessProblem()
                .orElseThrow())
        .contains("second Pekko Cluster");
  }

  @Test
  @DisplayName("a node that is no member is not ready")
  void readiness() {
    var diagnosis = new MembershipDiagnosis(cluster, node(1).seeing(), table.get());

    assertThat(diagnosis.readinessProblem().orElseThrow()).contains("has not joined");
  }
}
