package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.admin.health.HealthReport;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the placement of replicas on nodes, and the formation of the cluster, on simulated hosts
 * under faults. In each scenario, the {@link AvailabilityOracle} checks that a group responds while
 * a majority of its replicas is running and connected.
 */
@Tag("simulated")
@FullTier
class PlacementChaosTest {
  private static final Duration HALF_A_MINUTE = Duration.ofSeconds(30);

  /** The hosts whose processes end in the next half minute, or while the cluster then settles. */
  private static List<Host> restartedUntilSettled(Hosts hosts) {
    var before = hosts.all().stream().map(Host::process).toList();
    hosts.runFor(HALF_A_MINUTE);
    hosts.settle();
    return hosts.all().stream().filter(host -> !before.contains(host.process())).toList();
  }

  @Test
  @DisplayName("a first seed node that restarts while it is cut off rejoins the others")
  void firstSeedAlone() {
    Hosts.run(
        1,
        3,
        hosts -> {
          hosts.found();
          hosts.partition(List.of(hosts.host(1)));
          hosts.host(1).kill();
          hosts.host(1).start();
          assertThat(restartedUntilSettled(hosts)).isEmpty();
        });
  }

  @Test
  @DisplayName("after a full stop, two of three nodes serve without the first seed node")
  void firstSeedDead() {
    Hosts.run(
        1,
        3,
        hosts -> {
          hosts.found();
          hosts.all().forEach(Host::losePower);
          hosts.host(3).start();
          hosts.host(2).start();

          hosts.requireAnswersThrough(hosts.host(3));
          hosts.runFor(HALF_A_MINUTE);
          assertThat(hosts.host(2).cluster().isInClusterWith(hosts.host(3).cluster())).isTrue();
        });
  }

  @Test
  @DisplayName("a broken link ends only one of its nodes, even while another node restarts")
  void oneLink() {
    Hosts.run(
        1,
        5,
        hosts -> {
          hosts.found();
          hosts.network().cut(hosts.host(2), hosts.host(3));
          hosts.host(5).kill();
          hosts.host(5).start();
          assertThat(restartedUntilSettled(hosts))
              .hasSize(1)
              .isSubsetOf(hosts.host(2), hosts.host(3));
        });
  }

  @Test
  @DisplayName(
      "with several groups on five nodes, the rest stays up without two of the first voters")
  void fiveVoters() {
    Hosts.run(
        1,
        3,
        2,
        hosts -> {
          hosts.found();
          hosts.add();
          hosts.add();
          hosts.settle();
          assertThat(hosts.table().groups().get(PlacementTable.GROUP)).hasSize(5);

          hosts.host(1).kill();
          hosts.host(2).kill();
          hosts.runFor(Duration.ofSeconds(15));

          assertThat(hosts.running())
              .hasSize(3)
              .allMatch(host -> host.cluster().isInClusterWith(hosts.host(3).cluster()));
        });
  }

  @Test
  @DisplayName("under load, two groups spread from three nodes to six, which get one replica each")
  void spreadsOverAddedNodes() {
    Hosts.run(
        1,
        3,
        2,
        hosts -> {
          hosts.settle();
          var load = new EntityLoad(hosts);
          load.expectFaults(); // Requests also go to hosts that are starting.
          load.start(Duration.ofMillis(500));

          IntStream.range(0, 3).forEach(i -> hosts.add().start());
          load.finish();

          assertThat(hosts.all())
              .allSatisfy(host ->
                  assertThat(hosts.groupsOn(host))
                      .filteredOn(group -> !group.equals(PlacementTable.GROUP))
                      .hasSize(1));
        });
  }

  @Test
  @DisplayName("a node that starts while one of its links is broken uses all groups over a relay")
  void startsWithBrokenLink() {
    Hosts.run(
        1,
        3,
        hosts -> {
          hosts.found();
          hosts.network().cut(hosts.host(2), hosts.host(3));
          hosts.host(2).kill();
          hosts.host(2).start();
          hosts.runFor(Duration.ofSeconds(10));
          hosts.all().forEach(hosts::requireAnswersThrough);
        });
  }

  @Test
  @DisplayName("a cut-off node with two empty newcomers does not stop the majority")
  void minorityWithNewcomers() {
    Hosts.run(
        1,
        3,
        hosts -> {
          hosts.found();
          var minority = List.of(hosts.host(3), hosts.add(), hosts.add());
          hosts.partition(minority);
          minority.forEach(Host::start);

          assertThat(restartedUntilSettled(hosts)).contains(hosts.host(3)).isSubsetOf(minority);
        });
  }

  @Test
  @DisplayName("the groups form although one of their founders is lost during the first start")
  void founderIsLost() {
    Hosts.run(
        1,
        6,
        3,
        hosts -> {
          hosts.all().forEach(Host::start);
          hosts.world().runUntil(() -> hosts.table().version() > 0, HALF_A_MINUTE.toNanos());
          var founder =
              hosts.all().stream()
                  .filter(host ->
                      !hosts.groupsOn(host).isEmpty()
                          && !hosts.groupsOn(host).contains(PlacementTable.GROUP))
                  .findFirst()
                  .orElseThrow();

          founder.loseDisk();

          hosts.settle();
        });
  }

