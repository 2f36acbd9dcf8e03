package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Hosts are added to a cluster of three, and drained again, under a light load. The number of
 * groups changes only by itself.
 */
final class GrowthStory {
  private static final int FIRST_HOSTS = 3;
  private static final Duration STABLE_AFTER = Duration.ofSeconds(5);

  private final Hosts hosts;
  private final RegroupedCluster cluster;

  private GrowthStory(Hosts hosts) {
    hosts.configure(
        "pekko-raft.event-store.regrouping { split-at-percent = 0, stable-after = "
            + STABLE_AFTER.toMillis()
            + " }");
    this.hosts = hosts;
    this.cluster = new RegroupedCluster(hosts, Duration.ofMillis(500), RegroupedCluster.HIGH_RATE);
    cluster.load.expectFaults(); // Requests also go to hosts that are starting or leaving.
  }

  /**
   * @param sizes the numbers of hosts that the cluster has on its way back to three
   * @return the number of groups at each size, and at the end
   */
  static List<Integer> run(long seed, int... sizes) {
    var groups = new ArrayList<Integer>();
    Hosts.run(
        seed,
        FIRST_HOSTS,
        hosts -> {
          var story = new GrowthStory(hosts);
          IntStream.of(sizes).forEach(size -> groups.add(story.resize(size)));
          groups.add(story.resize(FIRST_HOSTS));
          story.cluster.load.finish();
        });
    return groups;
  }

  private int resize(int size) {
    var before = cluster.grouping().layout();
    if (hosts.all().size() < size) {
      growTo(size);
    }
    var leaving = hosts.all().subList(size, hosts.all().size());
    setPaused(true); // Otherwise replicas would move to hosts that are drained next.
    leaving.forEach(this::drain);
    setPaused(false);
    hosts.settle();
    hosts.await("the number of groups changes", () -> !cluster.grouping().layout().equals(before));
    cluster.awaitEnd();
    hosts.settle();
    assertThat(leaving).allMatch(host -> hosts.groupsOn(host).isEmpty());
    leaving.forEach(hosts::remove);
    var replicas = hosts.all().stream().mapToLong(this::replicasOn).summaryStatistics();
    assertThat(replicas.getMin()).as("the fewest replicas on a host").isEqualTo(replicas.getMax());
    return cluster.grouping().layout().count();
  }

  /** However long the cluster was stable before, the new hosts may be there only for a rollout. */
  private void growTo(int size) {
    hosts.runFor(STABLE_AFTER.plusSeconds(1));
    var before = cluster.grouping();
    while (hosts.all().size() < size) {
      hosts.add().start();
    }
    hosts.runFor(STABLE_AFTER);
    assertThat(cluster.grouping()).as("the groups, until the hosts have stayed").isEqualTo(before);
  }

  private void setPaused(boolean isPaused) {
    hosts.repeat(
        "the placement is paused: " + isPaused,
        () -> hosts.host(1).operate(operations -> operations.setPaused(isPaused)),
        () -> hosts.table().paused() == isPaused);
  }

  private void drain(Host host) {
    hosts.repeat(
        host + " is draining",
        () -> hosts.host(1).operate(operations -> operations.setDraining(host.toString(), true)),
        () ->
            hosts.table().dataDirWithId(host.dataDirId()).orElseThrow().state()
                != PlacementTable.DataDirState.UP);
  }

  private long replicasOn(Host host) {
    return hosts.groupsOn(host).stream().filter(it -> !it.equals(PlacementTable.GROUP)).count();
  }
}
