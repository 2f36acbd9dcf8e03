package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;

/**
 * Scenarios in which simulated nodes bootstrap a Pekko Cluster, which is coordinated by the
 * placement group (the Raft group that assigns replicas to nodes). The {@link PekkoClusterModel}
 * checks that no new cluster is bootstrapped while a member of the previous cluster is still
 * running.
 */
public final class FoundingScenarios {
  private FoundingScenarios() {}

  private static void run(long seed, Consumer<Hosts> scenario) {
    Hosts.run(
        seed,
        3,
        hosts -> {
          hosts.found();
          scenario.accept(hosts);
        });
  }

  /** The founders of the placement group have saved two different first tables, with these ids. */
  public static void twoFirstTables(long seed, String firstId, String secondId, int groups) {
    Hosts.run(
        seed,
        4,
        groups,
        hosts -> {
          // n1 failed when only n2 had its table, and n3 created another one without n1.
          var all = hosts.all();
          all.subList(0, 2).forEach(host -> host.saveFirstTable(firstId, all));
          all.subList(2, 4).forEach(host -> host.saveFirstTable(secondId, all.subList(1, 4)));

          hosts.settle();
        });
  }

  /** The majority restarts while n1, which is cut off, still holds its lease. */
  public static void majorityRestarts(long seed) {
    run(
        seed,
        hosts -> {
          var former = hosts.table().members();
          var majority = List.of(hosts.host(2), hosts.host(3));
          hosts.partition(majority);
          majority.forEach(Host::kill);
          majority.forEach(Host::start);
          hosts.runFor(Duration.ofSeconds(30));

          assertThat(hosts.host(1).cluster().members()).isEmpty();
          assertThat(hosts.host(2).cluster().members()).hasSize(2);
          assertThat(hosts.table().evictions())
              .extracting(Eviction::node)
              .hasSize(3)
              .containsAll(former);
          hosts.settle();
        });
  }

  /** If all other nodes restarted now, the founder of the next cluster would not know of n4. */
  public static void newMemberWrites(long seed) {
    run(
        seed,
        hosts -> {
          var added = hosts.add();
          added.start();
          hosts.await("n4 has joined", () -> !added.cluster().members().isEmpty());

          hosts.requireAnswersThrough(added);

          var table = hosts.table();
          assertThat(
                  table.members().contains(added.cluster().self())
                      || table.expectedDataDirIds().contains(added.dataDirId()))
              .as("the table records n4, or its data directory")
              .isTrue();
        });
  }

  static void twoReturnWithNewAddresses(long seed) {
    run(
        seed,
        hosts -> {
          hosts.useDiscovery();
          hosts.all().forEach(host -> host.moveTo(new Address("pekko", "sim", host.toString(), 2)));
          hosts.host(2).start();
          hosts.host(3).start();

          hosts.requireAnswersThrough(hosts.host(3));
          hosts.runFor(Duration.ofSeconds(30));
          assertThat(hosts.host(2).cluster().members()).hasSize(2);
        });
  }

  static void emptyFirstSeedIsCutOff(long seed) {
    run(
        seed,
        hosts -> {
          hosts.partition(List.of(hosts.host(1)));
          hosts.host(1).loseDisk();
          hosts.host(1).start();
          hosts.runFor(Duration.ofSeconds(25));
          assertThat(hosts.host(1).cluster().members()).isEmpty();

          hosts.host(1).cluster().foundByHand();
          hosts.network().heal();
          hosts.runFor(Duration.ofSeconds(8));
          assertThat(hosts.table().evictions())
              .extracting(Eviction::reason)
              .containsExactly(Eviction.Reason.LEASE_EXPIRED, Eviction.Reason.SECOND_CLUSTER);
          assertThat(hosts.host(1).cluster().members()).hasSize(3);
        });
  }
}
