package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * A fault injector that {@link Chaos} uses to destroy part of the data on a random peer's disk:
 * either the end of the log or all snapshots. The peer is then restarted, and normally has to get
 * the lost data back from its group.
 *
 * <p>The injector is active in about one third of the runs. It damages a disk only if the {@code
 * canLoseData} predicate confirms that the group can tolerate the loss.
 */
final class DiskDamage {
  private static final String LOST_END_OF_LOG = "LOST_END_OF_LOG";
  private static final String LOST_SNAPSHOT = "LOST_SNAPSHOT";
  static final Set<String> FAULT_NAMES = Set.of(LOST_END_OF_LOG, LOST_SNAPSHOT);

  private final Cluster cluster;
  private final SplittableRandom random;
  private final Predicate<PeerId> canLoseData;
  private final double probability;

  DiskDamage(Cluster cluster, Predicate<PeerId> canLoseData) {
    this.cluster = cluster;
    this.random = cluster.random();
    this.canLoseData = canLoseData;
    this.probability = random.nextInt(3) == 0 ? random.nextDouble() : 0;
  }

  void inject() {
    var victim = List.copyOf(cluster.peers()).get(random.nextInt(cluster.peers().size()));
    if (random.nextDouble() >= probability
        || !cluster.oracles().disks().of(victim).hasGroup()
        || !canLoseData.test(victim)) {
      return;
    }
    if (random.nextInt(3) == 0) {
      cluster.coverage().count(Coverage.Kind.FAULT, LOST_SNAPSHOT);
      cluster.loseSnapshots(victim);
    } else {
      cluster.coverage().count(Coverage.Kind.FAULT, LOST_END_OF_LOG);
      cluster.loseEndOfLog(victim, 1 << random.nextInt(8));
    }
    // Restart the peer soon, so that messages from before the loss may still be in flight.
    cluster.later(Duration.ofMillis(1L << random.nextInt(10)), () -> cluster.start(victim));
  }
}
