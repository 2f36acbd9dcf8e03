package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.testkit.Registers.Put;
import java.time.Duration;

/** Scenarios that {@link FoundingTest} and the mutants share. */
public final class GrowthScenarios {
  private GrowthScenarios() {}

  /** Runs {@link #foundersLoseDisks(Cluster)} with one or two founding members. */
  public static void foundersLoseDisks(long seed) {
    Simulation.of(Registers::new)
        .peers(1 + (int) (seed % 2))
        .seed(seed)
        .run(GrowthScenarios::foundersLoseDisks);
  }

  /**
   * The founding members of a group that has grown lose their disks at once, while they are members
   * or after their removal. They must not bootstrap a second group, and can be added again.
   */
  static void foundersLoseDisks(Cluster cluster) {
    var founders = PeerId.sorted(cluster.peers());
    var later = PeerId.setOf("q1", "q2", "q3");
    var isRemovedFirst = cluster.random().nextBoolean();
    cluster.replicate(new Put("k", "before"), founders.size());
    later.forEach(cluster::join);
    cluster.admin().addVoters(later);
    if (isRemovedFirst) {
      cluster.admin().removePeers(founders);
    }
    cluster.replicate(new Put("k", "grown"), 3);
    cluster.runFor(Duration.ofMillis(500));
    founders.forEach(cluster::loseDisk);
    founders.forEach(cluster::isolate);
    founders.forEach(cluster::start);
    cluster.runFor(Duration.ofMillis(cluster.random().nextInt(2_000))); // The nodes reconnect.
    cluster.heal();
    cluster.runFor(Duration.ofSeconds(5));
    for (var founder : founders) {
      assertThat(cluster.status(founder).orElseThrow().role()).isEqualTo(Role.JOINING);
    }
    if (!isRemovedFirst) {
      cluster.admin().removePeers(founders);
    }
    cluster.admin().addVoters(founders);
    cluster.replicate(new Put("k", "after"), 3 + founders.size());
  }
}
