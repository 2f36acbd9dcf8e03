package io.pekkoraft.internal.sharding.downing;

import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.JoinSeedNodes;

/** Checks and contacts the seed nodes of the cluster. */
public final class SeedNodes {
  private static final String SEED_NODES = "pekko.cluster.seed-nodes";
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(16);

  private SeedNodes() {}

  /**
   * Checks that this node is not its own only seed node. Such a node forms a new cluster at each
   * start.
   *
   * @param replicas the number of peers of each group
   * @throws IllegalArgumentException when {@code pekko.cluster.seed-nodes} names only this node,
   *     and {@code replicas} is more than 1
   */
  public static void requireOtherSeedNode(ActorSystem<?> system, int replicas) {
    var seeds = system.settings().config().getStringList(SEED_NODES);
    requireOtherSeedNode(seeds, Cluster.get(system).selfMember().address(), replicas);
  }

  /**
   * Contacts the seed nodes several more times while this node has not joined the cluster, unless
   * this node is the first seed node. Pekko itself retries only once per {@code seed-node-timeout}.
   * That timeout has to be long, because the first seed node forms a new cluster when it expires.
   *
   * <p>The pause between attempts doubles each time, because after each new attempt Pekko ignores
   * late replies to the previous attempt.
   */
  public static void retryJoining(ActorSystem<?> system) {
    var seeds =
        system.settings().config().getStringList(SEED_NODES).stream()
            .map(AddressFromURIString::parse)
            .toList();
    if (!seeds.isEmpty() && !seeds.get(0).equals(Cluster.get(system).selfMember().address())) {
      scheduleJoinAttempt(FIRST_PAUSE, seeds, system);
    }
  }

  private static void scheduleJoinAttempt(
      Duration pause, List<Address> seeds, ActorSystem<?> system) {
    var cluster = Cluster.get(system);
    system
        .scheduler()
        .scheduleOnce(
            pause,
            () -> {
              // Pekko reports the status Removed for a node that has not joined yet.
              if (cluster.selfMember().status() == MemberStatus.removed()) {
                cluster.manager().tell(new JoinSeedNodes(seeds));
                if (pause.compareTo(MAX_PAUSE) < 0) {
                  scheduleJoinAttempt(pause.multipliedBy(2), seeds, system);
                }
              }
            },
            system.executionContext());
  }

  static void requireOtherSeedNode(List<String> seeds, Address self, int replicas) {
    var isOnlySeedNode =
        !seeds.isEmpty() && seeds.stream().map(AddressFromURIString::parse).allMatch(self::equals);
    if (isOnlySeedNode && replicas > 1) {
      throw new IllegalArgumentException(
          "pekko.cluster.seed-nodes names only this node, "
              + self
              + ", but "
              + replicas
              + " nodes are expected (pekko-raft.sharding.replicas). After a restart, this node"
              + " would form a cluster of its own and never find the others. List the first nodes"
              + " of the cluster in pekko.cluster.seed-nodes, in the same order on each node.");
    }
  }
}
