package io.pekkoraft.internal.cluster.placement.cluster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Lets a node complete its join before it leaves, within the timeout of the shutdown phase. In
 * Pekko 1.7.0, a shard coordinator can otherwise go on waiting for a member that is gone.
 */
public final class OrderlyLeave {
  private OrderlyLeave() {}

  public static void register(ActorSystem<?> system) {
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseBeforeClusterShutdown(),
            "pekko-raft-complete-join",
            () -> whenJoined(Cluster.get(system)));
  }

  private static CompletionStage<Done> whenJoined(Cluster cluster) {
    var status = cluster.selfMember().status();
    var isJoining = status.equals(MemberStatus.joining()) || status.equals(MemberStatus.weaklyUp());
    // While a member is unreachable, the leader moves nobody up.
    if (!isJoining || cluster.isTerminated() || !cluster.state().getUnreachable().isEmpty()) {
      return CompletableFuture.completedFuture(Done.done());
    }
    var joined = new CompletableFuture<Done>();
    Runnable complete = () -> joined.complete(Done.done());
    cluster.registerOnMemberUp(complete);
    return joined;
  }
}
