package io.pekkoraft.internal.cluster.placement.cluster;

import static io.pekkoraft.internal.cluster.placement.gossip.SampleNode.node;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.address;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.tableWithDataDirs;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.Provider;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.SampleNode;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests when {@link ClusterFounder} lets a node form a new Pekko Cluster after a restart, and how
 * long the node first waits for the leases of the former members to expire. Nodes 1 to 3 are the
 * voters of the placement group, and have restarted. The placement table records node 4, which has
 * no data directory, as a member of the cluster.
 */
class ClusterFounderTest {
  private static final NodeIncarnation SURVIVOR = incarnation(4);

  private final RecordingCluster cluster = new RecordingCluster();
  private final ClusterJoiner joiner = new ClusterJoiner(cluster, () -> 0, this::store);
  private final SampleNode leader = node(1).leading(PlacementTable.GROUP).withTableVersion(2);
  private final SampleNode voter = node(2).withTableVersion(2);
  private PlacementTable table =
      tableWithDataDirs(3)
          .withVersion(1)
          .withGroup(PlacementTable.GROUP, new TreeSet<>(Set.of(1, 2, 3)))
          .withMembers(List.of(SURVIVOR));
  private boolean commits = true;
  private long now;

  private static NodeIncarnation incarnation(int number) {
    return node(number).report().incarnation();
  }

  private CompletionStage<?> store(PlacementTable next) {
    table = commits ? next : table;
    return CompletableFuture.completedStage(table);
  }

  private void run(int seconds, NodeDirectory directory) {
    for (var second = 0; second < seconds; second++) {
      now += Duration.ofSeconds(1).toNanos();
      joiner.tick(directory, Optional.of(table), now);
    }
  }

  private boolean hasFounded() {
    return cluster.joins.contains(List.of(address(1)));
  }

  @Test
  @DisplayName(
      "a node founds a cluster after the commit, when a quorum has refused the former leases for"
          + " long enough")
  void founds() {
    commits = false;
    run(60, leader.seeing(voter));
    commits = true;
    run(60, leader.seeing(node(2).withTableVersion(1)));
    run(8, leader.seeing(voter));
    assertThat(hasFounded()).isFalse();

    run(1, leader.seeing(voter));
    assertThat(hasFounded()).isTrue();
    assertThat(table.evictionOf(SURVIVOR)).isPresent();
  }

  @Test
  @DisplayName("the end of an evicted member is left to the downing provider")
  void evictedMember() {
    table = table.withEviction(incarnation(1), Eviction.Reason.SECOND_CLUSTER, 0);
    var member = node(1).inCluster(1).seeing(voter);
    run(1, member);
    cluster.provider = Provider.OTHER;
    run(1, member);
    assertThat(cluster.isStopping).isFalse();
  }

  @Test
  @DisplayName("a new member that one node does not know yet is not evicted")
  void slowGossip() {
    run(
        1,
        leader
            .inCluster(1, 2, 4)
            .seeing(voter.inCluster(1, 2, 3, 4), node(3).inCluster(1, 2, 3, 4)));

    assertThat(table.evictions()).isEmpty();
  }