  @ParameterizedTest
  @CsvSource({"a, b, 1", "b, a, 1", "a, b, 3", "b, a, 3"})
  @DisplayName("the groups form although their founders have saved two different first tables")
  void twoFirstTables(String firstId, String secondId, int groups) {
    FoundingScenarios.twoFirstTables(1, firstId, secondId, groups);
  }

  @Test
  @DisplayName(
      "a restarted majority founds a cluster only after the lease of the last member has expired")
  void majorityRestarts() {
    FoundingScenarios.majorityRestarts(1);
  }

  @Test
  @DisplayName("a new member uses the store only when the founder of a later cluster would know it")
  void newMemberWrites() {
    FoundingScenarios.newMemberWrites(1);
  }

  @Test
  @DisplayName(
      "two of three nodes that return with new addresses discover each other, serve and found a"
          + " cluster")
  void twoReturnWithNewAddresses() {
    FoundingScenarios.twoReturnWithNewAddresses(1);
  }

  @Test
  @DisplayName(
      "a first seed node that has lost its disk founds no cluster, and is evicted if made to")
  void emptyFirstSeedIsCutOff() {
    FoundingScenarios.emptyFirstSeedIsCutOff(1);
  }

  @Test
  @DisplayName(
      "under random faults, each group with a connected majority answers, and two sides never both"
          + " stay")
  void chaos() {
    LongStream.rangeClosed(1, Seeds.count(3)).forEach(PlacementChaos::run);
  }

  @Test
  @DisplayName("under random faults, a machine group loses no command, and regains its replicas")
  void chaosWithMachine() {
    LongStream.rangeClosed(1, Seeds.count(2)).forEach(PlacementChaos::runWithMachine);
  }

  private static boolean isReady(Hosts hosts, Host host) {
    return hosts.resultOf(host.health()).filter(HealthReport::isHealthy).isPresent();
  }

  @Test
  @DisplayName(
      "a rollout that removes a machine waits a minute for it, and the last node with it stays"
          + " ready")
  void releaseWithoutMachine() {
    Hosts.run(
        1,
        3,
        hosts -> {
          hosts.found();
          hosts.all().forEach(MachineLoad::init);
          hosts.await("the group serves", () -> hosts.table().isServingMachine("tickets"));

          for (var upgraded : List.of(hosts.host(1), hosts.host(2))) {
            upgraded.kill();
            upgraded.start();
            hosts.runFor(Duration.ofSeconds(50));
            assertThat(isReady(hosts, upgraded)).isFalse();
            hosts.runFor(Duration.ofSeconds(15));
            assertThat(hosts.all()).allMatch(host -> isReady(hosts, host));
          }
        });
  }

  private static void setReplicas(Hosts hosts, int replicas) {
    assertThat(
            hosts.resultOf(
                hosts.running().get(0).operate(operations -> operations.setReplicas(replicas))))
        .isPresent();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  @DisplayName(
      "under load, three replicas become five, two nodes die, all groups serve, and shrink to the"
          + " survivors")
  void threeBecomeFive(int groups) {
    Hosts.run(
        1,
        5,
        groups,
        hosts -> {
          hosts.found();
          hosts.runFor(Duration.ofMinutes(1)); // The groups compact their logs.
          setReplicas(hosts, 5);
          hosts.settle();
          assertThat(hosts.all().stream().mapToInt(Host::copies).sum())
              .isGreaterThanOrEqualTo(2 * hosts.groups());

          hosts.host(1).loseDisk();
          hosts.host(2).loseDisk();
          hosts.running().forEach(hosts::requireAnswersThrough);

          hosts.runFor(AvailabilityOracle.BOUND);
          setReplicas(hosts, 3);
          // With several groups, the placement group keeps five voters until the nodes are lost.
          hosts.runFor(HALF_A_MINUTE);
          assertThat(hosts.table().groups().values()).allMatch(group -> group.size() == 3);
          hosts.host(3).kill();
          hosts.running().forEach(hosts::requireAnswersThrough);
          hosts.eventOracle().requireAllInEachReplica();
        });
  }

  @Test
  @DisplayName(
      "on five nodes, one quorum decides for the placement and the only group while all nodes are"
          + " replaced")
  void allNodesAreReplaced() {
    Hosts.run(
        1,
        5,
        hosts -> {
          hosts.found();
          for (var old : hosts.all()) {
            hosts.add();
            hosts.settle();
            assertThat(
                    hosts.resultOf(
                        old.operate(operations -> operations.setDraining(old.toString(), true))))
                .isPresent();
            hosts.runFor(Duration.ofSeconds(1));
            hosts.settle();
            assertThat(hosts.groupsOn(old)).isEmpty();
          }
        });
  }

  @Test
  @DisplayName("under load, three replicas become one, and three again")
  void downToOne() {
    Hosts.run(
        1,
        3,
        hosts -> {
          hosts.found();
          for (var replicas : List.of(1, 3)) {
            setReplicas(hosts, replicas);
            hosts.settle();
          }
        });
  }
}