  @Test
  @DisplayName("a founder waits for no lease when all former members have restarted")
  void allRestarted() {
    table =
        table.withMembers(
            List.of(NodeIncarnation.of(address(1), 11), NodeIncarnation.of(address(2), 12)));

    run(3, leader.seeing(voter, node(3)));

    assertThat(hasFounded()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("a reused address does not end the wait without a recorded data directory")
  void reusedAddress(boolean hasEmptyDisk) {
    table = table.withMembers(List.of(NodeIncarnation.of(address(4), 14)));
    var successor = hasEmptyDisk ? node(4) : node(4).closed().withoutDataDir();

    run(8, leader.seeing(voter, node(3), successor));
    assertThat(hasFounded()).isFalse();

    run(3, leader.seeing(voter, node(3), successor));
    assertThat(hasFounded()).isTrue();
  }

  @Test
  @DisplayName("a reused address ends the wait if refused connections are trusted")
  void trustedAddress() {
    cluster.trustsRefusedConnections = true;
    table = table.withMembers(List.of(NodeIncarnation.of(address(4), 14)));

    run(3, leader.seeing(voter, node(3), node(4).closed().withoutDataDir()));

    assertThat(hasFounded()).isTrue();
  }

  @Test
  @DisplayName("the founder of a restored cluster waits for no lease, because it had no members")
  void restored() {
    table = table.withMembers(List.of());

    run(3, leader.seeing(voter, node(3)));

    assertThat(hasFounded()).isTrue();
  }

  @Test
  @DisplayName("without recorded members, a founder waits for the lease of a node that is missing")
  void unrecorded() {
    table = table.withMembers(List.of());

    run(8, leader.seeing(voter));

    assertThat(hasFounded()).isFalse();
  }

  @Test
  @DisplayName("a founder that has restarted while it waited for leases waits again")
  void founderRestarted() {
    table =
        table
            .withFounder(NodeIncarnation.of(address(1), 11))
            .withFounder(NodeIncarnation.of(address(1), 21));

    run(8, leader.seeing(voter, node(3)));

    assertThat(hasFounded()).isFalse();
    assertThat(table.replacedMembers())
        .containsExactly(SURVIVOR, NodeIncarnation.of(address(1), 21));
  }

  @Test
  @DisplayName("a single node that restarts at its address waits for no lease, and logs no wait")
  void singleNode() {
    table =
        tableWithDataDirs(1)
            .withVersion(1)
            .withGroup(PlacementTable.GROUP, new TreeSet<>(Set.of(1)))
            .withMembers(List.of(NodeIncarnation.of(address(1), 11)));

    assertThat(logOf(() -> run(3, leader.seeing()))).isEmpty();

    assertThat(hasFounded()).isTrue();
  }

  @Test
  @DisplayName("once a cluster is founded, the next founder does not wait for the one before it")
  void waitEnds() {
    run(20, leader.seeing(voter));
    assertThat(table.replacedMembers()).containsExactly(SURVIVOR);

    run(1, leader.inCluster(1).seeing(voter));

    assertThat(table.replacedMembers()).isEmpty();
  }

  @Test
  @DisplayName("each wait has one log line, which says what it is for and how long it takes")
  void logsWaits() {
    assertThat(logOf(() -> run(60, leader.seeing(voter))))
        .satisfiesExactly(
            search ->
                assertThat(search).contains("searches for 5 s", List.of(address(4)).toString()),
            leases ->
                assertThat(leases)
                    .contains("waits for 8 s", List.of(address(4), address(3)).toString()));
  }

  private static List<String> logOf(Runnable steps) {
    var logger = (Logger) LoggerFactory.getLogger(ClusterFounder.class);
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.INFO);
    try {
      steps.run();
    } finally {
      logger.setLevel(null);
      logger.detachAppender(lines);
    }
    var thread = Thread.currentThread().getName();
    return lines.list.stream()
        .filter(line -> line.getThreadName().equals(thread))
        .map(ILoggingEvent::getFormattedMessage)
        .toList();
  }

  @Test
  @DisplayName("restarted voters join a survivor without a data directory")
  void survivor() {
    run(60, leader.seeing(voter, node(4).closed().inCluster(4)));

    assertThat(cluster.joins).containsOnly(List.of(address(4)));
    assertThat(table.evictions()).isEmpty();
  }

  @Test
  @DisplayName("a founder knows the recorded members and data directories, and no other node")
  void knownToFounders() {
    var newcomer = node(5).closed().inCluster(4, 5).seeing(voter);

    assertThat(joiner.isKnownToFounders(node(4).closed().seeing(voter), table)).isTrue();
    assertThat(joiner.isKnownToFounders(voter.seeing(), table)).isTrue();
    assertThat(joiner.isKnownToFounders(newcomer, table)).isFalse();

    cluster.provider = Provider.OTHER;
    assertThat(joiner.isKnownToFounders(newcomer, table)).isTrue();
  }

  @Test
  @DisplayName("where Cluster Bootstrap forbids a new cluster, nothing is founded or evicted")
  void forbidden() {
    cluster.mayFound = false;

    run(60, leader.seeing(voter));

    assertThat(hasFounded()).isFalse();
    assertThat(table.version()).isEqualTo(1);
  }

  @Test
  @DisplayName("a cluster that a first seed node has founded replaces a missing one")
  void adopts() {
    run(60, leader.seeing(voter.inCluster(2)));

    assertThat(hasFounded()).isFalse();
    assertThat(table.members()).containsExactly(incarnation(2));
    assertThat(table.evictionOf(SURVIVOR)).isPresent();
  }

  @Test
  @DisplayName("the recorded cluster stays, even if a second one is larger")
  void second() {
    run(1, leader.seeing(voter.inCluster(2, 3), node(3).inCluster(2, 3), node(4).inCluster(4)));

    assertThat(table.evictions())
        .extracting(Eviction::node)
        .containsExactly(incarnation(2), incarnation(3));
  }

  @Test
  @DisplayName("a new leader waits for the founder that its predecessor has recorded")
  void newLeader() {
    table = table.withMembers(List.of(incarnation(2)));

    run(60, leader.seeing(voter));

    assertThat(table.version()).isEqualTo(1);
  }

  @Test
  @DisplayName("a founder that was replaced during a pause founds nothing, and shuts down")
  void paused() {
    run(10, leader.seeing(voter));
    now += Duration.ofMinutes(1).toNanos();
    run(2, leader.seeing(voter));
    table = table.withEviction(incarnation(1), Eviction.Reason.CLUSTER_REPLACED, 0);
    run(60, leader.seeing(voter));

    assertThat(hasFounded()).isFalse();
    assertThat(cluster.isStopping).isTrue();
  }
}
